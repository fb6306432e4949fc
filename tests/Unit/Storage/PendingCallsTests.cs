using Trefoil.Storage.Files;
using Xunit;

namespace Trefoil.Unit.Storage;

public sealed class PendingCallsTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1), Limit = 2 * Second;

    [Fact]
    public void A_call_hangs_once_it_is_older_than_the_limit_and_until_it_returns()
    {
        var calls = new PendingCalls();
        calls.Advance(100 * Second, Limit);
        var call = calls.Begin("wal/kv/1.wal");

        Assert.Null(calls.Advance(Limit, Limit));
        calls.Begin("wal/kv/1.wal").Dispose();
        Assert.Equal("wal/kv/1.wal", calls.Advance(Second, Limit));
        call.Dispose();
        Assert.Null(calls.Advance(Second, Limit));
    }

    [Fact]
    public void The_sync_of_a_large_snapshot_gets_the_time_that_a_slow_disk_needs()
    {
        var calls = new PendingCalls();
        using var call = calls.Begin("db/kv/dump.rdb", 320 << 20);

        Assert.Null(calls.Advance(11 * Second, Limit));
        Assert.NotNull(calls.Advance(2 * Second, Limit));
    }
}
