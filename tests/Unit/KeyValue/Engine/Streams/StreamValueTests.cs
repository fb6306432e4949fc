using System.Text;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Streams;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Primitives;
using Trefoil.Unit.KeyValue.Engine.Memory;
using Trefoil.Unit.Testing;
using Trefoil.Wire.Rdb;
using Xunit;

namespace Trefoil.Unit.KeyValue.Engine.Streams;

public sealed class StreamValueTests
{
    [Theory]
    [Trait(Soak.Trait, "yes")]
    [InlineData(1, 100, 4096, 3)]
    [InlineData(2, 2, 0, 300)]
    [InlineData(3, 0, 0, 10)]
    public void A_stream_its_snapshots_and_its_copies_hold_what_a_model_does(
        ulong seed, int maxEntries, int maxBytes, int consumers)
    {
        using var heap = new HeapWatch();
        var table = new Keyspace().Table(0);
        var model = new ModelledStream(table, new Prng(seed), new StreamLimits(maxEntries, maxBytes), consumers);
        var snapshots = new Queue<(StreamValue Stream, List<string> Expected)>();
        for (var round = Soak.Times(8, 100); round > 0; round--)
        {
            for (var i = 0; i < 500; i++)
            {
                model.Change();
            }

            HeapWatch.Defragment(table);
            var expected = model.Expected();
            Assert.Equal(expected, StreamText.Of(model.Stream));
            model.CheckRange();
            CheckCopies(table, expected);
            snapshots.Enqueue((model.Stream.Snapshot(), expected));
            while (snapshots.Count > (round % 4 == 1 ? 0 : 2))
            {
                var snapshot = snapshots.Dequeue();
                Assert.Equal(snapshot.Expected, StreamText.Of(snapshot.Stream));
                KeyedValue.Free(snapshot.Stream.Entry);
            }
        }

        heap.AssertAccountedBy(table);
        table.Remove("k"u8, 0);
        Assert.Equal((0, 0), (table.Bytes, heap.Bytes));
    }

    [Fact]
    public void A_capped_stream_in_one_block_does_not_grow()
    {
        var table = new Keyspace().Table(0);
        var stream = table.CreateStream("k"u8);
        for (var i = 1UL; i < 10_000; i++)
        {
            table.AddEntry("k"u8, stream, new StreamId(i, 0), Fields("f", "value"), new StreamLimits(0, 0));
            table.TrimToLength(stream, 10, approximate: false, limit: 0);
        }

        Assert.InRange(table.Bytes, 1, 1000);
    }

    [Fact]
    public void A_damaged_effect_is_refused_or_leaves_a_sound_stream()
    {
        using var heap = new HeapWatch();
        var (table, random) = (new Keyspace().Table(0), new Prng(1));
        var model = new ModelledStream(table, random, StreamLimits.Default, consumers: 3);
        for (var i = 0; i < 200; i++)
        {
            model.Change();
        }

        var pieces = StreamPieces.Of(model.Stream).Select(piece => (piece.Kind, piece.Arguments.ToArray())).ToList();
        var outcomes = new HashSet<bool>();
        for (var round = 0; round < 40; round++)
        {
            foreach (var (kind, arguments) in pieces)
            {
                var damaged = arguments[..(random.Chance(0.1) ? 1 + random.Below(arguments.Length) : ^0)];
                damaged[random.Below(damaged.Length)] ^= (byte)(random.Chance(0.2) ? 1 << random.Below(8) : 0);
                var other = random.Chance(0.2) ? EffectKind.AddEntry + (byte)random.Below(12) : kind;
                outcomes.Add(table.ApplyToStream(other, "k"u8, damaged));
            }

            CheckCopies(table, StreamText.Of(model.Stream));
            table.Remove("k"u8, 0);
        }

        Assert.Equal((2, 0), (outcomes.Count, heap.Bytes));
    }

    /// <summary>The last argument is the growth of Valkey 9.1's <c>used_memory</c> for the same data.</summary>
    [Theory]
    [InlineData(1, 100_000, "value", false, 1_578_832)]
    [InlineData(1, 100_000, "1700000000000", false, 2_100_560)]
    [InlineData(1, 100_000, "value", true, 9_305_976)]
    [InlineData(10_000, 2, "value", true, 48_226_368)]
    public void A_stream_takes_less_memory_than_in_Valkey(int keys, int entries, string value, bool isRead, long valkey)
    {
        var table = new Keyspace().Table(0);
        for (var i = 0; i < keys; i++)
        {
            var key = Encoding.ASCII.GetBytes($"key:{i:D8}");
            var stream = table.CreateStream(key);
            for (var j = 0UL; j < (ulong)entries; j++)
            {
                var id = new StreamId(1 + (j / 100), j % 100);
                table.AddEntry(key, stream, id, Fields("field", value), StreamLimits.Default);
            }

            if (isRead)
            {
                table.SetGroup(stream, "group"u8, default, 0);
                table.Deliver(stream, "group"u8, "consumer"u8, stream.LastId, entries, 1, noAck: false);
            }
        }

        Assert.InRange(table.Bytes, 1, valkey);
        table.Clear();
    }

    private static ReadOnlySpan<byte> Fields(string field, string value)
    {
        var packer = FieldPacker.Start();
        packer.Add(Encoding.ASCII.GetBytes(field), Encoding.ASCII.GetBytes(value));
        return packer.Pack();
    }

    /// <summary>By COPY, as RDB, and as effects.</summary>
    private static void CheckCopies(SlotTable table, List<string> expected)
    {
        var source = table.Look("k"u8, 0);
        using var rdb = new RdbWriter();
        rdb.Byte(ValueCodec.TypeOf(source));
        ValueCodec.WriteBody(rdb, source);
        var other = new Keyspace().Table(0);
        ValueTransfer.Write(source, other, "effects"u8, 0);
        other.Load(KeyedValue.Copy(source.Entry, "copy"u8), null);
        other.Load(ValueCodec.Read(rdb.Written, "rdb"u8, Entry.NoExpiry)!.Value, null);
        Assert.Equal(3, other.Count);
        foreach (var copy in other.Entries())
        {
            Assert.Equal(expected, StreamText.Of(copy.Stream!.Value));
            Assert.Equal(source.Stream!.Value.BlockCount, copy.Stream!.Value.BlockCount);
        }

        other.Clear();
    }
}
