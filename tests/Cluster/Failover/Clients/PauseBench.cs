using System.Diagnostics;
using System.Globalization;
using Trefoil.Cluster.Failover.Clusters;
using Trefoil.Cluster.Failover.Network;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Failover.Clients;

/// <summary>
/// What <c>./build.sh bench failover</c> runs first: how long a client's writes pause for each kind of loss.
/// </summary>
[Interop]
public sealed class PauseBench
{
    [Fact(Explicit = true)]
    public async Task Standalone()
    {
        using var trefoil = new TrefoilContender(isSharded: false) { PrimaryLeads = true };
        await MeasureAsync(trefoil, Loss.Kill, FailoverBench.Rounds, ", also the Raft leader");
        trefoil.PrimaryLeads = false;
        await MeasureAsync(trefoil, Loss.Kill, FailoverBench.Rounds, ", not the Raft leader");
        trefoil.PrimaryLeads = null;
        await MeasureAllAsync(trefoil, FailoverBench.Rounds, Loss.Freeze, Loss.Stop, Loss.HandOver);
    }

    /// <summary>The nodes are in network namespaces, and all packets to and from the primary are dropped.</summary>
    [Fact(Explicit = true)]
    public async Task Standalone_cut_off()
    {
        await using var cluster = await NetworkCluster.ManagedUpAsync();
        var results = new List<(TimeSpan, int)>();
        while (results.Count < FailoverBench.Rounds)
        {
            var primary = await Eventually.See(
                "the cluster", "a primary with two replicas",
                () => Task.FromResult(Enumerable.Range(1, 3).FirstOrDefault(
                    node => cluster.Say(node, "INFO", "replication").Split("state=online").Length == 3)),
                found => found > 0, SeededNodes.Deadline);
            await using var writer = EagerWriter.Start(cluster, (primary % 3) + 1);
            var since = await InflictAsync([writer], () => cluster.Lab.IsolateAsync(primary));
            results.Add((writer.PauseSince(since), writer.ErrorsSince(since).Count));
            await cluster.Lab.HealAsync();
            await Eventually.Equals(
                "the old primary", "up",
                () => Task.FromResult(cluster.Field(primary, "replication", "master_link_status")), SeededNodes.Deadline);
        }

        Row("Trefoil", "Cut off", results);
    }

    [Fact(Explicit = true)]
    public async Task Sharded()
    {
        using var trefoil = new TrefoilContender(isSharded: true);
        await MeasureAllAsync(trefoil, FailoverBench.Rounds, Enum.GetValues<Loss>());
    }

    /// <summary>
    /// Sentinel at its defaults takes half a minute, and repeats no failover within six. It gets one round.
    /// </summary>
    [Fact(Explicit = true)]
    public async Task Peers()
    {
        using (var valkey = new ValkeyContender(downAfterMs: null))
        {
            await MeasureAsync(valkey, Loss.Kill, rounds: 1);
        }

        using (var valkey = new ValkeyContender(downAfterMs: 1000))
        {
            await MeasureAllAsync(valkey, FailoverBench.Rounds, Loss.Kill, Loss.Freeze);
        }

        using var etcd = new EtcdContender();
        await MeasureAllAsync(etcd, FailoverBench.Rounds, Enum.GetValues<Loss>());
    }

