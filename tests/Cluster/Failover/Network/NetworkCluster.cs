using System.Globalization;
using System.Net.Sockets;
using Trefoil.Cli.Local;
using Trefoil.Cluster.Failover.Clusters;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Machines;
using Trefoil.Primitives;
using Trefoil.Sharding.Planning;
using Xunit;

namespace Trefoil.Cluster.Failover.Network;

/// <summary>A cluster with one node on each host of a <see cref="NetworkLab"/>: node i is host i.</summary>
internal sealed class NetworkCluster : TestCluster, IFailoverCluster
{
    private const int Port = 6379;

    private readonly ChildProcess?[] _processes;
    private readonly ShardPlan _plan;
    private readonly List<LoopDisk> _disks = [];

    private readonly bool _isRedis;

    private NetworkCluster(NetworkLab lab, ShardPlan plan, string name, bool isRedis) : base(plan.Nodes) =>
        (Lab, _plan, Name, _isRedis, _processes) = (lab, plan, name, isRedis, new ChildProcess?[plan.Nodes]);

    public NetworkLab Lab { get; }

    /// <summary>The name of a cluster that runs <c>trefoil start</c> with all three data models.</summary>
    private static string Managed => "Trefoil, managed";

    public string Name { get; }

    /// <summary>The nodes whose last process has ended.</summary>
    public IEnumerable<int> EndedNodes => Enumerable.Range(1, _plan.Nodes).Where(node => _processes[node - 1]!.HasExited);

    /// <summary>Further flags of a managed cluster's nodes.</summary>
    private string[] Flags { get; set; } = [];

    private Func<int, string[]> Variables { get; set; } = _ => [];

    public IReadOnlyList<HostPort> Addresses => [.. Enumerable.Range(1, _plan.Nodes).Select(i => new HostPort(NetworkLab.AddressOf(i), Port))];

    public Func<Socket> MakeSocket => () => Lab.Tcp(0);

    protected override IEnumerable<NodeProbe> Probes => Addresses.Where((_, index) => !_processes[index]!.HasExited)
        .Select(address => new NodeProbe(address) { MakeSocket = MakeSocket });

    /// <summary>Makes the cluster; <paramref name="mode"/> null: as shipped.</summary>
    public static Task<NetworkCluster> UpAsync(string? mode, int nodes = 6, int replicas = 1) =>
        UpAsync(new ShardPlan(nodes, replicas), $"Trefoil, {mode ?? "as shipped"}", isRedis: false, cluster => cluster.FormAsync(mode));

    public static Task<NetworkCluster> ManagedUpAsync() =>
        UpAsync(new ShardPlan(3, 2), Managed, isRedis: false, _ => Task.CompletedTask);

    /// <summary>A managed cluster in which each node has a <see cref="LoopDisk"/>.</summary>
    public static Task<NetworkCluster> OnDisksUpAsync(int nodes, string[] flags) =>
        UpAsync(new ShardPlan(nodes, nodes - 1), Managed, isRedis: false, _ => Task.CompletedTask, async cluster =>
        {
            cluster.Flags = flags;
            await LoopDisk.RemoveAbandonedAsync();
            foreach (var node in Enumerable.Range(1, nodes))
            {
                cluster._disks.Add(await LoopDisk.CreateAsync(Path.Combine(cluster.NodeDirectory(node), "data")));
            }
        });

    /// <summary>Three managed nodes, each with the environment variables that <paramref name="variables"/> gives it.</summary>
    public static Task<NetworkCluster> ManagedUpAsync(Func<int, string[]> variables, params string[] flags) =>
        UpAsync(new ShardPlan(3, 2), Managed, isRedis: false, _ => Task.CompletedTask, cluster =>
        {
            (cluster.Variables, cluster.Flags) = (variables, flags);
            return Task.CompletedTask;
        });

    /// <summary>Six redis-servers in their place.</summary>
    public static Task<NetworkCluster> RedisUpAsync() =>
        UpAsync(new ShardPlan(6, 1), $"Redis 7.0.15, cluster-node-timeout {RedisCluster.NodeTimeoutMs}", isRedis: true, async cluster =>
        {
            (await Tool.RunLongAsync(
                "ip", ["netns", "exec", cluster.Lab.NameOf(0), "redis-cli", "--cluster", "create", .. cluster.Addresses.Select(a => a.ToString()), "--cluster-replicas", "1", "--cluster-yes"])).Ok();
        });

