using System.Text;
using Trefoil.Cluster.Differential;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Managed;

/// <summary>An acknowledged script survives, and no part of one that never ends does.</summary>
public sealed class ScriptTests
{
    private const string Write =
        "redis.call('mset', 'a', ARGV[1], 'b', ARGV[1]) redis.call('select', 1) redis.call('set', 'c', ARGV[1]) ";

    private const string Read =
        "local ab = redis.call('mget', 'a', 'b') redis.call('select', 1) return ab[1] .. ab[2] .. redis.call('get', 'c')";

    [Fact]
    public async Task A_reply_waits_for_the_replicas_and_a_kill_keeps_only_whole_scripts()
    {
        await using var cluster = await StandaloneCluster.StartAsync("--busy-reply-threshold", "10", "--replication-mode", "synchronous");
        var (primary, paused) = (await cluster.PrimaryAsync(), await cluster.ReplicaAsync());
        await paused.SignalAsync("-STOP");

        // Not before the paused node has left the replica set. A failover on a loaded machine only repeats the script.
        var running = cluster.Nodes.All.Where(node => node != paused).ToList();
        await Eventually.Equals("a script", "1", () => TryAsync(primary.Port, Write + "return 1", "1"), SeededNodes.Deadline);
        Assert.Contains(await Task.WhenAll(running.Select(node => node.TopologyAsync())),
            topology => topology.ShardOf(topology.OwnerOf(0)!.Id)!.ReplicaSet.Count == 2);
        await paused.SignalAsync("-CONT");
        await cluster.Nodes.ShardsAsync(1);

        primary = await cluster.PrimaryAsync();
        var survivor = cluster.Nodes.All.First(node => node != primary);
        using var endless = await RunForEverAsync(primary.Port);
        primary.Dispose();
        await Eventually.Equals("failover", "111", () => TryAsync(survivor.Port, Read), SeededNodes.Deadline);
    }

    [Fact]
    public async Task SIGTERM_ends_a_node_whose_script_never_does()
    {
        using var nodes = new SeededNodes("start", 1, seeds: 0,
            "--assertions", "false", "--timeseries", "false", "--busy-reply-threshold", "10", "--io-threads", "2");
        var node = nodes[0];
        await SeededNodes.StartAsync(node);
        await Eventually.Equals("a script", "1", () => TryAsync(node.Port, Write + "return 1", "1"), SeededNodes.Deadline);
        using var endless = await RunForEverAsync(node.Port);
        Assert.StartsWith("UNKILLABLE", await RespCall.RunAsync(node.Port, "SCRIPT", "KILL"), StringComparison.Ordinal);
        await node.StopAsync();
        Assert.Empty(endless.ReadArrived());

        await SeededNodes.StartAsync(node);
        await Eventually.Equals("restart", "111", () => TryAsync(node.Port, Read), SeededNodes.Deadline);
    }

    private static async Task<RawConnection> RunForEverAsync(int port)
    {
        var client = new RawConnection(port);
        Assert.Equal("+PONG\r\n", Encoding.ASCII.GetString(client.Call("PING")));
        client.Send([Words.Bytes(["EVAL", Write + "while true do end", "0", "2"])]);
        await Eventually.See("an endless script", "BUSY", () => RespCall.RunAsync(port, "PING"),
            reply => reply.StartsWith("BUSY", StringComparison.Ordinal), SeededNodes.Deadline);
        return client;
    }

    private static async Task<string> TryAsync(int port, string script, string argument = "")
    {
        try
        {
            return await RespCall.RunAsync(port, "EVAL", script, "0", argument);
        }
        catch (IOException closed)
        {
            return closed.Message;
        }
    }
}
