using Trefoil.Node.Cluster;
using Trefoil.Node.Configuration;
using Trefoil.Node.Context;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Ordering;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Node.TimeSeries;

/// <summary>Time series in a cluster that agrees on its shards by Raft.</summary>
internal sealed class AgreedTimeSeries(NodeContext node) : TimeSeriesHosting(node)
{
    /// <summary>How often a lone node checks whether it may serve.</summary>
    private static readonly TimeSpan Look = TimeSpan.FromSeconds(1);

    /// <summary>How long to wait for other nodes before continuing without them.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private AgreedShards _shards = null!;

    public override DeletionProgress? Deletions => null;

    protected override ShardRouter Shards => _shards.Current;

    public override string? Refusal(DeletionProgress? caller) =>
        _shards.Withholds(Node.Cluster.Topology) ? OutdatedStore.Withheld : Node.Status.Clock.PointRefusal();

    protected override TimeSeriesOptions Prepare(TimeSeriesOptions options) =>
        options with { Placement = null, KeepsPlacement = true };

    protected override void FindShards(TimeSeriesStore store) => _shards = new(
        Node.Cluster, Announce, store.SeriesCount > 0 ? store.Placement : null, () => store.SeriesCount > 0,
        Announcement.Of(Node.Config), () => store.Position ?? Outdated.AssumedWithRaft);

    protected override StartFailure? Serve(Func<(WriteCoordinator?, string)> share)
    {
        Following = FollowAsync(share, Node.Time);
        var awaitsShards = _shards.Needed.IsCompleted && !_shards.Placed.IsCompleted;
        Ready = awaitsShards ? Task.CompletedTask
            : Task.WhenAny(Served.Task, Task.Delay(Patience, Node.Time, Stopping.Token));
        return null;
    }

    protected override Task<bool> BecomeSoleOwnerAsync() => _shards.BecomeSoleOwnerAsync();

    protected override SchemaView NewSchemaView() =>
        new(Shards, Node.Cluster.Topology, IsStatic: false) { Assumed = Outdated.AssumedWithRaft };

    protected override bool IsUp(NodeId peer) => Node.Cluster.IsUp(peer);

    protected override string? Unwritable() => Node.Status.Unwritable(RangeKind.TimeSeries);

    /// <summary>Serves alone until there are other nodes, then as a cluster member. Requests wait in between.</summary>
    private async Task FollowAsync(Func<(WriteCoordinator?, string)> share, TimeProvider time)
    {
        var stopped = Task.Delay(Timeout.Infinite, Stopping.Token);
        try
        {
            await ServeAloneAsync(time);
            Api.Hold();
            await Task.WhenAny(_shards.Placed, _shards.Displaced, _shards.Outdated, stopped);
            if (_shards.Placed.IsCompleted && !stopped.IsCompleted
                && await JoinAsync(await _shards.Placed, share, time) is { } refusal)
            {
                Leave(refusal);
                return;
            }

            await Task.WhenAny(_shards.Displaced, _shards.Outdated, stopped);
            if (_shards.Outdated.IsCompleted && !stopped.IsCompleted)
            {
                Leave(Outdated.Advice);
                Outdated.Replace();
            }
            else if (_shards.Displaced.IsCompleted && !stopped.IsCompleted)
            {
                Leave(await Service!.Pump.PlaceAsync(await _shards.Displaced)
                    ?? "this node has joined a cluster with a different shard layout: restart it");
            }
        }
        catch (IOException error)
        {
            Node.DiskFailed(error);
        }
        catch (OperationCanceledException) when (Stopping.IsCancellationRequested)
        {
            // The node stopped while it was waiting for its peers.
        }
        finally
        {
            Served.TrySetResult();
        }
    }

    /// <summary>Switches from serving alone to serving in the cluster. Returns the reason on failure.</summary>
    private async Task<string?> JoinAsync(
        ShardPlacement placement, Func<(WriteCoordinator?, string)> share, TimeProvider time)
    {
        var isFirstJoin = Service!.Store.Placement is null;
        var others = isFirstJoin ? await AskOwnersAsync(time) : null;
        if (await Service.Pump.PlaceAsync(placement, others) is { } misplaced)
        {
            return misplaced;
        }

        var (coordinator, refusal) = share();
        if (coordinator is null)
        {
            return refusal;
        }

        if (isFirstJoin)
        {
            // A new cluster's owners start one by one, and the first would find no peer to replicate to.
            await Peers!.AwaitStartingAsync(Patience, Stopping.Token);
        }

        await Looked;
        Api.Open(Service, coordinator);
        Served.TrySetResult();
        return null;
    }

    /// <summary>Fetches the schema that the other owners agreed on; null if this node is the first.</summary>
    /// <remarks>Owners that start together take turns, so that none overrides a schema it has not seen.</remarks>
    private async Task<SchemaRegisters?> AskOwnersAsync(TimeProvider time)
    {
        for (var began = time.GetTimestamp(); ;)
        {
            var now = Shards;
            var owners = now.Nodes.Where(each => now.ShardsOf(each.Id).Any()).ToList(); // by id
            var before = owners.TakeWhile(owner => owner.Id != now.Self).Reverse().ToList();
            var isOwner = before.Count < owners.Count;
            if (before.Count == 0 || (isOwner && time.GetElapsedTime(began) > Patience))
            {
                return null;
            }

            foreach (var owner in isOwner ? before[..1] : before)
            {
                if (await Peers!.ReadAsync(owner, Stopping.Token) is { } known)
                {
                    return known;
                }
            }

            await Task.Delay(Look / 10, Stopping.Token);
        }
    }

    private async Task ServeAloneAsync(TimeProvider time)
    {
        for (var isOpen = false; !_shards.Needed.IsCompleted && !Stopping.IsCancellationRequested;)
        {
            if (!isOpen && Api.Status.NotJoined() is null && _shards.IsAlone)
            {
                isOpen = true;
                Api.Open(Service!);
            }

            Served.TrySetResult();
            if (Service!.Store.SeriesCount > 0)
            {
                _shards.Join();
            }

            await Task.WhenAny(_shards.Needed, Polling.NextAsync(time, Look, Stopping.Token));
        }
    }

    private void Leave(string reason)
    {
        _shards.Leave();
        Close(reason);
    }
}
