using Trefoil.Http;
using Trefoil.Node.Lifetime;
using Xunit;

namespace Trefoil.Unit.Http;

public sealed class WorkingMemoryTests
{
    private const long MiB = 1 << 20;

    private readonly WorkingMemory _memory;
    private long _limit = 64 * MiB;

    public WorkingMemoryTests() => _memory = new(() => _limit);

    [Fact]
    public void What_a_part_takes_is_missing_from_the_others_until_it_is_returned()
    {
        var (bodies, queries) = (_memory.ForBodies(long.MaxValue), _memory.ForQueries(long.MaxValue));
        var query = queries.TryLease(queries.Limit)!;

        Assert.False(bodies.TryTake(bodies.Limit));
        Assert.True(bodies.CanEverHold(bodies.Limit));
        Assert.Equal((0, queries.Limit), (bodies.Taken, _memory.All.Taken));

        query.Dispose();
        query.Dispose();
        Assert.True(bodies.TryTake(bodies.Limit));
        Assert.Equal(bodies.Limit, _memory.All.Taken);
    }

    [Fact]
    public void Requests_leave_room_for_copies_and_copies_for_requests()
    {
        using (_memory.Requests.Lease(_memory.Requests.Limit))
        {
            using var first = _memory.TryHoldCopy(6 * MiB);
            using var second = _memory.TryHoldCopy(6 * MiB);
            Assert.NotNull(second);
            Assert.Null(_memory.TryHoldCopy(6 * MiB));
        }

        using var copies = _memory.TryHoldCopy(32 * MiB);
        Assert.Null(_memory.TryHoldCopy(1));
        Assert.True(_memory.Requests.TryTake(24 * MiB));
    }

    [Fact]
    public void Large_requests_leave_room_for_small_ones()
    {
        Assert.True(_memory.Requests.TryTake(_memory.Requests.Limit));

        Assert.False(_memory.Requests.TryTake(MemoryShare.SmallBytes + 1));
        Assert.True(_memory.Requests.TryTake(MemoryShare.SmallBytes));
    }

    [Fact]
    public void A_single_copy_fits_however_full_the_node_is()
    {
        using var all = _memory.Requests.Lease(2 * _limit);

        using var copy = _memory.TryHoldCopy(_limit);
        Assert.NotNull(copy);
        Assert.Null(_memory.TryHoldCopy(1));
    }

    [Fact]
    public async Task Reads_for_repair_take_turns_when_memory_is_short()
    {
        var stop = TestContext.Current.CancellationToken;
        var first = await _memory.HoldRepairAsync(TimeProvider.System, stop);
        var second = _memory.HoldRepairAsync(TimeProvider.System, stop);
        Assert.False(second.IsCompleted);

        first.Dispose();
        using var held = await second;
    }

    [Fact]
    public void A_setting_lowers_a_share_and_so_does_growing_data()
    {
        var bodies = _memory.ForBodies(10 * MiB);
        Assert.Equal(10 * MiB, bodies.Limit);

        _limit = 16 * MiB;
        Assert.False(bodies.CanEverHold(10 * MiB));
    }

    [Fact]
    public void A_lease_that_cannot_grow_keeps_what_it_has()
    {
        var share = new MemoryShare(100);
        using var lease = share.TryLease(60)!;

        Assert.False(lease.TryResize(101));
        Assert.Equal(60, share.Taken);
        Assert.True(lease.TryResize(100) && lease.TryResize(10));
        Assert.Equal(10, share.Taken);
    }

    [Theory]
    [InlineData(0, 0, 384)]
    [InlineData(200, 0, 304)]
    [InlineData(200, 80, 214)]
    [InlineData(432, 48, 64)]
    [InlineData(48, 304, 114)]
    [InlineData(500, 48, 64)]
    public void Work_has_what_keys_and_the_catalog_leave_of_768_mib(long keys, long catalog, long working) =>
        Assert.Equal(working * MiB, new MemoryBudget(768 * MiB, 432 * MiB).WorkingBytes(keys * MiB, catalog * MiB));
}
