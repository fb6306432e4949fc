using Trefoil.Http;
using Trefoil.KeyValue.Server;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Storage.Files;

namespace Trefoil.Node.Context;

/// <summary>Metric sources, each set by its component at startup. Reads must not block.</summary>
internal sealed class Probes
{
    private static readonly (string Folder, string Name)[] Logs =
    [
        ("wal/kv/", "keys"), ("wal/assertions/", "assertions"), ("wal/ts/", "timeseries"), ("wal/raft/", "raft"),
        ("wal/hints", "hints"),
    ];

    /// <summary>The node's own key member.</summary>
    public KeyValueServer? Keys { get; set; }

    public IReadOnlyList<KeyValueServer> HostedKeys { get; set; } = [];

    /// <summary>All key members; none during recovery.</summary>
    public IReadOnlyList<KeyValueServer> AllKeys => Keys is { } own ? [own, .. HostedKeys] : [];

    public ModelProbe Assertions { get; } = new("assertions");

    public ModelProbe TimeSeries { get; } = new("timeseries");

    public IReadOnlyList<ModelProbe> Leaderless => [Assertions, TimeSeries];

    public IReadOnlyList<TimingSeries> Fsyncs { get; } = [.. Logs.Select(log => new TimingSeries(new(), log.Name))];

    /// <summary>Times the syncs of a disk's WAL segments.</summary>
    public void Watch(FileDisk disk) => disk.Synced = (path, took) =>
    {
        if (path.EndsWith(".wal", StringComparison.Ordinal)
            && Array.FindIndex(Logs, log => path.Contains(log.Folder, StringComparison.Ordinal)) is >= 0 and var index)
        {
            Fsyncs[index].Timings.Record(took);
        }
    };

    /// <summary>The replication lag of a peer in each data model that is on.</summary>
    public IEnumerable<(string Model, TimeSpan Lag)> LagsOf(NodeId peer) => Leaderless.Where(model => model.IsOn)
        .Select(model => (model.Name, model.LagOf(peer)))
        .Prepend(("keys", KeyLagOf(peer)));

    public TimeSpan KeyLagOf(NodeId peer) => (
        from server in AllKeys
        let topology = server.Cluster.Topology
        from member in HostedKeys.Count == 0 ? [peer] : topology.MembersOn(peer).Select(member => member.Id)
        select server.Replication.LagOf(member)).DefaultIfEmpty().Max();
}

/// <summary>The probes of assertions or of time series.</summary>
internal sealed class ModelProbe(string name)
{
    /// <summary>The value of the label <c>model</c>.</summary>
    public string Name => name;

    public bool IsOn { get; set; }

    public Timings Queries { get; } = new();

    public Timings Writes { get; } = new();

    /// <summary>Null until the model replicates. Nothing lags until then.</summary>
    public IReplicationProbe? Replication { get; set; }

    public TimeSpan LagOf(NodeId peer) => Replication?.LagOf(peer) ?? TimeSpan.Zero;

    public TimeSpan OwnLag() => Replication?.OwnLag ?? TimeSpan.Zero;

    public long HintBytes() => Replication?.HintBytes ?? 0;
}

/// <summary>How far the copies of a data model are behind.</summary>
internal interface IReplicationProbe
{
    /// <summary>For how long this node may have been missing acknowledged writes.</summary>
    TimeSpan OwnLag { get; }

    long HintBytes { get; }

    TimeSpan LagOf(NodeId peer);
}
