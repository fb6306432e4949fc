using Xunit;

namespace Trefoil.Cluster.Harness;

/// <summary>Timings for the nodes of functional tests, under which a busy machine causes no election.</summary>
/// <remarks>Fault tests, benchmarks and tests that choose a lease of their own do not get them.</remarks>
internal static class PatientTimings
{
    /// <summary>A failover waits for the lease, and must end within the 10 s that a relayed client waits.</summary>
    public const string LeaseMs = "6000";

    private const int ElectionTimeoutMs = 1500;

    /// <summary>Adds them to the flags of <c>trefoil start</c> or <c>serve</c>.</summary>
    public static string[] ForNode(params string[] flags) =>
        AppliesTo(flags) ? [.. flags, "--lease-ms", LeaseMs, "--election-timeout-ms", $"{ElectionTimeoutMs}"] : flags;

    /// <summary>Adds them to the flags of <c>trefoil local up</c>.</summary>
    public static string[] ForLocalCluster(string[] flags) => AppliesTo(flags)
        ? [.. flags, "--set", $"lease_ms={LeaseMs}", "--set", $"election_timeout_ms={ElectionTimeoutMs}"]
        : flags;

    /// <summary>The settings for a member of a toolkit group, each after <paramref name="prefix"/>.</summary>
    public static string[] ForToolkit(string prefix = "") =>
        AppliesTo([]) ? [$"{prefix}ElectionTimeout={TimeSpan.FromMilliseconds(ElectionTimeoutMs)}"] : [];

    private static bool AppliesTo(string[] flags)
    {
        var isBenchmark = TestContext.Current.TestCase is { Explicit: true };
        var hasLease = flags.Any(flag => flag == "--lease-ms" || flag.StartsWith("lease_ms=", StringComparison.Ordinal));
        var hasElections = !flags.Contains("--cluster-file");
        return hasElections && !FaultLane.IsCurrent && !isBenchmark && !hasLease;
    }
}
