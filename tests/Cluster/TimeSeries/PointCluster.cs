using System.Text;
using Trefoil.Cluster.Harness;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Sync;
using Xunit;

namespace Trefoil.Cluster.TimeSeries;

/// <summary>Processes that share one cluster file. Shard s is kept by nodes s, s + 1, ... as many as there are copies.</summary>
internal sealed class PointCluster : IDisposable
{
    private const int Shards = 12;
    private readonly RpcClient _calls = OutsideCalls.NewClient();
    private readonly List<HostPort> _rpcPorts = [];
    private readonly PeriodicTimer _looks = new(TimeSpan.FromMilliseconds(500));
    private readonly string _file = Path.Combine(Directory.CreateTempSubdirectory("trefoil-map-").FullName, "cluster.toml");

    private PointCluster(int nodes, int copies, string mode, string strategy)
    {
        var text = new StringBuilder($"""
            node_id = "node0"
            cluster_name = "points"
            replication_mode = "{mode}"
            replication_factor = {copies}
            shard_count = {Shards}
            sharding_strategy = {strategy}

            """);
        var members = new List<ServedNode>();
        for (var node = 0; node < nodes; node++)
        {
            var (points, keys) = (Ports.Take(), Ports.Take());
            _rpcPorts.Add(new HostPort("127.0.0.1", Ports.Take()));
            var shards = Enumerable.Range(0, Shards).ToLookup(shard => (node - shard + Shards) % nodes);
            text.Append($"""

                [[nodes]]
                id = "node{node}"
                address = "127.0.0.1:{points}"
                resp_port = {keys}
                rpc_port = {_rpcPorts[node].Port}
                shards = [{string.Join(", ", shards[0])}]
                replica_shards = [{string.Join(", ", Enumerable.Range(1, copies - 1).SelectMany(copy => shards[copy]).Order())}]

                """);
            members.Add(ServedNode.Member(_file, $"node{node}", keys, "--assertions", "false", "--timeseries", "true"));
            Clients.Add(new InfluxClient(points));
        }

        Nodes = members;
        File.WriteAllText(_file, text.ToString());
    }

    public IReadOnlyList<ServedNode> Nodes { get; }

    public List<InfluxClient> Clients { get; } = [];

    /// <summary>The cluster file.</summary>
    public string Text { get => File.ReadAllText(_file); set => File.WriteAllText(_file, value); }

    public HostPort RpcOf(int node) => _rpcPorts[node];

    /// <summary>All nodes run, and each knows the database <c>k</c>.</summary>
    public static async Task<PointCluster> StartAsync(int nodes, int copies, string mode, string strategy = "\"BySeries\"")
    {
        var cluster = new PointCluster(nodes, copies, mode, strategy);
        await Task.WhenAll(cluster.Nodes.Select(node => node.StartAsync()));
        await cluster.Clients[0].QueryAsync("CREATE DATABASE k");
        return cluster;
    }

    /// <summary>Changes the cluster file, for the nodes that start from now on.</summary>
    public void Edit(string from, string to)
    {
        var text = File.ReadAllText(_file);
        Assert.Contains(from, text, StringComparison.Ordinal);
        File.WriteAllText(_file, text.Replace(from, to, StringComparison.Ordinal));
    }

    /// <summary>What the points of each node come to that were accepted up to a time: one line if they are the same everywhere, as they are where all keep all, by series.</summary>
    /// <remarks>Each look reads the last minutes of all nodes, so there are no more than two in a second.</remarks>
    public async Task<string> DigestsAsync(long throughMs)
    {
        await _looks.WaitForNextTickAsync();
        var shards = new ShardClient(_calls, NodeId.None, new ShardPlacement(new ShardingStrategy.BySeries(), Shards));
        var question = new ShardRequest.GetDigests(DigestLevel.Shards, 0, 0, 0, 0, (ulong)throughMs << 16);
        var answers = await Task.WhenAll(_rpcPorts.Select(node => shards.AskAsync(node, question, CancellationToken.None)));
        return string.Join('\n', answers.Select(answer => answer is ShardAnswer.Digests digests ? string.Join(' ', digests.Parts) : $"{answer}").Distinct());
    }

    public void Dispose()
    {
        _looks.Dispose();
        _calls.Dispose();
        Clients.ForEach(client => client.Dispose());
        foreach (var node in Nodes)
        {
            node.Dispose();
        }

        Directory.Delete(Path.GetDirectoryName(_file)!, recursive: true);
    }
}
