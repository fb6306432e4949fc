using System.Diagnostics;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Failover;

public sealed class LeaseSettingTests
{
    /// <summary>A lower bound, so a slow machine cannot fail it. With the default lease this takes about 2 s.</summary>
    [Fact]
    public async Task No_replica_is_promoted_before_the_clusters_lease_is_over_whatever_its_own_setting()
    {
        await using var cluster = await LocalCluster.UpAsync(3, "--replicas", "2", "--set", "lease_ms=6000");
        (await cluster.LocalAsync("down")).Ok();
        (await cluster.LocalAsync("up", "--set", "lease_ms=1500")).Ok();
        var deadline = TimeSpan.FromSeconds(60);
        await Eventually.Equals("the shard serves", "OK", () => cluster.CallAsync(1, "-c", "SET", "a", "1"), deadline);
        await Eventually.Equals("replicas", "3", () => cluster.FieldAsync(1, "replica_set_size", "INFO"), deadline);
        await Eventually.See(
            "the warning", "the cluster's lease", () => File.ReadAllTextAsync(Path.Combine(cluster.NodeDirectory(1), "log")),
            log => log.Contains("this one has 6000", StringComparison.Ordinal), deadline);
        var roles = await Task.WhenAll(cluster.Indexes.Select(node => cluster.FieldAsync(node, "role", "INFO")));
        var primary = Array.IndexOf(roles, "master") + 1;

        var clock = Stopwatch.StartNew();
        Assert.Equal("1", await cluster.CallAsync(primary, "GET", "a"));
        await cluster.KillAsync(primary);
        await Eventually.Equals("failover", "1", () => cluster.CallAsync((primary % 3) + 1, "-c", "GET", "a"), deadline);

        Assert.True(clock.Elapsed > TimeSpan.FromSeconds(3), $"promoted after {clock.Elapsed}");
    }
}
