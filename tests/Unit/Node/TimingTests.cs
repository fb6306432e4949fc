using Trefoil.Consensus.Membership;
using Trefoil.ControlPlane;
using Trefoil.Node.Configuration;
using Xunit;

namespace Trefoil.Unit.Node;

public sealed class TimingTests
{
    [Fact]
    public void The_defaults_are_those_of_the_protocols()
    {
        var config = new NodeConfig();

        Assert.Null(Timing.Problem(config));
        Assert.Equal(new ControlConfig().Raft, Timing.Raft(config));
        Assert.Equal(new ControlConfig().Lease.TotalMilliseconds, config.LeaseMs);
        Assert.Equal(SwimConfig.Lan, Timing.Swim(config));
    }

    [Fact]
    public void Settings_replace_the_values_of_the_profile()
    {
        var config = new NodeConfig { ElectionTimeoutMs = 90, SwimProbeIntervalMs = 200, SwimSuspicionTimeoutMs = 1500 };
        var (raft, swim) = (Timing.Raft(config), Timing.Swim(config));

        Assert.Equal(
            [90, 180, 30, 200, 100, 1600],
            new[]
            {
                raft.ElectionTimeoutMin, raft.ElectionTimeoutMax, raft.HeartbeatInterval,
                swim.ProbeInterval, swim.ProbeTimeout, SuspicionTimeout.Min(swim, 3),
            }.Select(time => time.TotalMilliseconds));
    }

    [Fact]
    public void Confirmed_reads_are_refused_where_nothing_would_confirm_them()
    {
        var quorum = new NodeConfig { ConfirmReads = true, ReplicationMode = "quorum" };
        var asynchronous = quorum with { ReplicationMode = "asynchronous" };
        var filed = quorum with { ClusterFile = "cluster.toml" };

        Assert.Null(Timing.Problem(quorum));
        Assert.StartsWith("confirm_reads needs", Timing.Problem(asynchronous));
        Assert.StartsWith("confirm_reads needs", StaticSettings.Problem(filed));
        Assert.Null(Timing.Problem(asynchronous with { ConfirmReads = null }));
        Assert.Null(StaticSettings.Problem(filed with { ConfirmReads = null }));
    }

    [Fact]
    public void A_static_cluster_refuses_timing_that_it_would_ignore()
    {
        var plain = new NodeConfig { ClusterFile = "cluster.toml" };
        NodeConfig[] tuned =
        [
            plain with { LeaseMs = 3000 }, plain with { ElectionTimeoutMs = 200 },
            plain with { SwimProbeIntervalMs = 500 }, plain with { SwimSuspicionTimeoutMs = 2000 },
        ];

        Assert.Null(StaticSettings.Problem(plain));
        Assert.All(tuned, config => Assert.Matches(
            "^remove [a-z_]+_ms: a node with cluster_file runs neither", StaticSettings.Problem(config)));
    }

    [Theory]
    [InlineData(1500, 501, 0, "lease_ms (1500) must be at least three times election_timeout_ms (501)")]
    [InlineData(1500, 0, 0, "election_timeout_ms must be at least 30")]
    [InlineData(1500, 300, 999, "swim_suspicion_timeout_ms (999) must be 1 to 64 times the probe interval (1000 ms)")]
    [InlineData(1500, 300, 64_001, "swim_suspicion_timeout_ms (64001) must be 1 to 64")]
    public void Settings_that_do_not_fit_together_are_refused(int lease, int election, int suspicion, string expected) =>
        Assert.StartsWith(expected, Timing.Problem(
            new NodeConfig { LeaseMs = lease, ElectionTimeoutMs = election, SwimSuspicionTimeoutMs = suspicion }));
}
