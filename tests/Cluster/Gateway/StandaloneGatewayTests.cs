using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Gateway;

/// <summary>A gateway in front of a standalone cluster passes each connection to the primary.</summary>
[Collection(FaultLane.Name)]
public sealed class StandaloneGatewayTests
{
    private const string Password = "pass-4711";

    [Fact]
    public async Task A_client_that_has_logged_in_talks_to_the_primary_until_the_cluster_is_sharded()
    {
        using var nodes = new SeededNodes(
            "start", 1, seeds: 0, ["--assertions", "false", "--timeseries", "false", "--requirepass", Password]);
        var starting = GatewayProcess.StartAsync([nodes[0].Port], "--password", Password);
        await StartAsync(nodes.All);
        using var gateway = await starting;
        await using var client = await Listener.ConnectAsync(gateway.Port);
        await using var other = await Listener.ConnectAsync(gateway.Port);

        Assert.StartsWith("NOAUTH", await client.CallAsync("SELECT 1"));
        Assert.StartsWith("WRONGPASS", await client.CallAsync("AUTH wrong"));
        Assert.Equal("OK", await client.CallAsync($"AUTH {Password}"));
        await Eventually.Equals("the primary", "master", async () => (await client.CallAsync("ROLE")).Split(' ')[0], Deadline);
        var hello = await other.CallAsync($"HELLO 3 AUTH default {Password} SETNAME other");
        Assert.Contains($"proto 3 id {await other.CallAsync("CLIENT ID")} mode standalone", hello);
        Assert.Contains("name=other ", await client.CallAsync("CLIENT LIST"));
        Assert.Equal(">ssubscribe a 1", await other.CallAsync("SSUBSCRIBE a"));
        Assert.Equal("1", await client.CallAsync("SPUBLISH a hi"));
        Assert.Equal(">smessage a hi", await other.NextAsync());
        var large = new string('v', 3_000_000);
        Assert.Equal(large, await client.CallAsync(["ECHO", large]));
        Assert.Equal("OK", await other.CallAsync("QUIT"));
        Assert.StartsWith("CONNECTIONLOST", await other.NextAsync());

        await UsesDatabasesAndAnyKeysAsync(client);
        (await Tool.RunAsync(
            "env", $"TREFOILCLI_AUTH={Password}", Tool.Trefoil, "cluster", "manage", "--sharded", "--node", nodes[0].Address)).Ok();

        Assert.StartsWith("CONNECTIONLOST", await client.NextAsync());
        await Eventually.See("the switch", "the gateway's own answers", async () =>
        {
            await using var next = await Listener.ConnectAsync(gateway.Port);
            await next.CallAsync($"AUTH {Password}");
            return await next.CallAsync("INFO");
        }, info => info.Contains("trefoil_role:gateway", StringComparison.Ordinal), Deadline);
        await using var routed = await Listener.ConnectAsync(gateway.Port);
        Assert.Equal("OK", await routed.CallAsync($"AUTH {Password}"));
        Assert.Equal("1 2", await routed.CallAsync("MGET a b"));
    }

    [Fact]
    [Interop]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task A_client_waits_for_a_primary_that_is_only_busy()
    {
        using var nodes = new SeededNodes(
            "start", 1, seeds: 0, "--requirepass", Password, "--enable-debug-command", "yes");
        await StartAsync(nodes.All);
        using var gateway = await GatewayProcess.StartAsync([nodes[0].Port], "--password", Password);
        await using var sleeper = await Listener.ConnectAsync(gateway.Port);
        await using var client = await Listener.ConnectAsync(gateway.Port);
        await Task.WhenAll(sleeper.CallAsync($"AUTH {Password}"), client.CallAsync($"AUTH {Password}"));
        Assert.Equal("1", await sleeper.CallAsync("INCR n"));

        var sleeping = sleeper.CallAsync("DEBUG SLEEP 20");
        await Eventually.Equals("a PING to the primary", "", async () =>
            (await Tool.RunAsync("timeout", "1", "redis-cli", "-p", $"{nodes[0].Port}", "PING")).Output, Deadline);

        Assert.Equal(("2", "OK"), (await client.CallAsync("INCR n"), await sleeping));
    }

    [Theory]
    [InlineData("-KILL")]
    [InlineData("-STOP")]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task Clients_of_a_failed_primary_go_on_at_the_next(string signal)
    {
        await using var cluster = await StandaloneCluster.StartAsync();
        using var gateway = await GatewayProcess.StartAsync(cluster.Nodes.All.Select(node => node.Port));
        await using var before = await Listener.ConnectAsync(gateway.Port);
        Assert.Equal("1", await before.CallAsync("INCR a"));

        await (await cluster.PrimaryAsync()).SignalAsync(signal);

        Assert.Equal("2", await before.CallAsync("INCR a"));
        await using var after = await Listener.ConnectAsync(gateway.Port);
        Assert.Equal("3", await after.CallAsync("INCR a"));
    }

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task Keyspace_notifications_reach_the_clients_of_every_node_and_stay_on_after_a_failover()
    {
        await using var cluster = await StandaloneCluster.StartAsync();
        using var gateway = await GatewayProcess.StartAsync(cluster.Nodes.All.Select(node => node.Port));
        var primary = await cluster.PrimaryAsync();
        int[] ports = [gateway.Port, .. cluster.Nodes.All.Select(node => node.Port)];
        await using (var admin = await Listener.ConnectAsync(gateway.Port))
        {
            Assert.Equal("OK", await admin.CallAsync("CONFIG SET notify-keyspace-events K$"));
            await HearsAsync(ports);
            await primary.SignalAsync("-KILL");
            Assert.Equal("OK", await admin.CallAsync("SET after failover"));
        }

        await HearsAsync([.. ports.Where(port => port != primary.Port)]);

        static async Task HearsAsync(int[] ports)
        {
            await using var writer = await Listener.ConnectAsync(ports[0]);
            Assert.Equal("OK", await writer.CallAsync("SET other v"));
            foreach (var port in ports)
            {
                await using var subscriber = await Listener.ConnectAsync(port);
                Assert.Equal("subscribe __keyspace@0__:k 1", await subscriber.CallAsync("SUBSCRIBE __keyspace@0__:k"));
                Assert.Equal("OK", await writer.CallAsync("SET k v"));
                Assert.Equal("message __keyspace@0__:k set", await subscriber.NextAsync());
            }
        }
    }

    /// <summary>Leaves "a" and "b" in database 0.</summary>
    private static async Task UsesDatabasesAndAnyKeysAsync(Listener client)
    {
        Assert.Equal("OK", await client.CallAsync("SELECT 1"));
        Assert.Equal("1", await client.CallAsync("MSETNX a 1 b 2"));
        Assert.Equal("OK", await client.CallAsync("MULTI"));
        Assert.Equal("QUEUED", await client.CallAsync("MOVE a 0"));
        Assert.Equal("QUEUED", await client.CallAsync(["EVAL", "return redis.call('move', 'b', 0)", "0"]));
        Assert.Equal("1 1", await client.CallAsync("EXEC"));
        Assert.Equal("nil nil", await client.CallAsync("MGET a b"));
    }
}
