using System.Text.RegularExpressions;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Relay;

/// <summary>
/// Planned changes of the primary, as plain clients and Sentinel's clients see them, with TLS and a password.
/// </summary>
public sealed class HandOverTests(HandOverTests.Zoned cluster) : IClassFixture<HandOverTests.Zoned>
{
    private const string Discover = "SENTINEL GET-MASTER-ADDR-BY-NAME shop";

    [Fact]
    public async Task Busy_connections_on_every_node_keep_their_session_and_run_each_command_once()
    {
        var nodes = await cluster.SettledAsync();
        using var stop = new CancellationTokenSource();
        var batches = new int[3];
        var workers = Task.WhenAll(nodes.Select(WorkAsync));
        for (var round = 0; round < 6 && !workers.IsCompleted; round++)
        {
            await AdvanceAsync();
            using var admin = await LocalAsync((await cluster.SettledAsync())[1 + (round % 2)]);
            Assert.Equal("OK", await admin.CallAsync("CLUSTER FAILOVER"));
        }

        await AdvanceAsync();
        await stop.CancelAsync();
        await workers;

        Task AdvanceAsync()
        {
            int[] before = [.. batches];
            return Eventually.See(
                "the clients", "progress",
                () => Task.FromResult(batches.Zip(before).All(each => each.First > each.Second)),
                moved => moved || workers.IsCompleted, SeededNodes.Deadline);
        }

        async Task WorkAsync(SeededNode node, int index)
        {
            using var client = await cluster.ConnectAsync(node);
            await client.CallAsync($"HELLO 3 SETNAME worker-{index}");
            await client.CallAsync("SELECT 5");
            string[] incr = ["INCR", $"n{index}"];
            for (var count = 0; !stop.IsCancellationRequested; batches[index]++)
            {
                // The transaction stays open between two round trips.
                await client.SendAsync([.. Enumerable.Repeat(incr, 20), ["MULTI"], incr]);
                foreach (var expected in Enumerable.Range(count + 1, 20).Select(n => $"{n}").Concat(["OK", "QUEUED"]))
                {
                    Assert.Equal(expected, await client.ReplyAsync());
                }

                Assert.Equal($"{count += 21}", await client.CallAsync("EXEC"));
            }

            Assert.Matches($"addr={client.Address} .* name=worker-{index} .* db=5 .* resp=3",
                await client.CallAsync("CLIENT INFO"));
        }
    }

    [Fact]
    public async Task Sentinel_names_the_primary_and_announces_the_failover_that_it_was_asked_for()
    {
        var nodes = await cluster.SettledAsync();
        using var sentinel = await cluster.ConnectAsync(SentinelOf(nodes[0]), login: null);
        Assert.StartsWith("-NOAUTH", await sentinel.CallAsync(Discover));
        Assert.StartsWith("-WRONGPASS", await sentinel.CallAsync("AUTH wrong"));
        Assert.Contains(
            "mode sentinel", await sentinel.CallAsync("HELLO 2 AUTH default open-sesame"), StringComparison.Ordinal);
        Assert.Equal("sentinel shop", await sentinel.CallAsync("ROLE"));
        await Eventually.Equals(
            "the primary", $"127.0.0.1 {SentinelOf(nodes[0]) + 1}", () => sentinel.CallAsync(Discover), SeededNodes.Deadline);
        Assert.Equal("-ERR No such master with that name", await sentinel.CallAsync("SENTINEL MASTER mymaster"));
        Assert.Contains("Keys are on port", await sentinel.CallAsync("GET k"), StringComparison.Ordinal);
        await Eventually.See(
            "the other sentinels", "both", () => sentinel.CallAsync("SENTINEL SENTINELS shop"),
            list => nodes[1..].All(node => list.Contains($"port {SentinelOf(node)} ", StringComparison.Ordinal)),
            SeededNodes.Deadline);
        Assert.Matches(
            "flags master .* num-slaves 2 num-other-sentinels 2", await sentinel.CallAsync("SENTINEL MASTERS"));

        using var admin = await cluster.ConnectAsync(nodes[0]);
        await admin.CallAsync("ACL SETUSER viewer on >viewer-pw ~* +@read");
        using var viewer = await cluster.ConnectAsync(SentinelOf(nodes[0]), "AUTH viewer viewer-pw");
        Assert.StartsWith("-NOPERM", await viewer.CallAsync("SENTINEL FAILOVER shop"));
        await viewer.CallAsync("SUBSCRIBE +switch-master");
        using var watcher = await cluster.ConnectAsync(SentinelOf(nodes[2]));
        await watcher.CallAsync("PSUBSCRIBE *");

        Assert.Equal("OK", await sentinel.CallAsync("SENTINEL FAILOVER shop"));

        var next = (await cluster.SettledAsync())[0];
        var change = $"+switch-master shop 127.0.0.1 {SentinelOf(nodes[0]) + 1} 127.0.0.1 {SentinelOf(next) + 1}";
        Assert.Equal(
            ($"message {change}", $"pmessage * {change}"), (await viewer.ReplyAsync(), await watcher.ReplyAsync()));
        Assert.Equal($"127.0.0.1 {SentinelOf(next) + 1}", await sentinel.CallAsync(Discover));
    }

