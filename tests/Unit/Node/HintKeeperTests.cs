using System.Collections.Concurrent;
using Trefoil.Node.Hints;
using Trefoil.Primitives;
using Trefoil.Replication.Hints;
using Trefoil.Storage.Files;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Node;

/// <summary>The driver that keeps writes for members that are away, and brings them.</summary>
public sealed class HintKeeperTests
{
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(30);
    private static readonly NodeId Ann = new(0, 1), Bob = new(0, 2);

    private readonly ConcurrentQueue<(NodeId Target, byte Hint)> _delivered = new();

    [Fact]
    public async Task Each_member_gets_its_hints_in_order_and_waits_for_no_other()
    {
        var hanging = new TaskCompletionSource<bool>();
        await using var keeper = Start(new HintLimits { BatchBytes = 2 }, _ => true, target => target == Ann ? hanging.Task : Task.FromResult(true));

        await Task.WhenAll(Enumerable.Range(0, 40).Select(i => keeper.KeepAsync(i % 2 == 0 ? Ann : Bob, [new byte[] { (byte)i }])));

        await Eventually.True("Bob has his", () => _delivered.Count(each => each.Target == Bob) == 20, Long);
        Assert.Equal(Enumerable.Range(0, 20).Select(i => (byte)((2 * i) + 1)), Of(Bob));
        Assert.Empty(Of(Ann));
        hanging.SetResult(true);
        await Eventually.True("Ann has hers", () => Of(Ann).Count() == 20, Long);
        Assert.Equal(Enumerable.Range(0, 20).Select(i => (byte)(2 * i)), Of(Ann));
        await Eventually.True("nothing is kept any more", () => keeper.Bytes == 0, Long);
    }

    [Fact]
    public async Task A_member_that_is_back_is_tried_at_once_whatever_pause_it_had_come_to()
    {
        var (isThere, tries) = (false, 0);
        var limits = new HintLimits { FirstPause = TimeSpan.FromHours(1), LongestPause = TimeSpan.FromHours(1) };
        await using var keeper = Start(limits, _ => Volatile.Read(ref isThere), _ => Task.FromResult(Interlocked.Increment(ref tries) > 1));
        Assert.True(await keeper.KeepAsync(Ann, [new byte[] { 7 }]));
        await Eventually.True("it was tried in vain", () => Volatile.Read(ref tries) == 1, Long);

        Volatile.Write(ref isThere, true);

        await Eventually.True("it has its hint", () => Of(Ann).SequenceEqual([(byte)7]), Long);
    }

    [Fact]
    public async Task What_there_is_no_room_for_is_no_copy()
    {
        await using var keeper = Start(new HintLimits { BytesPerTarget = 10 }, _ => false, _ => Task.FromResult(false));

        Assert.True(await keeper.KeepAsync(Ann, [new byte[8]]));
        Assert.False(await keeper.KeepAsync(Ann, [new byte[8]]));
        Assert.True(await keeper.KeepAsync(Bob, [new byte[8]]));
        Assert.Equal(16, keeper.Bytes);
    }

    [Fact]
    public async Task A_hint_that_does_not_fit_into_memory_is_no_copy()
    {
        await using var keeper = Start(new HintLimits(), _ => false, _ => Task.FromResult(false));

        using (keeper.Memory.TryHoldCopy(long.MaxValue / 2))
        {
            Assert.False(await keeper.KeepAsync(Ann, [new byte[8]]));
        }

        Assert.True(await keeper.KeepAsync(Ann, [new byte[8]]));
        Assert.Equal(0, keeper.Memory.All.Taken);
    }

    private IEnumerable<byte> Of(NodeId target) => _delivered.Where(each => each.Target == target).Select(each => each.Hint);

    private HintKeeper Start(HintLimits limits, Func<NodeId, bool> isThere, Func<NodeId, Task<bool>> takes)
    {
        var opened = (HintOpenResult.Opened)HintStore.Open(new MemoryDisk(), "hints", limits, () => true, new Prng(1));
        return new HintKeeper(
            opened.Store, new Routes(isThere), DeliverAsync, TimeProvider.System, error => throw error, _ => { });

        async Task<bool> DeliverAsync(HintParcel parcel, CancellationToken ended)
        {
            var (target, hints) = parcel;
            if (!await takes(target).WaitAsync(ended))
            {
                return false;
            }

            foreach (var hint in hints)
            {
                _delivered.Enqueue((target, hint.Span[0]));
            }

            return true;
        }
    }

    private sealed class Routes(Func<NodeId, bool> isThere) : IHintRoutes
    {
        public bool IsMember(NodeId node) => true;

        public bool IsUp(NodeId node) => isThere(node);

        public bool IsReadable(ReadOnlyMemory<byte> hint) => true;

        public IReadOnlyList<HintParcel>? ToOwners(HintBatch batch) => null;
    }
}
