using System.Text.RegularExpressions;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Compatibility;

/// <summary>The data directories that a release wrote for build/record-release.sh open whole.</summary>
/// <remarks>Release 0.1.0 has no <c>trefoil start</c> and no backups. Its data is in the unit tests.</remarks>
public sealed class ReleasedDataTests
{
    /// <summary>A cluster keeps the lease that it was founded with, so another setting makes it patient.</summary>
    private static readonly string[] Patient = ["--lease-ms", "1500", "--cluster-node-timeout", PatientTimings.LeaseMs];

    public static TheoryData<string> Managed => [.. Release.Recordings("data", "shards", "lone")];

    public static TheoryData<string> Static => [.. Release.Recordings("static")];

    public static TheoryData<string> WithStandby => [.. Release.Recordings("data").Where(Release.IsFromLevel5)];

    [Fact]
    public void The_last_release_is_recorded_in_every_kind_of_cluster()
    {
        string[] kinds = ["data", "shards", "lone", "static"];
        Assert.Empty(kinds.Select(kind => $"{kind}-{Release.All[^1].Version}").Except(Release.Recordings(kinds)));
    }

    [Theory]
    [MemberData(nameof(Managed))]
    public async Task A_cluster_that_was_killed_comes_back_at_level_5_and_can_be_upgraded(string recording)
    {
        using var data = new ReleasedData(recording);
        var (count, seeds) = data.Kind == "lone" ? (1, 0) : (3, 3);
        string[] flags = data.Kind == "shards" ? [.. Patient, "--shards", "auto"] : Patient;
        using var nodes = new SeededNodes("start", count, seeds, flags);
        data.MoveTo(nodes);

        await StartAsync(nodes.All);

        await nodes.SettledAsync();
        await Task.WhenAll(nodes.All.Select(data.AwaitWholeAsync));
        await AssertIntactAsync(nodes, data);
        Assert.Equal("5", await nodes[0].InfoAsync("cluster", "cluster_feature_level"));
        await Eventually.See(
            "upgrade", "success", () => nodes[0].ClusterAsync("upgrade"), result => result.ExitCode == 0, Deadline);
        await data.AwaitWholeAsync(nodes[0]);
        await ReleasedData.SeeAsync(() => NodeCalls.GetAsync($"{nodes[0].Api}/v1/contested"), "old/photo", "new/photo");
        if (data is { Kind: "data", Level: >= 5 })
        {
            Assert.Equal("slowlog-max-len 77", await nodes[0].CallAsync("CONFIG", "GET", "slowlog-max-len"));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task An_older_cluster_serves_once_a_majority_or_a_recovery_has_raised_it(bool recovers)
    {
        using var data = new ReleasedData("data-0.4.0");
        using var nodes = new SeededNodes("start", 3, seeds: 3, Patient);
        data.MoveTo(nodes);

        nodes[0].Start();
        await nodes[0].LogsAsync("is being upgraded");
        Assert.StartsWith("CLUSTERDOWN", await nodes[0].CallAsync("GET", "old:string"), StringComparison.Ordinal);
        nodes[0].Dispose();
        if (recovers)
        {
            (await Tool.TrefoilAsync("cluster", "recover", "--unsafe", "--data-dir", nodes[0].Data)).Ok();
            await StartAsync(nodes[0]);
            Assert.Equal("5", await nodes[0].InfoAsync("cluster", "cluster_feature_level"));
            await data.AwaitKeysAsync(nodes[0]);
            return;
        }

        await StartAsync(nodes[0], nodes[1]);
        await StartAsync(nodes[2]);
        await nodes.SettledAsync();
        await Task.WhenAll(nodes.All.Select(data.AwaitWholeAsync));
        await AssertIntactAsync(nodes, data);
    }

    [Theory]
    [MemberData(nameof(Static))]
    public async Task A_static_cluster_that_was_killed_comes_back(string recording)
    {
        using var data = new ReleasedData(recording);
        var file = data.PathOf("cluster.toml");
        using var nodes = new SeededNodes(
            "serve", 3, seeds: 0, "--cluster-file", file, "--users-file", data.PathOf("users"),
            "--secret", "secret-of-the-fixture");
        data.MoveTo(nodes);
        var text = File.ReadAllText(file);
        foreach (var (index, node) in nodes.All.Index())
        {
            node.Flags = ["--node-id", $"node-{index + 1}"];
            text = Regex.Replace(text, $"\"[0-9.]+[.]{index + 1}:8086\"", $"""
                "{new Uri(node.Influx).Authority}"
                resp_port = {node.Port}
                api_port = {new Uri(node.Api).Port}
                rpc_port = {node.Rpc.Port}
                """);
        }

        File.WriteAllText(file, text);

        await StartAsync(nodes.All);

        await Task.WhenAll(nodes.All.Select(data.AwaitKeysAsync).Concat(nodes.All.Select(data.AwaitPointsAsync)));
        await Task.WhenAll(nodes.All.Select(ReleasedData.AssertUsersAsync));
        await data.AwaitClaimsAsync(nodes[0]); // Each node of a static cluster has its own claims.
        await AssertIntactAsync(nodes, data);
    }

    [Theory]
    [MemberData(nameof(WithStandby))]
    public async Task A_standby_that_was_killed_comes_back_and_takes_over_from_its_position(string recording)
    {
        using var data = new ReleasedData(recording);
        using var nodes = new SeededNodes("start", 2, seeds: 2, Patient);
        data.MoveTo(nodes, "standby");

        await StartAsync(nodes.All);

        await nodes.SettledAsync();
        await Task.WhenAll(nodes.All.Select(data.AwaitWholeAsync));
        Assert.StartsWith("READONLY", await nodes[0].CallAsync("SET", "old:string", "x"), StringComparison.Ordinal);
        string[] promote = ["standby", "promote", "--yes", "--from", data.PathOf("backups")];
        (await Tool.TrefoilAsync([.. promote, "--node", nodes[0].Address])).Ok();
        await data.AwaitWholeAsync(nodes[0]);
        await Eventually.Equals("a write", "OK", () => nodes[0].CallAsync("SET", "old:string", "x"), Deadline);
    }

    /// <summary>From level 5, the nodes also hold WAL segments for the archive in the folder <c>paused</c>.</summary>
    private static async Task AssertIntactAsync(SeededNodes nodes, ReleasedData data)
    {
        Assert.All(nodes.All, node => Assert.DoesNotContain("damaged", node.Log, StringComparison.Ordinal));
        foreach (var node in nodes.All.Where(_ => data.Level >= 5))
        {
            var (_, metrics) = await NodeCalls.GetAsync($"{node.Api}/metrics");
            Assert.Matches("\ntrefoil_archive_held_bytes [1-9]", metrics);
        }
    }
}
