using System.Globalization;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.KeyValue.Cluster;

/// <summary>A map that never changes: from a cluster file, or one node inside a program. Every change is refused.</summary>
internal sealed class StaticClusterSource(NodeId self, Topology topology) : IClusterSource
{
    /// <summary>The answer to everything that would change the map.</summary>
    public const string Refusal = "ERR This cluster has a static topology: change its cluster file and restart the nodes";

    private static readonly CommandResult Refused = new CommandResult.Refused(Refusal);

    private volatile Topology _topology = topology;
    private volatile ClusterFile? _file;
    private volatile string? _loss;

    /// <summary>The cluster file, with the shard states that are in force; null for a node inside a program.</summary>
    internal ClusterFile? File { get => _file; set => _file = value; }

    /// <summary>Why no key is served: this node has lost the only copy. Null if it has not.</summary>
    internal string? Loss
    {
        get => _loss;
        set
        {
            _loss = value;
            TopologyChanged?.Invoke();
        }
    }

    /// <inheritdoc/>
    public event Action? TopologyChanged;

    /// <inheritdoc/>
    public NodeId Self { get; } = self;

    /// <inheritdoc/>
    public Topology Topology => _topology;

    /// <inheritdoc/>
    public bool AcceptsWrites => _loss is null;

    /// <inheritdoc/>
    public string? RefusalReason => LossError;

    public string? LossError => _loss is { } loss ? $"CLUSTERDOWN {loss}" : null;

    public bool MarksDisks => false;

    public bool NeedsSyncedLog => Topology.SyncsKeys();

    public string ShardStatesText => $"{_file?.States}";

    public string ShardStatesRefusal => "set read_only_shards or offline_shards in the cluster file";

    /// <inheritdoc/>
    public ClusterStatistics Statistics => ClusterStatistics.None;

    /// <inheritdoc/>
    public IReadOnlyList<KeyValuePair<string, string>> Consensus => [];

    /// <summary>The newest level, unless the file pins one.</summary>
    public int LevelIn(Topology topology) =>
        topology.SettingOf(FeatureLevel.Key) is null ? FeatureLevel.Newest : FeatureLevel.Of(topology);

    public IReadOnlyList<Setting> TagsOf(NodeId id) =>
        _file?.Nodes.FirstOrDefault(node => node.Record.Id == id)?.Tags ?? [];

    /// <summary>Nobody watches a static map: everyone it names is taken to be there.</summary>
    public NodeHealth HealthOf(NodeId id) =>
        new(Topology.Find(id) is null ? NodeLiveness.Unknown : NodeLiveness.Alive);

    /// <inheritdoc/>
    public ValueTask<CommandResult> ProposeAsync(Func<RequestId, TopologyCommand> build, CancellationToken cancellation) => new(Refused);

    /// <inheritdoc/>
    public ValueTask<CommandResult> TakeSlotAsync(NodeId owner, int slot, NodeId to, CancellationToken cancellation) => new(Refused);

    /// <inheritdoc/>
    public ValueTask<bool> ShowsAsync(ulong version, CancellationToken cancellation) => new(version <= Topology.Version);

    /// <inheritdoc/>
    public ValueTask<CommandResult> MeetAsync(string host, int port, CancellationToken cancellation) => new(Refused);

    /// <inheritdoc/>
    public ValueTask<CommandResult> ForgetAsync(NodeId id, CancellationToken cancellation) => new(Refused);

    /// <inheritdoc/>
    public ValueTask<CommandResult> ResetAsync(bool hard, CancellationToken cancellation) => new(Refused);

    /// <inheritdoc/>
    public ValueTask<CommandResult> HandOverAsync(CancellationToken cancellation) => new(Refused);

    /// <summary>Changes this node's settings, and no other's.</summary>
    internal void ReplaceSettings(IReadOnlyList<Setting> settings)
    {
        _topology = _topology with { Settings = settings };
        TopologyChanged?.Invoke();
    }

    /// <summary>Nobody votes on a static map.</summary>
    public bool HasMajority => true;

    /// <inheritdoc/>
    public PeerDescription Describe() => new(
    [
        new("id", Self.ToString()),
        new("cluster-id", Topology.ClusterId.ToString()),
        new("cluster-name", Topology.ClusterName),
        new("members", Topology.Nodes.Count.ToString(CultureInfo.InvariantCulture)),
        new("api-port", (Topology.Find(Self)?.Endpoints.ApiPort ?? 0).ToString(CultureInfo.InvariantCulture)),
        new("line-port", (Topology.Find(Self)?.Endpoints.LineProtocolPort ?? 0).ToString(CultureInfo.InvariantCulture)),
        new(FeatureLevel.RespName, FeatureLevel.Text(FeatureLevel.Newest)),
    ]);
}
