using Trefoil.Consensus;
using Trefoil.Consensus.Membership;
using Trefoil.ControlPlane;

namespace Trefoil.Node.Configuration;

/// <summary>Turns the timing settings into the configuration of Raft and SWIM.</summary>
internal static class Timing
{
    public const string UnconfirmedReads =
        "confirm_reads needs replication_mode quorum or synchronous, and no cluster_file";

    private const int MaxSuspicionIntervals = 64;

    /// <summary>Why the settings do not fit together; null if they do.</summary>
    public static string? Problem(NodeConfig config) =>
        config.ElectionTimeoutMs < 30 || config.SwimProbeIntervalMs < 0 || config.SwimSuspicionTimeoutMs < 0
            ? "election_timeout_ms must be at least 30, and the SWIM timings cannot be negative"
        : config.LeaseMs < 3L * config.ElectionTimeoutMs
            ? $"lease_ms ({config.LeaseMs}) must be at least three times election_timeout_ms "
                + $"({config.ElectionTimeoutMs}), or every Raft election would stop all primaries"
        : config.ConfirmReads == true && config.ReplicationMode == "asynchronous" ? UnconfirmedReads
        : config.SwimSuspicionTimeoutMs > 0 && SuspicionIntervals(config) is < 1 or > MaxSuspicionIntervals
            ? $"swim_suspicion_timeout_ms ({config.SwimSuspicionTimeoutMs}) must be 1 to {MaxSuspicionIntervals} "
                + $"times the probe interval ({Probing(config).ProbeInterval.TotalMilliseconds} ms)"
        : null;

    public static RaftConfig Raft(NodeConfig config) =>
        RaftConfig.WithElectionTimeout(TimeSpan.FromMilliseconds(config.ElectionTimeoutMs));

    /// <summary>After this long a disk call counts as hung: 2 s by default, and longer with a longer lease.</summary>
    public static TimeSpan DiskStall(NodeConfig config) =>
        TimeSpan.FromMilliseconds(Math.Max(config.LeaseMs, ClusterLease.DefaultMs) + 500.0);

    public static SwimConfig Swim(NodeConfig config) => config.SwimSuspicionTimeoutMs == 0
        ? Probing(config)
        : Probing(config) with { SuspicionMultiplier = (int)Math.Ceiling(SuspicionIntervals(config)) };

    private static double SuspicionIntervals(NodeConfig config) =>
        config.SwimSuspicionTimeoutMs / Probing(config).ProbeInterval.TotalMilliseconds;

    private static SwimConfig Probing(NodeConfig config)
    {
        var profile = config.SwimProfile switch
        {
            "wan" => SwimConfig.Wan,
            "local" => SwimConfig.Local,
            _ => SwimConfig.Lan,
        };
        var interval = TimeSpan.FromMilliseconds(config.SwimProbeIntervalMs);
        return interval == TimeSpan.Zero ? profile : profile with
        {
            ProbeInterval = interval,
            ProbeTimeout = profile.ProbeTimeout * (interval / profile.ProbeInterval),
        };
    }
}
