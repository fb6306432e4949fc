using System.Net.Sockets;
using System.Text;
using Trefoil.Cluster.Harness;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Gateway;

/// <summary>Scripts and subscriptions over two shards. Slot 3300 of "b" is node 1's, and 15495 of "a" node 2's.</summary>
public sealed class ShardedGatewayTests
{
    [Fact]
    public async Task Scripts_and_shard_channels_work_as_on_one_server_while_slots_and_primaries_change()
    {
        await using var cluster = await LocalCluster.UpAsync(4, "--replicas", "1");
        using var gateway = await GatewayProcess.StartAsync(cluster);
        await using var client = await Listener.ConnectAsync(gateway.Port);
        await using var resp2 = await Listener.ConnectAsync(gateway.Port);
        await using var resp3 = await Listener.ConnectAsync(gateway.Port);

        await RunsScriptsAsync(cluster, client, gateway.Port);
        await CountsSubscribersOfAllNodesAsync(cluster, client, gateway.Port);
        await ForgetsABlockedClientAsync(cluster, client, gateway.Port);
        Assert.Equal("ssubscribe a 1, ssubscribe b 2, ssubscribe a 2", await resp2.CallAsync("SSUBSCRIBE a b a", 3));
        Assert.Equal("pong hi", await resp2.CallAsync("PING hi"));
        Assert.StartsWith("ERR Can't execute 'get'", await resp2.CallAsync("GET a"));
        Assert.Contains("proto 3", await resp3.CallAsync("HELLO 3"));
        Assert.Equal(">ssubscribe b 1, >ssubscribe a 2", await resp3.CallAsync("SSUBSCRIBE b a", 2));
        Assert.Equal("nil", await resp3.CallAsync("GET a"));
        Assert.Equal(["a", "b"], (await client.CallAsync("PUBSUB SHARDCHANNELS")).Split(' ').Order(StringComparer.Ordinal));
        await DeliversAsync("a", node: 2);
        await DeliversAsync("b", node: 1);

        Assert.Equal("2", await cluster.CallAsync(2, "CLIENT", "KILL", "TYPE", "pubsub"));
        await DeliversAsync("a", node: 2);

        await using var events = await GatewayEvents.StartAsync(cluster, client, gateway.Port);
        var target = await cluster.CallAsync(2, "CLUSTER", "MYID");
        Assert.Equal("OK", await cluster.CallAsync(1, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "3300", "3300", "NODE", target));
        await DeliversAsync("b", node: 2);

        await Eventually.Equals("failover", "master", async () =>
        {
            await cluster.CallAsync(4, "CLUSTER", "FAILOVER");
            return await cluster.FieldAsync(4, "role", "INFO", "replication");
        }, Deadline);
        await DeliversAsync("a", node: 4);
        await DeliversAsync("b", node: 4);
        await events.FinishAsync();

        Assert.Equal("sunsubscribe a 1, sunsubscribe c 1", await resp2.CallAsync("SUNSUBSCRIBE a c", 2));
        Assert.Equal("sunsubscribe b 0", await resp2.CallAsync("SUNSUBSCRIBE"));
        Assert.Equal("sunsubscribe nil 0", await resp2.CallAsync("SUNSUBSCRIBE"));
        Assert.Equal("PONG", await resp2.CallAsync("PING"));
        Assert.Equal("RESET", await resp3.CallAsync("RESET"));
        await Eventually.Equals("leaving", "a 0 b 0", () => client.CallAsync("PUBSUB SHARDNUMSUB a b"), Deadline);

        async Task DeliversAsync(string channel, int node)
        {
            await Eventually.Equals($"subscribers on node {node}", $"{channel}\n2",
                () => cluster.CallAsync(node, "PUBSUB", "SHARDNUMSUB", channel), Deadline);
            await Eventually.Equals("subscribers in all", $"{channel} 2",
                () => client.CallAsync($"PUBSUB SHARDNUMSUB {channel}"), Deadline);
            Assert.Equal("2", await client.CallAsync($"SPUBLISH {channel} via-{node}"));
            Assert.Equal($"smessage {channel} via-{node}", await resp2.NextAsync());
            Assert.Equal($">smessage {channel} via-{node}", await resp3.NextAsync());
        }
    }

