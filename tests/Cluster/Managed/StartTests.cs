using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNode;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Managed;

[Interop]
public sealed class StartTests
{
    [Fact]
    public async Task A_node_without_seeds_serves_all_models_at_once_and_after_a_crash()
    {
        using var nodes = new SeededNodes("start", 1, seeds: 0);
        var node = nodes[0];
        await StartAsync(node);

        Assert.Equal("OK", await node.RedisAsync("SET", "a", "1"));
        Assert.Equal("201", await node.ClaimAsync("a/b"));
        (await node.InfluxAsync("CREATE DATABASE d")).Ok();
        Assert.Equal("204", await StatusAsync($"{node.Influx}/write?db=d", "-d", "m v=1"));

        node.Dispose();
        await StartAsync(node);
        Assert.Equal("1", await node.RedisAsync("GET", "a"));
    }

    [Fact]
    public async Task The_check_waits_for_a_node_to_listen_and_to_join()
    {
        using var nodes = new SeededNodes("start", 2, seeds: 2);
        using var check = ChildProcess.Start(Tool.Trefoil, "cluster", "check", "--wait", "--node", nodes[0].Address);
        Assert.Equal(3, (await nodes[0].ClusterAsync("check")).ExitCode);

        nodes[0].Start();
        await check.LogsAsync($"waiting: {nodes[0].Address} has not joined a cluster yet");
        nodes[1].Start();

        Assert.Contains("16384 of 16384 slots owned", (await check.EndAsync()).Ok().Output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public async Task The_first_write_to_every_node_of_a_new_cluster_succeeds()
    {
        for (var round = 0; round < Soak.Times(1, 20); round++)
        {
            using var nodes = new SeededNodes("start", 3, seeds: 3);
            await StartAsync(nodes.All);

            await Task.WhenAll(nodes.All.Select(async node =>
            {
                var created = await CurlAsync($"{node.Influx}/query", "-d", "q=CREATE DATABASE d");
                Assert.Equal("{\"results\":[{\"statement_id\":0}]}\n", created.Output);
                Assert.Equal("204", await StatusAsync($"{node.Influx}/write?db=d", "-d", "m v=1"));
                Assert.Equal("201", await node.ClaimAsync($"a/{node.Port}"));
                Assert.Equal("OK", await node.RedisAsync("SET", "a", "1"));
            }));
        }
    }

    [Fact]
    public async Task One_of_two_seeds_acknowledges_nothing_before_or_after_founding()
    {
        using var nodes = new SeededNodes("start", 2, seeds: 2);
        var first = nodes[1];
        first.Start();
        await first.LogsAsync($"founding needs every seed, because one may have the cluster's data. Start {nodes[0].Address},");
        await first.LogsAsync("time series: HTTP");

        Assert.StartsWith("CLUSTERDOWN This node has not joined", await RespCall.LocalAsync(first.Port, "SET", "a", "1"));
        Assert.Equal("503", await first.ClaimAsync("a/b", "?ack=local"));
        Assert.Equal("503", await StatusAsync($"{first.Influx}/query", "-d", "q=CREATE DATABASE d"));
        Assert.Equal("503", await StatusAsync($"{first.Api}/readyz"));
        Assert.Equal("503", await StatusAsync($"{first.Influx}/health"));
        Assert.DoesNotContain("ready:", first.Log, StringComparison.Ordinal);

        await StartAsync(nodes[0]);
        await first.LogsAsync("ready:");
        Assert.Equal("OK", await first.RedisAsync("SET", "a", "1"));
        (await first.InfluxAsync("CREATE DATABASE d")).Ok();

        var founderPort = (await first.TopologyAsync()).Nodes.MinBy(node => node.MemberId)!.Endpoints.RespPort;
        var founder = nodes.All.Single(node => node.Port == founderPort);
        nodes.All.Single(node => node.IsRunning && node != founder).Destroy();
        await founder.LogsAsync("membership: failed");

        Assert.StartsWith("NOREPLICAS", await founder.RedisAsync("SET", "a", "2"));
        Assert.Equal("1", await founder.RedisAsync("GET", "a"));
        Assert.Equal("503", await founder.ClaimAsync("a/b", "?ack=local"));
        Assert.Equal("503", await StatusAsync($"{founder.Influx}/write?db=d&consistency=any", "-d", "m v=1"));
        Assert.Contains("nothing was changed", (await founder.InfluxAsync("CREATE DATABASE e")).ToString());
        var databases = await CurlAsync($"{founder.Influx}/query?q=SHOW+DATABASES&stale=true");
        Assert.Contains("\"values\":[[\"d\"]]", databases.Output);
        Assert.Contains("nothing was changed", (await founder.InfluxAsync("DROP MEASUREMENT m")).ToString());
        Assert.Equal("503", await StatusAsync($"{founder.Api}/readyz"));
        Assert.Equal("503", await StatusAsync($"{founder.Influx}/health"));
        Assert.Contains("too few nodes are up to store a claim", (await CurlAsync($"{founder.Api}/readyz")).Output);
        Assert.Contains("too few nodes are up to store a point", (await CurlAsync($"{founder.Influx}/health")).Output);
    }

    [Fact]
    public async Task Four_seeds_that_serve_in_pairs_form_one_cluster_and_say_that_it_has_no_slots()
    {
        using var nodes = new SeededNodes("serve", 4, seeds: 4, "--assertions", "false", "--timeseries", "false");
        await StartAsync(nodes[2], nodes[3]);
        await nodes[2].LogsAsync($"Start {nodes[0].Address} and {nodes[1].Address}, or shorten seeds");
        await StartAsync(nodes[0], nodes[1]);

        foreach (var node in nodes.All)
        {
            var topology = await Eventually.See(
                "joining", "four nodes", node.TopologyAsync, seen => seen.Nodes.Count == 4, Deadline);
            Assert.Equal(0, topology.AssignedSlots);
            await node.LogsAsync("no hash slots are assigned");
        }
    }
}
