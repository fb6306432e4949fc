using StackExchange.Redis;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;

namespace Trefoil.Cluster.Failover.Clients;

/// <summary>Unmodified client libraries at their default settings, on one node and through Sentinel.</summary>
internal static class StockClients
{
    /// <summary>Gives each node a Sentinel port, and returns these.</summary>
    public static int[] OpenSentinels(IEnumerable<SeededNode> nodes) =>
    [
        .. nodes.Select(node =>
        {
            var port = Ports.Take(2);
            node.Flags = [.. node.Flags, "--sentinel-port", $"{port}", "--sentinel-data-port", $"{port + 1}"];
            return port;
        }),
    ];

    /// <summary>The full set adds Sidekiq, and StackExchange.Redis with the manual's settings and all nodes.</summary>
    public static async Task<List<Pulse>> StartAsync(int port, int[] nodes, int[] sentinels, bool isFull)
    {
        var (scripts, npm) = (Path.Combine(AppContext.BaseDirectory, "Scripts"), await Tool.NpmScripts.Value);
        var clients = new List<Pulse>();
        foreach (var (mode, ports) in new[] { ("direct", [port]), ("sentinel", sentinels) })
        {
            string[] arguments = [mode, .. ports.Select(each => $"{each}")];
            clients.Add(await DotNetAsync(mode, ports, isTuned: false));
            clients.Add(
                Pulse.Of($"redis-py, {mode}", "/usr/bin/python3", [$"{scripts}/redis_py_pulse.py", .. arguments]));
            clients.Add(Pulse.Of($"ioredis, {mode}", "node", [$"{npm}/ioredis_pulse.js", .. arguments]));
            if (isFull)
            {
                clients.Add(await DotNetAsync(mode, mode == "direct" ? nodes : ports, isTuned: true));
                clients.Add(Pulse.Of($"Sidekiq, {mode}", "ruby", [$"{scripts}/sidekiq_pulse.rb", .. arguments]));
            }
        }

        return clients;
    }

    /// <summary>The three libraries in cluster mode. Each counts in a hundred keys, and checks every count.</summary>
    public static async Task<List<Pulse>> InClusterModeAsync(int port)
    {
        var (scripts, npm) = (Path.Combine(AppContext.BaseDirectory, "Scripts"), await Tool.NpmScripts.Value);
        var (redis, turns) = (await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{port}"), 0);
        return
        [
            Pulse.Of("StackExchange.Redis", CountAsync, pauseMs: 10, redis.DisposeAsync),
            Pulse.Of("redis-py", "/usr/bin/python3", [$"{scripts}/redis_py_pulse.py", "cluster", $"{port}"]),
            Pulse.Of("ioredis", "node", [$"{npm}/ioredis_pulse.js", "cluster", $"{port}"]),
        ];

        async Task<string?> CountAsync()
        {
            try
            {
                var turn = turns++;
                var count = await redis.GetDatabase().StringIncrementAsync($"dotnet:{turn % 100}");
                return count == (turn / 100) + 1 ? null : $"write {turn} counted {count}";
            }
            catch (Exception error) when (error is RedisException or TimeoutException)
            {
                return error.Message;
            }
        }
    }

    public static async Task<Pulse> DotNetAsync(string mode, int[] ports, bool isTuned)
    {
        var options = ConfigurationOptions.Parse(string.Join(',', ports.Select(port => $"127.0.0.1:{port}")));
        options.ServiceName = mode == "direct" ? null : "mymaster";
        if (isTuned)
        {
            (options.ConnectTimeout, options.AbortOnConnectFail) = (500, false);
            (options.BacklogPolicy, options.ReconnectRetryPolicy) = (BacklogPolicy.FailFast, new LinearRetry(100));
            options.HeartbeatInterval = TimeSpan.FromMilliseconds(100);
        }

        var redis = await ConnectionMultiplexer.ConnectAsync(options);
        var name = $"StackExchange.Redis, {mode}{(isTuned ? ", tuned" : "")}";
        return Pulse.Of(name, WriteAsync, pauseMs: 10, redis.DisposeAsync);

        async Task<string?> WriteAsync()
        {
            try
            {
                // A command in the backlog of a server that Sentinel no longer names may never complete.
                await redis.GetDatabase().StringIncrementAsync("dotnet").WaitAsync(TimeSpan.FromSeconds(6));
                return null;
            }
            catch (Exception error) when (error is RedisException or TimeoutException)
            {
                return error.Message;
            }
        }
    }
}
