using System.Collections.Concurrent;
using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Replication.Quorums;
using Trefoil.Rpc;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Cluster.Messages;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;
using Trefoil.Wire;
using Trefoil.Wire.Grpc;

namespace Trefoil.TimeSeries.Cluster;

/// <summary>Gives points to other nodes. Any thread; a node that is away is an answer, not an exception.</summary>
/// <param name="calls">Is disposed by this.</param>
/// <param name="router">Who there is.</param>
/// <param name="store">Knows which databases there are.</param>
internal sealed class PointPeers(RpcClient calls, Func<ShardRouter> router, TimeSeriesStore store) : IDisposable
{
    /// <summary>For the answer of a node that may have to wait for its disk.</summary>
    private static readonly TimeSpan StoreTimeout = TimeSpan.FromSeconds(10);

    /// <summary>An owner that takes longer to say what its limits allow is passed over for the next.</summary>
    private static readonly TimeSpan AdmitTimeout = TimeSpan.FromSeconds(2);

    /// <summary>In bytes. What would wait behind more is kept as a hint instead.</summary>
    private static readonly SharedCallLimits Limits = new(Calls: 4, OneCall: BatchSplitter.MaxBytes, Waiting: 64 << 20);

    private readonly ConcurrentDictionary<NodeId, Peer> _peers = new();
    private readonly CancellationTokenSource _stopping = new();

    /// <summary>Bytes of points that may wait for one peer.</summary>
    internal long WaitingBytes { get; init; } = Limits.Waiting;

    /// <summary>Lowers <see cref="WaitingBytes"/> when it is short.</summary>
    internal WorkingMemory Memory { get; init; } = WorkingMemory.Unlimited();

    /// <summary>Writes in flight, and those that failed since the last delivery of hints, which stand for older ones.</summary>
    internal PeerBacklog Backlog { get; init; } = new(TimeProvider.System);

    /// <summary>Whether a node answered when it was asked last.</summary>
    public bool IsThere(NodeId node) => !_peers.TryGetValue(node, out var peer) || !peer.IsAway;

    /// <summary>Brings a node what was kept for it; true once it has it on its disk, or its database was dropped.</summary>
    /// <param name="target">The node.</param>
    /// <param name="hints">Points, as they would have been sent.</param>
    /// <param name="ended">Nobody waits for it any more: it throws.</param>
    public async Task<bool> DeliverAsync(NodeId target, IReadOnlyList<ReadOnlyMemory<byte>> hints, CancellationToken ended)
    {
        var writes = PointHintRoutes.ToSend(hints, store);
        var answers = writes.Length == 0 ? [] : await CallAsync(PeerOf(target), writes).WaitAsync(ended);
        var isSettled = answers.All(answer => answer.IsSettled);
        if (isSettled)
        {
            Backlog.Repaired(target);
        }

        return isSettled;
    }

    /// <summary>Ends all calls.</summary>
    public void Dispose()
    {
        _stopping.Cancel();
        calls.Dispose();
        _stopping.Dispose();
    }

    /// <summary>Completes when the node has the points on its disk, or has said or shown that it has not.</summary>
    internal Task<PointAnswer> SendAsync(NodeId node, PointWrite write) => Backlog.TrackAsync(
        node,
        PeerOf(node).Calls.SendAsync(write, PointBatch.QueuedSize(write.Points.Length), Memory.PeerBytes),
        answer => answer.Error is { IsTransient: true });

    /// <summary>How many more series of a database a node had room for when it last answered; 0 if unknown.</summary>
    internal long RoomOn(NodeId node, string database) => PeerOf(node).Room.GetValueOrDefault(database);

    /// <summary>The points that exceed a node's limits; null if it does not say, perhaps because it is busy.</summary>
    internal async Task<(List<PointRefusal>? Refusals, bool IsBusy)> AdmitAsync(NodeId node, PointWrite write)
    {
        try
        {
            if (router().Find(node) is not { } found)
            {
                return default;
            }

            var answer =
                await calls.CallAsync(found.Rpc, PointMethods.AdmitPoints, write, AdmitTimeout, _stopping.Token);
            if (answer is not { IsOk: true, Message: { } outcome }
                || PointMessages.Read(outcome).Stored is not { Refusals: var first }
                || (first.Count == 0 && outcome.Excess.Count > 0))
            {
                var isBusy = answer.Message?.Status == PointStatus.Busy
                    || answer.Status.Code is GrpcCode.DeadlineExceeded or GrpcCode.ResourceExhausted;
                return (null, isBusy);
            }

            PeerOf(node).Room[write.Database] = outcome.Room;
            var excess = outcome.Excess.Select(
                (point, i) => first[Math.Min(i, first.Count - 1)] with { Point = (int)point });
            return ([.. excess], IsBusy: false);
        }
        catch (Exception end) when (end is OperationCanceledException or ObjectDisposedException)
        {
            return default;
        }
    }

    private Peer PeerOf(NodeId node) => _peers.GetOrAdd(node, id => new Peer(id, this));

    private async Task<PointAnswer[]> CallAsync(Peer peer, PointWrite[] writes)
    {
        var map = router();
        if (map.Find(peer.Id) is not { } node)
        {
            return Fail(new ReplicationError.NodeNotFound(peer.Id));
        }

        try
        {
            var request = new StorePointsRequest { Placement = PlacementCodec.Describe(map.Placement), Writes = { writes } };
            request.SchemaIndex = store.VisibleSchemaIndex;

            // The message is in one buffer for its proof, and in another in the gRPC library.
            using var held = Memory.Requests.Lease(2L * Buffers.RentedLength(request.CalculateSize()));
            var answer = await calls.CallAsync(node.Rpc, PointMethods.StorePoints, request, StoreTimeout, _stopping.Token);
            var error = answer.IsOk ? null : PointMessages.Read(answer.Status);
            peer.IsAway = error is ReplicationError.Network;
            foreach (var (write, outcome) in writes.Zip(error is null ? answer.Message!.Outcomes : []))
            {
                peer.Room[write.Database] = outcome.Room;
            }

            return error is not null ? Fail(error)
                : answer.Message!.Outcomes.Count == writes.Length ? [.. answer.Message.Outcomes.Select(PointMessages.Read)]
                : Fail(new ReplicationError.Serialization($"{node.Name} answered {answer.Message.Outcomes.Count} of {writes.Length} writes"));
        }
        catch (Exception end) when (end is OperationCanceledException or ObjectDisposedException)
        {
            return Fail(new ReplicationError.Network("this node is shutting down"));
        }

        PointAnswer[] Fail(ReplicationError error) => [.. Enumerable.Repeat((PointAnswer)error, writes.Length)];
    }

    private sealed class Peer
    {
        public Peer(NodeId id, PointPeers peers)
        {
            Id = id;
            Calls = new SharedCalls<PointWrite, PointAnswer>(
                Limits with { Waiting = peers.WaitingBytes },
                whenFull: new ReplicationError.ReplicationFailed("its send queue is full"),
                async writes => await peers.CallAsync(this, [.. writes]));
        }

        public NodeId Id { get; }

        public SharedCalls<PointWrite, PointAnswer> Calls { get; }

        /// <summary>By database.</summary>
        public ConcurrentDictionary<string, uint> Room { get; } = [];

        public volatile bool IsAway;
    }
}
