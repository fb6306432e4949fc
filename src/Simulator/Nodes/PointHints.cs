using Google.Protobuf;
using Trefoil.Primitives;
using Trefoil.Replication.Hints;
using Trefoil.Sharding.Routing;
using Trefoil.Storage.Files;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Cluster.Messages;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Simulator.Nodes;

/// <summary>Hinted handoff for points. Drives the production <see cref="HintRound"/>.</summary>
internal sealed class PointHints(SimulatedNode node, Simulation world, Prng random)
{
    private const string Directory = "wal/hints-ts";

    private readonly HintLimits _limits = new() { LongestPause = TimeSpan.FromSeconds(5), BytesPerTarget = random.Chance(0.3) ? 2000 : 100_000, BatchBytes = 1000, SegmentBytes = 4000 };
    private readonly SortedSet<NodeId> _away = [];
    private SimulatedHintKeeper? _keeper;

    public bool IsEmpty => _keeper!.IsEmpty;

    public void Start(IDisk disk)
    {
        _away.Clear();
        var opened = HintStore.Open(disk, Directory, _limits, () => true, random.Fork());
        var store = (opened as HintOpenResult.Opened)?.Store ?? throw node.Refused(((HintOpenResult.Refused)opened).Refusal);
        var routes = new PointHintRoutes(() => node.Points.Map, peer => !_away.Contains(peer));
        _keeper = new(node, store, world.Sabotage.PointRoutes(routes), () => node.Points.Clock.WallMs, Deliver);
    }

    /// <summary>Stores a hint for a node. Once it is durable, reports whether there was space.</summary>
    public void Keep(NodeId target, PointWrite write, Action<bool> kept) => _keeper!.Add(target, [write.ToByteArray()], kept);

    /// <summary>Records whether a peer replied. A peer that is back gets its hints immediately.</summary>
    public void Heard(NodeId peer, bool isThere)
    {
        if (isThere)
        {
            _away.Remove(peer);
        }
        else
        {
            _away.Add(peer);
        }
    }

    public void Turn()
    {
        if (IsEmpty)
        {
            world.Points.Oracle.HasNoHints(node);
        }
    }

    private void Deliver(HintSend send)
    {
        var (map, (to, hints)) = (node.Points.Map, send.Parcel);
        var request = new StorePointsRequest { Placement = PlacementCodec.Describe(map.Placement) };
        request.SchemaIndex = node.Points.Store.SchemaIndex;
        request.Writes.Add(PointHintRoutes.ToSend(hints, node.Points.Store));
        if (to == map.Self)
        {
            node.Points.Take(request, answer => End(send, map, answer));
            return;
        }

        node.Points.Ask<StorePointsResponse>(map.Find(to), SyncSizes.Of(request), (peer, reply) => peer.Take(request, reply), answer =>
        {
            Heard(to, answer is not null);
            End(send, map, answer);
        });
    }

    private void End(HintSend send, ShardRouter sentBy, StorePointsResponse? answer)
    {
        var isStored = answer is not null && answer.Outcomes.All(outcome => PointMessages.Read(outcome).IsSettled);
        var writes = send.Batch.Hints.Select(hint => PointWrite.Parser.ParseFrom(hint.Span))
            .Where(write => write.Database == SimulatedPoints.Database);
        _keeper!.Answered(
            send, world.Sabotage.HasPoints(node, isStored),
            () => world.Points.Oracle.GivenUp(node, send.Batch.Target, sentBy, writes));
    }
}
