using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace Trefoil.Cluster.Toolkit;

public sealed class DeploymentTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(3, 2)]
    [InlineData(5, 3)]
    [InlineData(1, 1)]
    public async Task Stopping_voters_hand_their_votes_to_learners(int voters, int replaced)
    {
        await using var members = new Members();
        var old = await members.StartAsync(0..voters, Locks.Add, $"Voters={voters}");
        await old[0].DoAsync("lock A");
        var fresh = await members.StartAsync(
            voters..(voters + replaced), Locks.Add, $"Voters={voters}", "Bootstrap=false");
        await fresh.HoldersAsync();

        foreach (var member in old[..replaced])
        {
            await member.StopAsync();
        }

        Assert.Equal("A", await fresh[0].DoAsync("lock B"));
        Assert.All(old, member => Assert.DoesNotContain("before the hand-over has ended", member.Log));
    }

    [Fact]
    public async Task A_voter_that_has_stopped_is_replaced_as_soon_as_there_is_a_learner()
    {
        await using var members = new Members();
        var old = await members.StartAsync(0..3, Locks.Add, "ReplaceAfter=01:00:00");
        await old.HoldersAsync();
        await old[0].StopAsync();

        await members.StartAsync(3, Locks.Add);

        await await Task.WhenAny(old[1..].Select(each => each.LogsAsync($"{members.Ports[3] + 1} becomes a voter")));
    }

    [Fact]
    public async Task A_leader_that_leaves_stays_in_office_until_its_job_has_ended()
    {
        await using var members = new Members();
        var all = await members.StartAsync(0..3, Locks.AddWithJob, "ElectionTimeout=00:00:04");
        var leader = await all.LeaderAsync();
        leader.Hooks.Close("job");

        var leaving = leader.Locks().LeaveAsync(Cancellation);
        await leader.Hooks.ReachedAsync();

        // Admitting a member takes the leader more steps than leaving would.
        await (await members.StartAsync(3, Locks.Add, "ElectionTimeout=00:00:04")).DoAsync("lock A");
        Assert.True(leader.Locks().IsLeader);
        leader.Hooks.Open();
        await leaving;
        Assert.False(leader.Locks().IsLeader);
    }

    [Fact]
    public async Task A_job_that_does_not_end_delays_the_next_only_for_the_timeout()
    {
        await using var members = new Members();
        var all = await members.StartAsync(0..3, Locks.AddWithJob, "ElectionTimeout=00:00:04", "HandOverTimeout=00:00:03");
        var leader = await all.LeaderAsync();
        leader.Hooks.Close("job");

        var stopping = leader.StopAsync();
        var next = await all.Except([leader]).LeaderAsync();

        Assert.Contains("has not ended within HandOverTimeout", leader.Log);
        Assert.True(next.Token() > leader.Token());
        leader.Hooks.Open();
        await stopping;
    }

    [Fact]
    public async Task Different_numbers_of_voters_are_warned_of()
    {
        await using var members = new Members();
        var first = await members.StartAsync(0, Locks.Add, "Voters=1");
        await first.DoAsync("lock A");

        var others = await members.StartAsync(1..3, Locks.Add);

        await first.LogsAsync("Voters is 1 here, and 3 at");
        await others[0].LogsAsync($"Voters is 3 here, and 1 at 127.0.0.1:{members.Ports[0] + 1}");
    }

    [Fact]
    public async Task A_liveness_route_can_leave_out_the_check_by_its_tag()
    {
        await using var members = new Members();
        var health = (await members.StartAsync(0, Locks.Add)).Get<HealthCheckService>();

        var live = await health.CheckHealthAsync(check => !check.Tags.Contains("ready"), Cancellation);
        var ready = await health.CheckHealthAsync(check => check.Tags.Contains("ready"), Cancellation);

        Assert.Equal((HealthStatus.Healthy, HealthStatus.Unhealthy), (live.Status, ready.Status));
    }
}
