using System.Text.Json;
using Trefoil.Backup.Settings;
using Trefoil.Cluster.Backup;
using Trefoil.Cluster.Gateway;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Cluster.Standby;

/// <summary>What operators, load balancers and gateways see of a standby.</summary>
public sealed class StandbyMonitoringTests
{
    private const string Refusal = "this cluster is a standby";

    [Fact]
    [Interop]
    public async Task A_healthy_standby_is_well_and_quiet_and_is_active_only_after_its_promotion()
    {
        var (east, west) = await Region.StartPairAsync(1, 3, "--timeseries", "false");
        await using var first = east;
        await using var second = west;
        var node = west.Site.Running.First();
        using var gateway = await GatewayProcess.StartAsync([node.Port]);
        string[] roots = [node.Api, $"http://127.0.0.1:{gateway.HttpPort}"];
        await east.Archive().SaysAsync("is complete");
        await west.Follow(east).SaysAsync("Following");
        west.Archive();
        await node.LogsAsync("The cluster is now a standby");
        var before = await west.CaughtUpAsync();

        await AwaitActiveAsync([east.Site.Running.Single().Api], "200 active active");
        await AwaitActiveAsync(roots, "503 not active standby");
        await AwaitReadyAsync(roots);
        await RefusesWritesAsync(gateway, roots[1]);
        var check = await Eventually.See(
            "the check", "all is well", node.PollCheckAsync,
            result => result.Output.Contains("all is well", StringComparison.Ordinal), Site.Deadline);
        Assert.Matches(@"^role: standby, \d+ s behind its source\n", check.Ok().Output);
        var top = await Tool.TrefoilAsync("top", "--once", "--node", node.Address);
        Assert.Matches(@"Role: standby, \d+ s", top.Ok().Output);
        Assert.Contains("cluster_role:standby", await node.RedisAsync("INFO"), StringComparison.Ordinal);

        var metrics = await MetricsAsync(node, "\ntrefoil_archive_lag_seconds ");
        Assert.Contains("trefoil_cluster_role{role=\"standby\"} 1\n", metrics, StringComparison.Ordinal);
        Assert.Contains("trefoil_standby_stopped 0\n", metrics, StringComparison.Ordinal);
        Assert.All(["keys", "assertions", "users"], model =>
            Assert.Matches($@"trefoil_standby_lag_seconds{{model=""{model}""}} \d\d?[.\n]", metrics));

        await Eventually.See(
            "progress", "more segments", west.RoleAsync, role => role.Segment > before.Segment + 1, Site.Deadline);
        var overview = JsonElement.Parse((await NodeCalls.GetAsync($"{node.Api}/v1/overview")).Body);
        Assert.Equal("standby", overview.GetProperty("cluster").GetProperty("role").GetString());
        Assert.InRange(overview.GetProperty("cluster").GetProperty("lagSeconds").GetDouble(), 0, 60);
        Assert.Single(
            overview.GetProperty("events").EnumerateArray(),
            news => $"{news}".Contains("now a standby", StringComparison.Ordinal));
        Assert.Single(node.Log.Split('\n'), line => line.Contains("now a standby", StringComparison.Ordinal));

        (await west.StandbyAsync("promote", "--from", east.Location, "--yes")).Ok();
        await AwaitActiveAsync(roots, "200 active active");
        await node.LogsAsync("The cluster is now active");
        var promoted = await MetricsAsync(node, "role=\"active\"} 1");
        Assert.DoesNotContain("\ntrefoil_standby_lag_seconds{", promoted, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Each_trouble_of_a_standby_is_a_finding_and_its_node_stays_ready()
    {
        var (east, west) = await Region.StartPairAsync(1, 1, "--timeseries", "false");
        await using var first = east;
        await using var second = west;
        var node = west.Site.Running.Single();
        await east.Site.ChangeAsync("ACL", "SETUSER", "ops", "on", ">new", "+@all", "~*", "admin");
        await west.Site.ChangeAsync("ACL", "SETUSER", "ops", "on", ">new", "+@all", "~*", "admin");
        await File.WriteAllTextAsync(west.PathOf("password"), "new", TestContext.Current.CancellationToken);
        west.Options = ["--user", "ops", "--password-file", west.PathOf("password")];
        await east.Archive().SaysAsync("is complete");
        await west.Follow(east).SaysAsync("Following");
        await east.Site.ChangeAsync("ACL", "SETUSER", "ops", "resetpass", ">newer");
        var withheld = await FindsAsync(node, "user-withheld: The source has changed or lacks the user 'ops'");
        Assert.DoesNotContain("@all", withheld, StringComparison.Ordinal);
        (await west.Follower!.TerminateAsync()).Ok();

        var lateMs = WriteHistory.NowMs - 600_000;
        await ChangeAsync(
            west, role => role with { Applied = role.Applied with { KeysMs = lateMs }, Problem = "a\u001b gap" });
        await FindsAsync(node, "standby-behind: This standby is 10 min behind its source.");
        await FindsAsync(node, "standby-stopped: The follower has stopped: a? gap.");
        await MetricsAsync(node, "trefoil_standby_stopped 1\n");

        await ChangeAsync(west, role => role.Become(RoleKind.Copying, role.Peer));
        await FindsAsync(node, "standby-copying");
        await AwaitActiveAsync([node.Api], "503 not active copying");
        await AwaitReadyAsync([node.Api]);

        await ChangeAsync(west, role => role.Become(RoleKind.Sealed, role.Peer));
        await FindsAsync(node, "cluster-sealed");
        await AwaitActiveAsync([node.Api], "503 not active sealed");
    }

    private static async Task RefusesWritesAsync(GatewayProcess gateway, string root)
    {
        Assert.Matches($"^READONLY .*{Refusal}", await gateway.CallAsync("SET", "k", "v"));
        const string Claim = """{"subject":"a","predicate":"is","object":{"Text":"b"},"confidence":0.9}""";
        for (var turn = 0; turn < 20; turn++)
        {
            var (status, body) = await NodeCalls.PostAsync($"{root}/v1/assertions", Claim);
            Assert.Matches($"^503 (?=.*not_active).*{Refusal}", $"{status} {body}");
        }

        Assert.Equal(200, (await NodeCalls.GetAsync($"{root}/v1/query?prefix=a")).Status);
        Assert.Equal("0", await gateway.CallAsync("EXISTS", "k"));
    }

    private static async Task ChangeAsync(Region region, Func<ClusterRole, ClusterRole> change)
    {
        using var link = region.Link();
        var roles = new RoleClient(link, TimeProvider.System);

        // The last call of a follower that has just ended may still advance the role.
        await Eventually.See("the role", "changed", TryAsync, tried => tried.IsChanged, Site.Deadline);

        async Task<(bool IsChanged, ClusterRole From)> TryAsync()
        {
            var role = await region.RoleAsync();
            return (await roles.TryChangeAsync(role, change(role), TestContext.Current.CancellationToken), role);
        }
    }

    private static async Task<string> FindsAsync(SeededNode node, string text) => (await Eventually.See(
        "the check", text, node.PollCheckAsync, result => result.Output.Contains(text, StringComparison.Ordinal),
        Site.Deadline)).Ok().Output;

    private static async Task<string> MetricsAsync(SeededNode node, string text) => (await Eventually.See(
        "the metrics", text, () => NodeCalls.GetAsync($"{node.Api}/metrics"),
        reply => reply.Body.Contains(text, StringComparison.Ordinal), Site.Deadline)).Body;

    private static Task<(int Status, string Body)[]> AwaitReadyAsync(string[] roots) => Task.WhenAll(roots.Select(root => Eventually.See(
        $"{root}/readyz", "200", () => NodeCalls.GetAsync($"{root}/readyz"), reply => reply.Status == 200,
        Site.Deadline)));

    /// <summary><paramref name="expected"/> has the HTTP status, and the answer's status and role.</summary>
    private static Task AwaitActiveAsync(string[] roots, string expected) => Task.WhenAll(roots.Select(root =>
        Eventually.Equals($"{root}/active", expected, () => AskActiveAsync(root), Site.Deadline)));

    private static async Task<string> AskActiveAsync(string root)
    {
        var (status, body) = await NodeCalls.GetAsync($"{root}/active");
        return status > 0 && JsonElement.Parse(body) is var answer && answer.TryGetProperty("role", out var role)
            ? $"{status} {answer.GetProperty("status")} {role}"
            : $"{status} {body}";
    }
}
