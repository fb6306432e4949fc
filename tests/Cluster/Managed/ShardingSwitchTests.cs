using System.Text.Json;
using StackExchange.Redis;
using Trefoil.Cli;
using Trefoil.Cli.Output;
using Trefoil.Client;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Managed;

/// <summary>The tools on a standalone cluster, and its switch to sharded mode.</summary>
public sealed class ShardingSwitchTests
{
    private const string InUse = "databases 3, 15 hold keys";

    private static readonly string[] Keys = [.. Enumerable.Range(0, 300).Select(i => $"key:{i}")];

    [Fact]
    public async Task A_standalone_cluster_becomes_sharded_once_only_database_0_has_keys()
    {
        await using var cluster = await StandaloneCluster.StartAsync();
        var (primary, replica) = (await cluster.PrimaryAsync(), await cluster.ReplicaAsync());
        await using var application = await replica.ConnectAsync();
        await OkAsync(application, "SELECT 15", "SET left over", "SELECT 3", MSet(Keys));
        await ToolsSeeEveryDatabaseAsync(primary, replica);
        await RefusesAsync(primary, replica);

        // Database 0 gets its keys by SWAPDB, so they are not in their hash slots yet.
        await OkAsync(application, "SWAPDB 0 3", "SELECT 15", "FLUSHDB");
        var plan = await ClusterAsync(replica, "manage", "--sharded", "--dry-run");
        Assert.Matches("(?s)^This ends standalone mode for good.*this was a dry run", plan.Ok().Output);
        Assert.Equal("standalone", (await StatusAsync(replica)).GetProperty("mode").GetString());
        Assert.EndsWith("managed and sharded\n", (await ClusterAsync(replica, "manage", "--sharded")).Ok().Output);

        Assert.Equal("cluster", (await StatusAsync(replica)).GetProperty("mode").GetString());
        Assert.True((await application.SendAsync("SET", "late", "1")).IsError);
        Assert.StartsWith("CROSSSLOT", await RespCall.RunAsync(primary.Port, "MGET", "a", "b"));
        Assert.StartsWith("MOVED", await RespCall.RunAsync(replica.Port, "GET", "a"));
        Assert.Equal(400, (await NodeCalls.GetAsync($"{replica.Api}/v1/keys?db=3")).Status);
        await ClusterClientReadsAsync(replica, Keys);
    }

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task A_switch_without_a_primary_is_finished_by_the_next_one_and_new_shards_get_their_keys()
    {
        using var nodes = new SeededNodes(
            "start", 6, seeds: 3, "--assertions", "false", "--timeseries", "false", "--lease-ms", "8000");
        await StartAsync(nodes.All);
        var shard = (await nodes.ShardsAsync(1))[0];
        await using (var application = await shard[1].ConnectAsync())
        {
            await OkAsync(application, "SELECT 3", MSet(Keys), "SWAPDB 3 0");
        }

        await Eventually.See("check", "no finding", () => ClusterAsync(shard[1], "check"),
            check => check.Output.EndsWith("all is well.\n", StringComparison.Ordinal), Deadline);
        shard[0].Dispose();
        await RespCall.LocalAsync(shard[1].Port, "CONFIG", "SET", "sharded", "yes");
        Assert.Contains("switch-unfinished", (await ClusterAsync(shard[1], "check")).Output);
        await Eventually.See("failover", "the end of the mode", () => StatusAsync(shard[1]),
            status => status.GetProperty("mode").GetString() == "cluster", Deadline);

        await StartAsync(shard[0]);
        await nodes.ShardsAsync(2);
        await ClusterClientReadsAsync(shard[1], Keys);
    }