    private static async Task<NetworkCluster> UpAsync(
        ShardPlan plan, string name, bool isRedis, Func<NetworkCluster, Task> form, Func<NetworkCluster, Task>? prepare = null)
    {
        var lab = await NetworkLab.CreateAsync(plan.Nodes + 1);
        var cluster = new NetworkCluster(lab, plan, name, isRedis);
        try
        {
            await (prepare?.Invoke(cluster) ?? Task.CompletedTask);
            await Task.WhenAll(Enumerable.Range(1, plan.Nodes).Select(cluster.StartAsync));
            await form(cluster);
            await cluster.SettledAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public int Pid(int node) => _processes[node - 1]!.Pid;

    public LoopDisk DiskOf(int node) => _disks[node - 1];

    public void Kill(int node)
    {
        Assert.False(_processes[node - 1]!.HasExited, $"node {node} ended by itself");
        _processes[node - 1]!.Kill();
    }

    /// <summary>The node that holds a slot's primary, in the first node's topology. The cluster need not be settled.</summary>
    public async Task<int> PrimaryOfAsync(int slot)
    {
        var (topology, _) = await Eventually.See(
            "the topology", $"an owner of slot {slot}", () => Settled.InspectAsync([.. Probes]),
            seen => seen.Topology.OwnerOf(slot) is not null, DefaultDeadline);
        return this.NodeAt(new HostPort(topology.OwnerOf(slot)!.Endpoints.Host, Port));
    }

    public Task SettledAsync() => _isRedis ? RedisCluster.ReplicasSyncedAsync(this, null) : base.SettledAsync();

    public async Task StartAsync(int node)
    {
        _processes[node - 1]?.Dispose();
        var directory = System.IO.Directory.CreateDirectory(NodeDirectory(node)).FullName;

        // sh and ip become the server one after the other, so the pid is the server's own.
        _processes[node - 1] = ChildProcess.Start(
            "/bin/sh", ["-c", "exec >>\"$0\" 2>&1; exec ip netns exec \"$@\"", Path.Combine(directory, "log"), Lab.NameOf(node), .. Server(node, directory)]);
        await Eventually.See(
            $"start node {node}", "PONG", () => Task.FromResult(this.Say(node, "PING")), seen => seen == "PONG", TimeSpan.FromSeconds(30));
    }

    public async ValueTask DisposeAsync()
    {
        _disks.ForEach(disk => disk.Thaw());
        Array.ForEach(_processes, process => process?.Dispose());
        await Task.WhenAll(_disks.Select(disk => disk.DisposeAsync().AsTask()));
        await Lab.DisposeAsync();
        Remove();
    }

    private string[] Server(int node, string directory) => _isRedis
        ?
        [
            "redis-server", "--port", $"{Port}", "--bind", NetworkLab.AddressOf(node), "--protected-mode", "no", "--dir", directory, "--save", "",
            "--cluster-enabled", "yes", "--cluster-node-timeout", $"{RedisCluster.NodeTimeoutMs}",
        ]
        : Name == Managed ?
        [
            "env", .. Variables(node), Tool.Trefoil, "start", "--data-dir", Path.Combine(directory, "data"), "--bind", "0.0.0.0", "--insecure",
            "--seeds", string.Join(',', Addresses), "--stop-with-stdin", .. Flags,
        ]
        :
        [
            Tool.Trefoil, "serve", "--data-dir", Path.Combine(directory, "data"), "--bind", NetworkLab.AddressOf(node), "--resp-port", $"{Port}", "--stop-with-stdin", "--assertions", "false", "--timeseries", "false",
            "--insecure",
        ];

    private async Task FormAsync(string? mode)
    {
        var shares = Shares.Even(_plan.Primaries);
        for (var node = 1; node <= _plan.Primaries; node++)
        {
            Ok(this.Say(node, "CLUSTER", "ADDSLOTSRANGE", Text(shares[node - 1].First), Text(shares[node - 1].Last)));
        }

        await Task.WhenAll(Enumerable.Range(2, _plan.Nodes - 1).Select(node => Task.Run(() => Ok(this.Say(node, "CLUSTER", "MEET", NetworkLab.AddressOf(1), Text(Port))))));
        foreach (var node in Enumerable.Range(1, _plan.Nodes))
        {
            await Eventually.See(
                $"node {node} knows all and is ok", "all known", () => Task.FromResult(this.Say(node, "CLUSTER", "INFO")),
                info => info.Contains($"cluster_known_nodes:{_plan.Nodes}\r", StringComparison.Ordinal) && info.Contains("cluster_state:ok", StringComparison.Ordinal), DefaultDeadline);
        }

        if (_plan.Replicas == 1) // Otherwise a shard would take no writes after a failover.
        {
            Ok(this.Say(1, "CONFIG", "SET", "key-min-copies", "1"));
        }

        if (mode is not (null or "quorum")) // Quorum must be the default.
        {
            Ok(this.Say(1, "CONFIG", "SET", "replication-mode", mode));
        }

        for (var node = _plan.Primaries + 1; node <= _plan.Nodes; node++)
        {
            Ok(this.Say(node, "CLUSTER", "REPLICATE", this.Say(_plan.PrimaryOf(node)!.Value, "CLUSTER", "MYID")));
        }
    }

    private static void Ok(string reply) => Assert.Equal("OK", reply);

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
