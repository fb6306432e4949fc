using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Machines;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Toolkit;

[Collection(FaultLane.Name)]
public sealed class BlockingTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("read", "blocked in a read callback")]
    [InlineData("apply", "blocked in Apply")]
    [InlineData("snapshot", "blocked in making a snapshot")]
    public async Task A_blocked_leader_is_unhealthy_and_times_out_but_keeps_its_term(string place, string why)
    {
        await using var members = new Members();
        var all = await members.StartAsync(0..3, Locks.AddWithJob, "ElectionTimeout=00:00:04", "RequestTimeout=00:00:10");
        var leader = await all.LeaderAsync();
        var follower = all.First(member => member != leader);

        leader.Hooks.Close(place);
        _ = leader.Locks().ReadAsync(_ => leader.Hooks.Pass("read"), Cancellation);
        for (var i = 0; i < (place == "snapshot" ? 17 : 1); i++)
        {
            await follower.DoAsync("lock A", bytes: 1 << 20);
        }

        await leader.Hooks.ReachedAsync();
        var timeout = await Assert.ThrowsAsync<TimeoutException>(
            () => leader.DoAsync("lock B").WaitAsync(SeededNodes.Deadline, Cancellation));

        Assert.Contains(why, timeout.Message);
        Assert.Matches($"^Unhealthy: .*{why}", await leader.HealthAsync());
        Assert.Equal("", await follower.DoAsync("free"));
        Assert.All(all, member => Assert.Equal(leader.Token(), member.Gauge("trefoil.raft.term")));
        leader.Hooks.Open();
        Assert.Equal("", await leader.HolderAsync());
        await leader.BecomesAsync("Healthy");
    }

    [Fact]
    [Interop]
    public async Task Timeouts_and_health_hold_while_the_disk_hangs()
    {
        var folder = Path.Combine(Path.GetTempPath(), $"trefoil-locks-{Path.GetRandomFileName()}");
        await using var disk = await LoopDisk.CreateAsync(folder);
        await using var members = new Members();
        var member = await members.StartAsync(0, Locks.Add, "Voters=1", $"DataDir={folder}", "RequestTimeout=00:00:05");
        await member.BecomesAsync("Degraded");

        disk.Freeze();
        try
        {
            await Assert.ThrowsAsync<TimeoutException>(
                () => member.DoAsync("lock A").WaitAsync(SeededNodes.Deadline, Cancellation));
            var read = await Assert.ThrowsAsync<TimeoutException>(
                () => member.HolderAsync().WaitAsync(SeededNodes.Deadline, Cancellation));
            Assert.EndsWith("Raft's thread is blocked, probably by the disk.", read.Message);
            Assert.StartsWith("Unhealthy: Raft's thread is blocked", await member.HealthAsync());
            Assert.False(member.Locks().IsLeader);
        }
        finally
        {
            disk.Thaw();
        }

        await member.BecomesAsync("Degraded");
        Assert.Equal("A", await member.DoAsync("lock A"));
    }
}