    [Fact]
    public async Task The_data_port_serves_reads_and_refuses_writes_until_its_node_is_promoted()
    {
        var nodes = await cluster.SettledAsync();
        using var writer = await cluster.ConnectAsync(nodes[0]);
        await writer.SendAsync([["SELECT", "3"], ["MSET", "a", "1", "b", "2"]]);
        using var sentinel = await cluster.ConnectAsync(SentinelOf(nodes[1]));
        await Eventually.See(
            "the replicas", "both", () => sentinel.CallAsync("SENTINEL REPLICAS shop"),
            list => nodes[1..].All(node => Regex.IsMatch(list, $@"port {SentinelOf(node) + 1} runid \w+ flags slave ")),
            SeededNodes.Deadline);
        foreach (var node in nodes[1..])
        {
            using var reader = await cluster.ConnectAsync(SentinelOf(node) + 1);
            await reader.CallAsync("SELECT 3");
            await Eventually.Equals("the copy", "1 2", () => reader.CallAsync("MGET a b"), SeededNodes.Deadline);
            Assert.Equal("1", await reader.CallAsync(["EVAL", "return redis.call('GET', KEYS[1])", "1", "a"]));
            Assert.StartsWith($"slave 127.0.0.1 {nodes[0].Port} connected", await reader.CallAsync("ROLE"));
            Assert.Matches("(?s)redis_mode:standalone.*role:slave", await reader.CallAsync("INFO"));
            string[][] writes = [["SET", "a", "3"], ["FLUSHALL"], ["EVAL", "return redis.call('DEL', 'a')", "0"]];
            foreach (var write in writes)
            {
                Assert.StartsWith("-READONLY", await reader.CallAsync(write));
            }
        }

        using var promoted = await cluster.ConnectAsync(SentinelOf(nodes[1]) + 1);
        using var admin = await LocalAsync(nodes[1]);
        using var former = await cluster.ConnectAsync(SentinelOf(nodes[0]) + 1);
        using var plain = await cluster.ConnectAsync(nodes[0]);
        await promoted.CallAsync("SELECT 3");
        await former.CallAsync("SELECT 3");
        Assert.Equal("OK", await admin.CallAsync("CLUSTER FAILOVER"));
        Assert.Equal("2", await promoted.CallAsync("INCR a"));
        Assert.StartsWith("master", await promoted.CallAsync("ROLE"));

        // The former primary keeps its clients, but only the one at the RESP port may take it for the primary.
        Assert.Equal("3", await former.CallAsync("INCR a"));
        Assert.StartsWith($"slave 127.0.0.1 {nodes[1].Port} connected", await former.CallAsync("ROLE"));
        Assert.Matches("(?s)role:slave.*master_link_status:up", await former.CallAsync("INFO replication"));
        Assert.Contains("role replica", await former.CallAsync("HELLO 2"), StringComparison.Ordinal);
        Assert.StartsWith("master", await plain.CallAsync("ROLE"));
    }

    [Fact]
    public async Task The_primary_follows_zone_and_priority_but_a_manual_failover_stays()
    {
        var nodes = await cluster.SettledAsync();
        using var preferred = await LocalAsync(nodes[1]);
        using var zoned = await LocalAsync(nodes[2]);
        try
        {
            await preferred.CallAsync("CONFIG SET replica-priority 10");
            await LeadsAsync(nodes[1]);

            await zoned.CallAsync($"CONFIG SET primary-zone zone-{cluster.Nodes.All.IndexOf(nodes[2])}");
            await LeadsAsync(nodes[2]);

            Assert.Equal("OK", await preferred.CallAsync("CLUSTER FAILOVER"));
            await nodes[2].StopAsync();
            Assert.StartsWith("master", await preferred.CallAsync("ROLE"));
            await SeededNodes.StartAsync(nodes[2]);
            await LeadsAsync(nodes[2]);
        }
        finally
        {
            await preferred.CallAsync(["CONFIG", "SET", "primary-zone", ""]);
            await preferred.CallAsync("CONFIG SET replica-priority 100");
            await cluster.SettledAsync();
        }

        Task LeadsAsync(SeededNode node) => Eventually.See(
            "the primary", node.Address, async () => (await cluster.SettledAsync())[0], primary => primary == node,
            SeededNodes.Deadline);
    }

    private int SentinelOf(SeededNode node) => cluster.Sentinels[cluster.Nodes.All.IndexOf(node)];

    private async Task<PlainClient> LocalAsync(SeededNode node)
    {
        var client = await cluster.ConnectAsync(node, "TREFOIL.LOCAL");
        Assert.Equal("OK", await client.CallAsync(SecuredCluster.Login));
        return client;
    }

    public sealed class Zoned : SecuredCluster
    {
        protected override string[] FlagsOf(int node) => ["--sentinel-name", "shop", "--zone", $"zone-{node}"];
    }
}