    private static async Task RunsScriptsAsync(LocalCluster cluster, Listener client, int gateway)
    {
        var sha = await client.CallAsync(["SCRIPT", "LOAD", "return redis.call('incr', KEYS[1])"]);
        var onOne = await cluster.CallAsync(1, "SCRIPT", "LOAD", "return 1");
        Assert.Equal("1 0", await client.CallAsync($"SCRIPT EXISTS {sha} {onOne}"));
        await Eventually.Equals("a write", "1", () => client.CallAsync($"EVALSHA {sha} 1 {{a}}n"), Deadline);
        await Eventually.Equals("a write", "1", () => client.CallAsync($"EVALSHA {sha} 1 {{b}}n"), Deadline);
        Assert.StartsWith("CROSSSLOT", await client.CallAsync($"EVALSHA {sha} 2 a b"));
        Assert.Equal("OK", await client.CallAsync("MULTI"));
        Assert.Equal("QUEUED", await client.CallAsync(["EVAL_RO", "return ARGV[1]", "0", "keyless"]));
        Assert.Equal("QUEUED", await client.CallAsync($"EVALSHA {sha} 1 {{a}}n"));
        Assert.Equal("keyless 2", await client.CallAsync("EXEC"));
        Assert.Equal("OK", await client.CallAsync("SCRIPT FLUSH"));
        Assert.StartsWith("NOSCRIPT", await client.CallAsync($"EVALSHA {sha} 1 a"));
        Assert.StartsWith("NOTBUSY", await client.CallAsync("SCRIPT KILL"));

        Assert.Equal("OK", await cluster.CallAsync(2, "CONFIG", "SET", "busy-reply-threshold", "10"));
        await using var stuck = await Listener.ConnectAsync(gateway);
        var running = stuck.CallAsync(["EVAL", "while true do end", "1", "a"]);
        await Eventually.Equals("SCRIPT KILL", "OK", () => client.CallAsync("SCRIPT KILL"), Deadline);

        // The gateway gives a script up after five seconds, which a busy machine may need.
        Assert.Matches("^(ERR Script killed|CONNECTIONLOST)", await running);
        await Eventually.Equals("a read", "2", () => client.CallAsync("GET {a}n"), Deadline);
    }

    private static async Task ForgetsABlockedClientAsync(LocalCluster cluster, Listener client, int port)
    {
        using (var gone = new TcpClient("127.0.0.1", port))
        {
            var set = $"*3\r\n$3\r\nSET\r\n$4\r\n{{b}}x\r\n$20000000\r\n{new string('v', 20_000_000)}\r\n";
            var bytes = Encoding.ASCII.GetBytes("BLPOP {b}q 0\r\n" + set);
            await gone.GetStream().WriteAsync(bytes).AsTask().WaitAsync(Deadline);
            await BlockedAsync("1");
        }

        await BlockedAsync("0");
        Assert.Equal("0", await client.CallAsync("EXISTS {b}x"));

        Task BlockedAsync(string count) => Eventually.Equals(
            "blocked_clients", count, () => cluster.FieldAsync(1, "blocked_clients", "INFO", "clients"), Deadline);
    }

    private static async Task CountsSubscribersOfAllNodesAsync(LocalCluster cluster, Listener client, int gateway)
    {
        await using var proxied = await Listener.ConnectAsync(gateway);
        await using var onReplica = await Listener.ConnectAsync(cluster.Resp(3));
        Assert.Equal("subscribe news 1", await proxied.CallAsync("SUBSCRIBE news"));
        Assert.Equal("ssubscribe a 1", await proxied.CallAsync("SSUBSCRIBE a"));
        Assert.Equal("psubscribe x* 2", await proxied.CallAsync("PSUBSCRIBE x*"));
        Assert.Equal("subscribe news 1, subscribe sport 2", await onReplica.CallAsync("SUBSCRIBE news sport", 2));
        Assert.Equal("psubscribe y* 3", await onReplica.CallAsync("PSUBSCRIBE y*"));

        await Eventually.Equals(
            "NUMSUB", "news 2 none 0 sport 1", () => client.CallAsync("PUBSUB NUMSUB news none sport"), Deadline);
        Assert.Equal("news", await client.CallAsync("PUBSUB CHANNELS n*"));
        Assert.Equal("2", await client.CallAsync("PUBSUB NUMPAT"));
        Assert.StartsWith("ERR unknown subcommand or wrong number", await client.CallAsync("PUBSUB CHANNELS a b"));
    }
}