    private static async Task ToolsSeeEveryDatabaseAsync(SeededNode primary, SeededNode replica)
    {
        var shard = Assert.Single((await StatusAsync(replica)).GetProperty("shards").EnumerateArray());
        Assert.Equal((primary.Address, 301), (shard.GetProperty("address").GetString(), shard.GetProperty("keys").GetInt32()));
        Assert.Contains("managed and standalone", (await ClusterAsync(replica, "status")).Output);
        Assert.Equal("over\n", await KvAsync("--db", "15", "get", "left"));
        Assert.StartsWith("slave", await KvAsync("--local", "role"));

        List<string> listed = [];
        for (var cursor = "0"; cursor is not null;)
        {
            var page = await BrowseAsync($"?db=3&limit=50&cursor={cursor}");
            Assert.InRange(page.GetProperty("keys").GetArrayLength(), 0, 100);
            listed.AddRange(page.GetProperty("keys").EnumerateArray().Select(key => key.GetProperty("key").GetString()!));
            cursor = page.TryGetProperty("next", out var next) ? next.GetString() : null;
        }

        Assert.Equal(Keys.Order(), listed.Order());
        Assert.Equal("over", (await BrowseAsync("/value?db=15&key=left")).GetProperty("value").GetString());
        Assert.Equal(0, (await BrowseAsync("")).GetProperty("keys").GetArrayLength());
        Assert.Equal(400, (await NodeCalls.GetAsync($"{replica.Api}/v1/keys?db=16")).Status);

        async Task<string> KvAsync(params string[] arguments) =>
            (await Tool.TrefoilAsync(["kv", "--node", replica.Address, .. arguments])).Ok().Output;

        async Task<JsonElement> BrowseAsync(string target) => JsonElement.Parse((await Eventually.See(
            target, "a whole answer", () => NodeCalls.GetAsync($"{replica.Api}/v1/keys{target}"),
            answer => answer.Status == 200 && !answer.Body.Contains("unavailable"), Deadline)).Body);
    }

    /// <summary>Each way to ask is refused, also that of a replica, which has to ask the primary.</summary>
    private static async Task RefusesAsync(SeededNode primary, SeededNode replica)
    {
        Assert.Contains("manage --sharded", (await ClusterAsync(replica, "rebalance")).Error);
        Assert.Contains(InUse, (await ClusterAsync(replica, "manage", "--sharded", "--dry-run")).Error);
        Assert.Equal(ExitCodes.Failed, (await ClusterAsync(replica, "manage", "--sharded")).ExitCode);
        Assert.Contains(InUse, await RespCall.RunAsync(replica.Port, "CONFIG", "SET", "sharded", "yes"));
        await Eventually.See(
            "CONFIG SET", InUse, () => RespCall.LocalAsync(replica.Port, "CONFIG", "SET", "sharded", "yes"),
            reply => reply.Contains(InUse, StringComparison.Ordinal), Deadline);
        Assert.Contains("in one shard", await RespCall.LocalAsync(primary.Port, "CLUSTER", "DELSLOTS", "0"));
    }

    private static async Task ClusterClientReadsAsync(SeededNode seed, string[] keys)
    {
        await using var redis = await ConnectionMultiplexer.ConnectAsync($"{seed.Address},connectTimeout=30000,asyncTimeout=30000");
        Assert.Equal(ServerType.Cluster, redis.GetServer(seed.Address).ServerType);
        var values = await Task.WhenAll(keys.Select(key => redis.GetDatabase().StringGetAsync(key)));
        Assert.Equal(keys, values.Select(value => value.ToString()));
    }

    private static string MSet(string[] keys) => $"MSET {string.Join(' ', keys.Select(key => $"{key} {key}"))}";

    private static async Task OkAsync(RespConnection connection, params string[] commands)
    {
        foreach (var command in commands)
        {
            Assert.Equal("OK", (await connection.SendAsync(command.Split(' '))).Text);
        }
    }

    private static async Task<JsonElement> StatusAsync(SeededNode node) =>
        JsonElement.Parse((await ClusterAsync(node, "status", "-o", "json")).Output);

    /// <summary>In this process, which saves the start-up of one.</summary>
    private static async Task<ToolResult> ClusterAsync(SeededNode node, params string[] arguments)
    {
        using StringWriter output = new(), error = new();
        var exitCode = await CommandLine.RunAsync(["cluster", .. arguments, "--node", node.Address], output, error);
        return new(string.Join(' ', arguments), exitCode, output.ToString(), error.ToString());
    }
}
