using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Trefoil.Cluster.Differential;
using Trefoil.Cluster.Failover.Load;
using Trefoil.Cluster.Harness;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Cluster.Failover.Clusters;

/// <summary>redis-servers, made a cluster by redis-cli: six, three of them replicas, if nothing else is asked for.</summary>
internal sealed class RedisCluster : IFailoverCluster
{
    /// <summary>Below the default of 15 s, as those who care about fail-over set it.</summary>
    public const int NodeTimeoutMs = 2000;

    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-judge-").FullName;
    private readonly Process?[] _processes;
    private readonly int[] _ports;
    private readonly string _program;
    private readonly int _replicas;

    private RedisCluster(int count, int replicas, string program)
    {
        _program = program;
        _replicas = replicas;
        _processes = new Process?[count];
        _ports = [.. Enumerable.Range(0, 2 * count).Select(_ => Ports.Take())];
    }

    public string Name => string.Create(CultureInfo.InvariantCulture, $"Redis 7.0.15, cluster-node-timeout {NodeTimeoutMs}");

    private int Count => _processes.Length;

    public IReadOnlyList<HostPort> Addresses => [.. _ports.Take(Count).Select(p => new HostPort("127.0.0.1", p))];

    /// <summary>Skips the test where redis-server is not installed.</summary>
    public static async Task<RedisCluster> UpAsync(int nodes = 6, int replicas = 1, string program = "redis-server")
    {
        if (!File.Exists("/usr/bin/redis-server"))
        {
            Assert.Skip("redis-server is not installed: there is nothing to judge the harness by");
        }

        var cluster = new RedisCluster(nodes, replicas, program);
        try
        {
            await Task.WhenAll(Enumerable.Range(1, nodes).Select(cluster.StartAsync));
            (await Tool.RunLongAsync(
                "redis-cli", ["--cluster", "create", .. cluster.Addresses.Select(a => a.ToString()), "--cluster-replicas", $"{replicas}", "--cluster-yes"])).Ok();
            await cluster.SettledAsync();
            for (var node = 1; node <= nodes; node++)
            {
                var asked = node;
                await Eventually.See(
                    "redis-server serves", "cluster_state:ok", () => Task.FromResult(cluster.Say(asked, "CLUSTER", "INFO")),
                    info => info.Contains("cluster_state:ok", StringComparison.Ordinal), TimeSpan.FromSeconds(30));
            }

            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public Func<Socket> MakeSocket => FailoverLoad.Tcp;

    /// <summary>Waits until each replica of a Redis Cluster is in sync, and each primary has so many (null: any).</summary>
    public static async Task ReplicasSyncedAsync(IFailoverCluster cluster, int? perPrimary)
    {
        await Eventually.See(
            "all replicas follow", "every node in sync",
            () => Task.FromResult(string.Join('|', cluster.Addresses.Select((_, i) => cluster.Say(i + 1, "INFO", "replication")))),
            seen => seen.Split('|').All(IsInSync), TestCluster.DefaultDeadline);

        bool IsInSync(string info) => info.Contains("role:master", StringComparison.Ordinal)
            ? perPrimary is null || info.Split("state=online").Length - 1 == perPrimary
            : info.Contains("master_link_status:up", StringComparison.Ordinal);
    }

    public Task SettledAsync() => ReplicasSyncedAsync(this, _replicas);

    public int Pid(int node) => _processes[node - 1]!.Id;

    public async Task StartAsync(int node)
    {
        _processes[node - 1]?.Dispose();
        var directory = Directory.CreateDirectory(Path.Combine(_directory, $"node-{node}")).FullName;
        var process = Tool.Start(
            _program, "--port", $"{_ports[node - 1]}", "--cluster-port", $"{_ports[Count + node - 1]}", "--bind",
            "127.0.0.1", "--dir", directory,
            "--save", "", "--appendonly", "yes", "--cluster-enabled", "yes", "--cluster-node-timeout", $"{NodeTimeoutMs}", "--logfile", "log");
        _processes[node - 1] = process;
        await Eventually.See(
            "start redis-server", "PONG", () => Task.FromResult(this.Say(node, "PING")), seen => seen == "PONG", TimeSpan.FromSeconds(20));
    }

    /// <summary>
    /// Waits until every node names the replicas in CLUSTER SLOTS: redis-server leaves out those whose offset is 0, or not told yet. So each primary gets something to copy.
    /// </summary>
    public async Task ReplicasListedAsync()
    {
        foreach (var key in new[] { "{a}", "{b}", "{c}" })
        {
            (await Tool.RedisCliAsync(_ports[0], "-c", "SET", key, "1")).Ok();
            (await Tool.RedisCliAsync(_ports[0], "-c", "DEL", key)).Ok();
        }

        for (var node = 1; node <= Count; node++)
        {
            var asked = node;
            await Eventually.See(
                "redis-server lists its replicas", $"{Count} nodes", () => Task.FromResult(Listed(asked)), listed => listed == Count, TimeSpan.FromSeconds(30));
        }

        int Listed(int node)
        {
            using var connection = new RawConnection(_ports[node - 1]);
            var reply = Encoding.Latin1.GetString(connection.Call("CLUSTER", "SLOTS"));
            return _ports.Take(Count).Count(port => reply.Contains($":{port}\r\n", StringComparison.Ordinal));
        }
    }

    public ValueTask DisposeAsync()
    {
        foreach (var process in _processes.OfType<Process>())
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }

        Directory.Delete(_directory, recursive: true);
        return ValueTask.CompletedTask;
    }
}
