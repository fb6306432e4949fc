using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Node.TimeSeries;

/// <summary>Deals with a store that has missed deletions which its cluster has forgotten. Any thread.</summary>
internal sealed class OutdatedStore(NodeContext node, TimeSeriesStore store)
{
    public const string Withheld = "this node's points may be outdated";

    private const string CallerRefused = "the caller has missed deletions that this node has forgotten";
    private const string Problem = "this node's points are outdated: it has missed deletions that the cluster has forgotten";

    private readonly TaskCompletionSource _found = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly HybridTime _opened = new(node.Time.GetUtcNow().ToUnixTimeMilliseconds(), 0, NodeId.None);

    /// <summary>Completes when a call in a static cluster has shown that the store is outdated.</summary>
    public Task Found => _found.Task;

    /// <summary>Stands for the position until the store has one. Null if the store is new to the cluster.</summary>
    public SchemaPosition? AssumedWithRaft =>
        PredatesPositions && node.Cluster.Topology is var topology && FeatureLevel.Of(topology) >= FeatureLevel.Oldest
            ? new(topology.ClusterId, 0, 0, 0)
            : null;

    /// <summary>The same in a static cluster.</summary>
    public SchemaPosition AssumedWithFile =>
        new(Cluster: default, 0, 0, 0) { Joined = PredatesPositions ? 0 : _opened.Packed };

    /// <summary>Of a store in a static cluster.</summary>
    public DeletionProgress Progress =>
        (store.Position is { Cluster.IsNone: true } stored ? stored : AssumedWithFile).Progress;

    /// <summary>What users are told.</summary>
    public string Advice => HadSecondCopies
        ? $"{Problem}. They are set aside and refilled once enough owners of every shard are up"
        : $"{Problem}. It may have the only copy of other points. To refill it from the other nodes, stop it "
            + $"and move 'wal/hints-ts', {ModelStore.Points.Directories} aside";

    /// <summary>A store that was in a cluster below feature level 5 has confirmed no deletion.</summary>
    private bool PredatesPositions => store is { WasInCluster: true, Position: null };

    /// <summary>A store without a position may come from another cluster.</summary>
    private bool HadSecondCopies =>
        store.Position is not null && node.Cluster.Topology.HadSecondCopies(RangeKind.TimeSeries);

    /// <summary>Judges a call from a peer in a static cluster. Null if it is served.</summary>
    public string? Refusal(DeletionProgress? caller)
    {
        if (caller is { } peer && Progress.IsOutdatedBeside(peer))
        {
            _found.TrySetResult();
        }

        return Found.IsCompleted ? Withheld
            : caller?.IsOutdatedBeside(Progress) == true ? CallerRefused
            : null;
    }

    /// <summary>Takes the reason why a peer has refused a call of this node.</summary>
    public void NoticeRefusal(string reason)
    {
        if (reason.Contains(CallerRefused, StringComparison.Ordinal))
        {
            _found.TrySetResult();
        }
    }

    /// <summary>Has the store replaced as soon as other copies of all its points are up.</summary>
    public void Replace()
    {
        if (HadSecondCopies)
        {
            node.Status.Damage.Report(ModelStore.Points, ModelStore.OutdatedMark);
        }
    }
}
