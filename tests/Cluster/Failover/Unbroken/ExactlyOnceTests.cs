using System.Diagnostics;
using StackExchange.Redis;
using Trefoil.Cluster.Failover.Clients;
using Trefoil.Cluster.Gateway;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Failover.Unbroken;

/// <summary>Clients of the surviving nodes and of a gateway notice nothing of a failover but its pause.</summary>
[Interop]
[Collection(FaultLane.Name)]
public sealed class ExactlyOnceTests(ITestOutputHelper output)
{
    [Fact]
    [Trait(Soak.Trait, "yes")]
    public Task Fifty_busy_connections_get_no_error_and_nothing_is_lost_or_doubled() =>
        FailAsync(nodes: 3, rounds: Soak.Times(5, 48));

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public Task The_same_holds_on_five_nodes() => FailAsync(nodes: 5, rounds: 8);

    [Fact]
    public async Task Client_libraries_without_retries_see_no_failed_command()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3, "--assertions", "false", "--timeseries", "false");
        await SeededNodes.StartAsync(nodes.All);
        using var gateway = await GatewayProcess.StartAsync(nodes.All.Select(node => node.Port));
        var shard = (await nodes.ShardsAsync(1))[0];
        var (home, since) = (shard[1], Stopwatch.GetTimestamp());
        List<Pulse> clients = [.. await CountersAsync(home.Port), .. await CountersAsync(gateway.Port)];
        try
        {
            await BeatAsync();
            await shard[0].SignalAsync("-STOP");
            await BeatAsync();
            await shard[0].SignalAsync("-CONT");

            await nodes.ShardsAsync(1);
            await Eventually.Equals(
                "a hand-over", "OK", () => RespCall.LocalAsync(shard[0].Port, "CLUSTER", "FAILOVER"), SeededNodes.Deadline);
            await nodes.ShardsAsync(1);
            await BeatAsync();
            shard[0].Dispose();
            await BeatAsync();

            Assert.All(clients, client => Assert.Empty(client.ErrorsSince(since)));
        }
        finally
        {
            await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask()));
        }

        Task BeatAsync() => Task.WhenAll(clients.Select(client => client.BeatsAsync()));
    }

    private async Task FailAsync(int nodes, int rounds)
    {
        await using var faults = await PrimaryFaults.StartAsync(nodes);
        var (clients, kinds) = (faults.Clients, Enum.GetValues<PrimaryFault>());
        for (var round = 0; round < rounds; round++)
        {
            var clock = Stopwatch.StartNew();
            await faults.InflictAsync(kinds[round % kinds.Length]);
            output.WriteLine($"{kinds[round % kinds.Length]}: {clock.Elapsed.TotalSeconds:F1} s, {clients.Commands} commands");
            Assert.True(clients.Errors.IsEmpty, string.Join('\n', clients.Errors));
        }

        await clients.FinishAsync();
        Assert.Empty(clients.Errors.Concat(clients.Doubled).Concat(clients.Wrong));
        Assert.NotEmpty(clients.Popped);
    }

    /// <summary>Each counts all the time, also by a script, and reports a closed connection or a wrong count.</summary>
    private static async Task<Pulse[]> CountersAsync(int port)
    {
        var (scripts, npm) = (Path.Combine(AppContext.BaseDirectory, "Scripts"), await Tool.NpmScripts.Value);
        var redis = await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{port},asyncTimeout=60000", options =>
            options.BacklogPolicy = BacklogPolicy.FailFast);
        var (key, count, failure) = ($"dotnet:{port}", 0L, (string?)null);
        redis.ConnectionFailed += (_, lost) =>
            failure = lost.ConnectionType == ConnectionType.Interactive ? "connection closed" : failure;
        return
        [
            Pulse.Of($"StackExchange.Redis at {port}", CountAsync, pauseMs: 1, redis.DisposeAsync),
            Pulse.Of($"redis-py at {port}", "/usr/bin/python3", [$"{scripts}/redis_py_once.py", $"{port}"]),
            Pulse.Of($"ioredis at {port}", "node", [$"{npm}/ioredis_once.js", $"{port}"]),
        ];

        async Task<string?> CountAsync()
        {
            try
            {
                var database = redis.GetDatabase();
                var plain = database.StringIncrementAsync(key);
                var scripted = database.ScriptEvaluateAsync("return redis.call('INCR', KEYS[1])", [key]);
                var counts = (await plain, (long)await scripted);
                return counts == (++count, ++count) ? failure : $"counted {counts} instead of {count}";
            }
            catch (Exception error) when (error is RedisException or TimeoutException)
            {
                return error.Message;
            }
        }
    }
}
