using System.Text;
using Trefoil.Cluster.Differential;
using Trefoil.Cluster.Failover.Clusters;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Cluster.Migration;
using Xunit;

namespace Trefoil.Cluster.Scenarios;

/// <summary>Functions in real processes: runaway ones, restarts, migration and failover.</summary>
public sealed class FunctionProcessTests
{
    private const string Library = """
        #!lua name=jobs
        redis.register_function('add', function(keys) return redis.call('INCR', keys[1]) end)
        redis.register_function('spin', function(keys) while true do redis.call('GET', keys[1]) end end)
        redis.register_function('stuck', function(keys) redis.call('INCR', keys[1]) while true do end end)
        """;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData("1")]
    [InlineData("4")]
    public async Task A_runaway_function_is_killed_or_ends_with_the_process_and_leaves_no_write(string threads)
    {
        using var nodes = new SeededNodes("start", 1, seeds: 0,
            "--assertions", "false", "--timeseries", "false", "--io-threads", threads, "--busy-reply-threshold", "10");
        var node = nodes[0];
        await StartAsync(node);
        using var caller = new RawConnection(node.Port);
        Assert.Equal("$4\r\njobs", Say(caller, "FUNCTION", "LOAD", Library));
        Assert.Equal(":1", Say(caller, "FCALL", "add", "1", "k"));

        await RunAwayAsync(node, caller, "spin");
        using var other = new RawConnection(node.Port);
        Assert.StartsWith("-BUSY", Say(other, "SET", "k", "7"), StringComparison.Ordinal);
        Assert.Contains("spin", Say(other, "FUNCTION", "STATS"), StringComparison.Ordinal);
        Assert.Contains("only call FUNCTION KILL", Say(other, "SCRIPT", "KILL"), StringComparison.Ordinal);
        Assert.Equal("+OK", Say(other, "FUNCTION", "KILL"));
        Assert.StartsWith("-ERR Script killed by user", Encoding.Latin1.GetString(caller.ReadReply()), StringComparison.Ordinal);
        Assert.Equal(":2", Say(other, "FCALL", "add", "1", "k"));

        await RunAwayAsync(node, caller, "stuck");
        Assert.StartsWith("-UNKILLABLE", Say(other, "FUNCTION", "KILL"), StringComparison.Ordinal);
        other.Send([Words("SHUTDOWN", "NOSAVE")]);
        await Eventually.See("SHUTDOWN NOSAVE", "the end", () => Task.FromResult(node.HasExited), ended => ended, Deadline);

        node.Dispose();
        await StartAsync(node);
        Assert.Equal("3", await RespCall.RunAsync(node.Port, "FCALL", "add", "1", "k"));
    }

    [Fact]
    public async Task A_library_goes_with_migrating_slots_and_survives_the_targets_failover()
    {
        await using var cluster = await TrefoilCluster.UpAsync("quorum", nodes: 4);
        await cluster.SettledAsync();
        var (source, target) = (cluster.OwnersAt(1)(0), cluster.OwnersAt(1)(16383));
        string[] add = ["FCALL", "add", "1", "{06S}in slot 0"];
        Assert.Equal("jobs", cluster.Say(source, "FUNCTION", "LOAD", Library));
        Assert.Equal("1", cluster.Say(source, add));
        Assert.Equal("ERR Function not found", cluster.Say(target, "FCALL", "add", "0"));

        Assert.Equal("OK", cluster.Move(source, target, 0, 0));
        Assert.Equal("success", (await cluster.EndedAsync(target, Deadline))["state"]);
        Assert.Equal("2", cluster.Say(target, add));

        var successor = cluster.ReplicaOf(target);
        Assert.Equal("OK", cluster.Say(successor, "CLUSTER", "FAILOVER"));
        await Eventually.Equals("failover", "3", () => Task.FromResult(cluster.Say(successor, add)), Deadline);
    }

    private static async Task StartAsync(SeededNode node)
    {
        await SeededNodes.StartAsync(node);
        await Eventually.Equals("start", "OK", () => RespCall.RunAsync(node.Port, "SET", "up", "1"), Deadline);
    }

    /// <summary>The log is watched, since a command sent before the threshold may wait for the function's end.</summary>
    private static Task<int> RunAwayAsync(SeededNode node, RawConnection caller, string function)
    {
        var before = Warnings();
        caller.Send([Words("FCALL", function, "1", "k")]);
        return Eventually.See(function, "a warning", () => Task.FromResult(Warnings()), count => count > before, Deadline);

        int Warnings() => node.Log.Split("clients get BUSY").Length;
    }

    private static byte[][] Words(params string[] words) => [.. words.Select(Encoding.Latin1.GetBytes)];

    private static string Say(RawConnection client, params string[] command) =>
        Encoding.Latin1.GetString(client.Call(command)).TrimEnd();
}