    /// <summary>New clients for each round, so that the direct ones are on a node that survives it.</summary>
    [Fact(Explicit = true)]
    public async Task Clients()
    {
        using var trefoil = new TrefoilContender(isSharded: false);
        var sentinels = StockClients.OpenSentinels(trefoil.Nodes.All);
        var results = new List<(string Name, TimeSpan Pause, int Errors)>();
        for (var round = 0; round < FailoverBench.Rounds; round++)
        {
            var primary = await trefoil.SettleAsync();
            int[] ports = [.. trefoil.Nodes.All.Select(node => node.Port)];
            var clients = await StockClients.StartAsync(ports[(primary + 1) % 3], ports, sentinels, isFull: true);
            try
            {
                var since = await InflictAsync(trefoil, primary, Loss.Kill, clients);
                results.AddRange(
                    clients.Select(client => (client.Name, client.PauseSince(since), client.ErrorsSince(since).Count)));
            }
            finally
            {
                await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask()));
            }
        }

        foreach (var client in results.GroupBy(result => result.Name))
        {
            Row(client.Key, "Kill", [.. client.Select(each => (each.Pause, each.Errors))]);
        }
    }

    /// <summary>Whether StackExchange.Redis is as slow with Valkey, when a sentinel dies with the primary.</summary>
    [Fact(Explicit = true)]
    public async Task Clients_of_Valkey()
    {
        using var valkey = new ValkeyContender(downAfterMs: 1000);
        var results = new List<(TimeSpan, int)>();
        while (results.Count < Math.Min(5, FailoverBench.Rounds))
        {
            var primary = await valkey.SettleAsync();
            await using var client = await StockClients.DotNetAsync("sentinel", valkey.Sentinels, isTuned: false);
            var since = await InflictAsync(valkey, primary, Loss.Kill, [client]);
            results.Add((client.PauseSince(since), client.ErrorsSince(since).Count));
        }

        Row($"StackExchange.Redis, {valkey.Name}", "Kill", results);
    }

    /// <summary>
    /// Counts the elections under stress, which should be none. The busy loops run 30 s for each round.
    /// </summary>
    [Fact(Explicit = true)]
    public async Task Steady()
    {
        using var trefoil = new TrefoilContender(isSharded: false);
        var primary = trefoil.Nodes[await trefoil.SettleAsync()];
        await CountAsync("pauses of 300 ms, each node in turn", async () =>
        {
            foreach (var node in Enumerable.Repeat(trefoil.Nodes.All, FailoverBench.Rounds).SelectMany(all => all))
            {
                await Tool.RunAsync(
                    "bash", "-c", $"kill -STOP {node.Pid}; sleep 0.3; kill -CONT {node.Pid}; sleep 0.1");
            }
        });
        await CountAsync($"{30 * FailoverBench.Rounds} s beside four busy loops", async () =>
        {
            for (var round = 0; round < FailoverBench.Rounds; round++)
            {
                await Task.WhenAll(Enumerable.Range(0, 4).Select(_ =>
                    Tool.RunAsync("setsid", "timeout", "30", "bash", "-c", "while :; do :; done")));
            }
        });
        await CountAsync($"{FailoverBench.Rounds} million keys", async () =>
        {
            for (var round = 0; round < FailoverBench.Rounds; round++)
            {
                (await Tool.RunLongAsync("redis-benchmark", "-p", $"{primary.Port}", "-t", "set", "-P", "64", "-q",
                    "-n", "1000000", "-r", "2000000000")).Ok();
            }
        });

        async Task CountAsync(string stress, Func<Task> run)
        {
            await using var writer = trefoil.Write(0);
            await writer.BeatsAsync();
            var (before, since) = (await EpochAsync(), Stopwatch.GetTimestamp());
            await run();
            await writer.BeatsAsync();
            FailoverBench.Row(
                stress, await EpochAsync() == before ? "no election" : "ELECTION",
                $"longest pause {FailoverBench.Ms(writer.PauseSince(since))} ms",
                $"{writer.ErrorsSince(since).Count} errors");
        }

        async Task<ulong> EpochAsync() => (await primary.TopologyAsync()).Shards.Max(shard => shard.Epoch);
    }

    private static async Task MeasureAllAsync(IContender store, int rounds, params Loss[] losses)
    {
        foreach (var loss in losses)
        {
            await MeasureAsync(store, loss, rounds);
        }
    }

    private static async Task MeasureAsync(IContender store, Loss loss, int rounds, string note = "")
    {
        var results = new List<(TimeSpan, int)>();
        while (results.Count < rounds)
        {
            var primary = await store.SettleAsync();
            await using var writer = store.Write(primary);
            var since = await InflictAsync(store, primary, loss, [writer]);
            results.Add((writer.PauseSince(since), writer.ErrorsSince(since).Count));
        }

        Row(store.Name, $"{loss}{note}", results);
    }

    private static async Task<long> InflictAsync(IContender store, int primary, Loss loss, List<Pulse> clients)
    {
        var since = await InflictAsync(clients, async () =>
        {
            await (loss == Loss.HandOver ? store.HandOverAsync(primary)
                : store.SignalAsync(primary, loss == Loss.Kill ? "-KILL" : loss == Loss.Stop ? "-TERM" : "-STOP"));
            await (loss is Loss.Kill or Loss.Stop ? store.ReapAsync(primary) : Task.CompletedTask);
        });
        await (loss == Loss.Freeze ? store.SignalAsync(primary, "-CONT") : Task.CompletedTask);
        return since;
    }

    /// <summary>Returns the time of the fault, once all clients write again.</summary>
    private static async Task<long> InflictAsync(List<Pulse> clients, Func<Task> fault)
    {
        await Task.WhenAll(clients.Select(client => client.BeatsAsync()));
        await CalmAsync();
        var since = Stopwatch.GetTimestamp();
        await fault();
        await Task.WhenAll(clients.Select(client => client.BeatsAsync()));
        return since;
    }

    /// <summary>
    /// Waits 1 to 5 s, until the machine is half idle. A restarted node compiles for a moment, which must not count
    /// against the next fault.
    /// </summary>
    internal static async Task CalmAsync()
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(500));
        var enough = Environment.ProcessorCount * timer.Period.TotalSeconds / 2;
        for (var (ticks, idle) = (0, 0.0); ticks < 2 || (ticks < 10 && idle < enough); ticks++)
        {
            var before = IdleSeconds();
            await timer.WaitForNextTickAsync();
            idle = IdleSeconds() - before;
        }

        static double IdleSeconds() =>
            double.Parse(File.ReadAllText("/proc/uptime").Split(' ')[1], CultureInfo.InvariantCulture);
    }

    private static void Row(string name, string fault, List<(TimeSpan Pause, int Errors)> results)
    {
        var pauses = results.Select(result => result.Pause).Order().ToList();
        FailoverBench.Row(
            name, fault, $"{FailoverBench.Ms(pauses[pauses.Count / 2])} / {FailoverBench.Ms(pauses[^1])} ms",
            $"errors in {results.Count(result => result.Errors > 0)} of {results.Count} rounds");
    }
}
