using Trefoil.Node.Context;
using Trefoil.Node.TimeSeries;
using Trefoil.Primitives;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Ordering;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Node.Static;

/// <summary>Time series with the shards of a cluster file.</summary>
internal sealed class StaticTimeSeries(NodeContext node, WatchedClusterFile file) : TimeSeriesHosting(node)
{
    private readonly TaskCompletionSource _serving = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Null until the store is being opened, and if time series are off.</summary>
    public StaticPeers? Probe { get; private set; }

    public override DeletionProgress? Deletions => Outdated.Progress;

    public override ShardRouter Shards => file.Router;

    public override Task Serving => _serving.Task;

    public override string? Refusal(DeletionProgress? caller) => Node.Status.LostPoints ?? Outdated.Refusal(caller);

    protected override TimeSeriesOptions Prepare(TimeSeriesOptions options)
    {
        Probe = new(Shards, Node.Time);
        Stops.Push(Probe.DisposeAsync);
        return options with { Placement = Shards.Placement, KeepsPlacement = false };
    }

    protected override void Serve(Action share)
    {
        share();
        (Following, Ready) = (FollowAsync(), Serving);
    }

    protected override SchemaView NewSchemaView() =>
        new(Shards, Node.Cluster.Topology, IsStatic: true) { Assumed = Outdated.AssumedWithFile };

    protected override bool IsUp(NodeId peer) => Probe!.IsUp(peer);

    protected override string? Unwritable() => Readiness.Unwritable(Probe!.Router, IsUp);

    /// <summary>Serves, unless the peers find the store outdated.</summary>
    private async Task FollowAsync()
    {
        await Looked;
        if (!Outdated.Found.IsCompleted)
        {
            _serving.SetResult();
        }

        await Outdated.Found.WaitAsync(Stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (Outdated.Found.IsCompleted)
        {
            Close(Outdated.Advice);
            _serving.TrySetResult();
        }
    }
}
