using Trefoil.Node.Cluster;
using Trefoil.Node.Context;
using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Ordering;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Node.TimeSeries;

/// <summary>Time series in a cluster that agrees on its shards by Raft.</summary>
internal sealed class AgreedTimeSeries(NodeContext node) : TimeSeriesHosting(node)
{
    /// <summary>How often a joining node asks for the schema of the owners.</summary>
    private static readonly TimeSpan AskPause = TimeSpan.FromMilliseconds(100);

    /// <summary>How long to wait for other nodes before continuing without them.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private AgreedShards _shards = null!;

    public override DeletionProgress? Deletions => null;

    public override ShardRouter Shards => _shards.Current;

    public override Task Serving => _shards.Serving;

    public override void NeedShards() => _shards.Need();

    public override string? Refusal(DeletionProgress? caller)
    {
        var topology = Node.Cluster.Topology;
        return _shards.Withholds(topology) ? OutdatedStore.Withheld
            : _shards.IsForeignTo(topology.ClusterId) ? "this node is still joining with its points"
            : Node.Status.Clock.PointRefusal();
    }

    protected override TimeSeriesOptions Prepare(TimeSeriesOptions options) =>
        options with { Placement = null, KeepsPlacement = true };

    protected override void FindShards(TimeSeriesStore store) =>
        _shards = new(Node.Cluster, store, Announce, () => Outdated.AssumedWithRaft);

    protected override void Serve(Action share)
    {
        Following = FollowAsync(share);
        var isAlone = Node.Cluster.Topology.Machines.Count == 1 && Api.Status.NotJoined() is null;
        if (isAlone || _shards.Offered is not null)
        {
            Ready = Task.WhenAny(Serving, Task.Delay(Patience, Node.Time, Stopping.Token));
        }
    }

    protected override SchemaView NewSchemaView() =>
        new(Shards, Node.Cluster.Topology, IsStatic: false) { Assumed = Outdated.AssumedWithRaft };

    protected override bool IsUp(NodeId peer) => Node.Cluster.IsUp(peer);

    protected override string? Unwritable() => Node.Status.Unwritable(RangeKind.TimeSeries);

    /// <summary>Places the store in each cluster that this node comes into, and starts replication once.</summary>
    private async Task FollowAsync(Action share)
    {
        var isNew = Service!.Store.Placement is null;
        try
        {
            for (var isShared = false; !_shards.Outdated.IsCompleted;)
            {
                var changed = _shards.Changed;
                if (_shards.Offered is { } map && !_shards.Fits(map) && await PlaceAsync(map) is { } refusal)
                {
                    Leave(refusal);
                    return;
                }

                if (!isShared && Shards.Nodes.Count > 0)
                {
                    isShared = true;
                    share();

                    // A new cluster's owners start one by one, and the first would find no peer to replicate to.
                    await (isNew ? Peers!.AwaitStartingAsync(Patience, Stopping.Token) : Task.CompletedTask);
                    await Looked;
                    _shards.Open();
                }

                await Task.WhenAny(changed, _shards.Outdated).WaitAsync(Stopping.Token);
            }

            Leave(Outdated.Advice);
            Outdated.Replace();
        }
        catch (IOException error)
        {
            Node.DiskFailed(error);
        }
        catch (OperationCanceledException) when (Stopping.IsCancellationRequested)
        {
            // The node stops.
        }
    }

    /// <summary>Returns the reason if the store has no place in that map's cluster.</summary>
    private async Task<string?> PlaceAsync(ShardRouter map)
    {
        var cluster = map.Ownership.Cluster;
        var isNewcomer = Service!.Store.Placement is null || _shards.IsForeignTo(cluster);
        var others = isNewcomer ? await AskOwnersAsync(cluster) : null;
        if (Node.Cluster.Topology is var topology && topology.ClusterId != cluster)
        {
            return null;
        }

        var horizon = topology.Schema.Horizon;
        var position = isNewcomer ? new SchemaPosition(cluster, Index: 0, Confirmed: horizon, horizon) : null;
        var refusal = await Service.Pump.PlaceAsync(map.Placement, others, position);
        _shards.Look();
        WakeSyncers();
        return refusal;
    }

    /// <summary>Fetches the schema that the other owners agreed on; null if this node is the first.</summary>
    /// <remarks>Owners that start together take turns, so that none overrides a schema it has not seen.</remarks>
    private async Task<SchemaRegisters?> AskOwnersAsync(ClusterId cluster)
    {
        var began = Node.Time.GetTimestamp();
        while (_shards.Offered is { } map && map.Ownership.Cluster == cluster)
        {
            var owners = map.Nodes.Where(each => map.ShardsOf(each.Id).Any()).ToList(); // by id
            var before = owners.TakeWhile(owner => owner.Id != map.Self).Reverse().ToList();
            var isOwner = before.Count < owners.Count;
            if (before.Count == 0 || (isOwner && Node.Time.GetElapsedTime(began) > Patience))
            {
                break;
            }

            foreach (var owner in isOwner ? before[..1] : before)
            {
                if (await Peers!.ReadAsync(owner, Stopping.Token) is { } known)
                {
                    return known;
                }
            }

            await Task.Delay(AskPause, Stopping.Token);
        }

        return null;
    }

    private void Leave(string reason)
    {
        Close(reason);
        _shards.Leave();
    }
}
