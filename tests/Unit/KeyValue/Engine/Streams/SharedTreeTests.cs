using Trefoil.KeyValue.Engine.Streams;
using Trefoil.Primitives;
using Trefoil.Unit.KeyValue.Engine.Memory;
using Trefoil.Wire.Rdb;
using Xunit;
using Tree = Trefoil.KeyValue.Engine.Streams.SharedTree<Trefoil.Wire.Rdb.StreamId, Trefoil.KeyValue.Engine.Streams.PendingId>;

namespace Trefoil.Unit.KeyValue.Engine.Streams;

public sealed class SharedTreeTests
{
    /// <summary>Enough for three levels.</summary>
    private const int Keys = 12_000;

    [Theory]
    [InlineData("ascending", "ascending")]
    [InlineData("descending", "random")]
    [InlineData("random", "descending")]
    public void A_tree_and_its_snapshots_hold_what_a_sorted_set_does(string adding, string removing)
    {
        using var heap = new HeapWatch();
        var (random, model, bytes) = (new Prng(1), new SortedSet<StreamId>(), 0L);
        Tree tree = default;
        List<(Tree Tree, StreamId[] Keys)> snapshots = [];
        var steps = Order(adding, random).Select(key => (key, true))
            .Concat(Order(removing, random).Select(key => (key, false)));
        foreach (var (step, (key, adds)) in steps.Index())
        {
            Assert.Equal(
                adds ? model.Add(key) : model.Remove(key),
                adds ? tree.TryAdd(new PendingId(key), ref bytes) : tree.TryRemove(key, ref bytes, out _));
            Assert.False(adds ? tree.TryAdd(new PendingId(key), ref bytes) : tree.TryRemove(key, ref bytes, out _));
            if (step % 1999 == 0)
            {
                Defragment(ref tree);
                var from = new StreamId((ulong)random.Below(Keys / 4), (ulong)random.Below(6));
                Assert.Equal(model.Where(id => id >= from), KeysOf(tree.From(from)));
                Assert.Equal(model.Where(id => id <= from).Reverse(), KeysOf(tree.FromFloor(from, reverse: true)));
                Assert.InRange(bytes, 0, 2048 + (model.Count * 16 * 5));
                tree.Retain();
                snapshots.Add((tree, [.. model]));
            }
        }

        Assert.Equal((0, 0), (tree.Count, bytes));
        foreach (var (snapshot, keys) in snapshots)
        {
            Assert.Equal(keys, KeysOf(snapshot.GetEnumerator()));
            snapshot.Release();
        }

        Assert.Equal(0, heap.Bytes);
    }

    private static void Defragment(ref Tree tree)
    {
        for (var step = new DefragmentStep(0); !tree.Defragment(ref step, 0);)
        {
            step = new DefragmentStep(step.Cursor);
        }
    }

    private static List<StreamId> Order(string order, Prng random) =>
    [
        .. Enumerable.Range(0, Keys)
            .OrderBy(i => order switch { "ascending" => i, "descending" => -i, _ => random.Below(int.MaxValue) })
            .Select(i => new StreamId((ulong)i / 4, (ulong)i % 4)),
    ];

    private static List<StreamId> KeysOf(Tree.Cursor cursor)
    {
        List<StreamId> keys = [];
        foreach (var item in cursor)
        {
            keys.Add(item.Key);
        }

        return keys;
    }
}
