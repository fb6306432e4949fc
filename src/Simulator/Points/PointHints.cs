using Google.Protobuf;
using Trefoil.Primitives;
using Trefoil.Replication.Hints;
using Trefoil.Sharding.Routing;
using Trefoil.Storage;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Cluster.Messages;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Simulator.Points;

/// <summary>Keeps points for nodes that have not got them, and brings them when they are back: drives production's <see cref="HintDelivery"/>.</summary>
internal sealed class PointHints(SimulatedNode node, Simulation world, Prng random)
{
    private const string Directory = "wal/hints-ts";

    private readonly HintLimits _limits = new() { LongestPause = TimeSpan.FromSeconds(5), BytesPerTarget = random.Chance(0.3) ? 2000 : 100_000, BatchBytes = 1000, SegmentBytes = 4000 };
    private readonly List<(NodeId For, byte[] Points, Action<bool> Kept)> _posts = [];
    private readonly SortedSet<NodeId> _away = [];
    private HintStore? _store;
    private HintDelivery? _delivery;

    public bool IsEmpty => _posts.Count == 0 && !_store!.Targets.Any();

    /// <summary>A process starts.</summary>
    public void Start(IDisk disk)
    {
        _posts.Clear();
        _away.Clear();
        var opened = HintStore.Open(disk, Directory, _limits, random.Fork());
        _store = opened is HintOpenResult.Opened { Store: var store } ? store : throw node.Refused(((HintOpenResult.Refused)opened).Refusal);
        var routes = new PointHintRoutes(() => node.Points.Map, peer => !_away.Contains(peer));
        _delivery = new HintDelivery(_store, world.Sabotage.PointRoutes(routes));
    }

    /// <summary>Keeps points for a node; tells whether there was room, once they are durable.</summary>
    public void Keep(NodeId target, PointWrite write, Action<bool> kept)
    {
        _posts.Add((target, write.ToByteArray(), kept));
        if (_posts.Count == 1)
        {
            node.Points.After(node.SyncTime(), Commit);
        }
    }

    /// <summary>A node has answered, or has not: one that is back gets its hints at once.</summary>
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

    /// <summary>Brings what is due.</summary>
    public void Turn()
    {
        _delivery!.Tick(node.Points.Clock.WallMs).ForEach(Deliver);
        if (IsEmpty)
        {
            world.Points.Oracle.HasNoHints(node);
        }
    }

    private void Commit()
    {
        var done = _posts.ConvertAll(post => (post.Kept, IsKept: _delivery!.Add(post.For, [post.Points], node.Points.Clock.WallMs)));
        _posts.Clear();
        _store!.Commit();
        done.ForEach(post => post.Kept(post.IsKept));
    }

    private void Deliver(HintSend send)
    {
        var (map, (to, hints)) = (node.Points.Map, send.Parcel);
        var request = new StorePointsRequest { Placement = PlacementCodec.Describe(map.Placement) };
        request.Writes.Add(PointHintRoutes.ToSend(hints, node.Points.Store));
        if (to == map.Self)
        {
            node.Points.Take(request, answer => End(send, map, answer));
            return;
        }

        node.Points.Ask<StorePointsResponse>(map.Find(to), (peer, reply) => peer.Take(request, reply), answer =>
        {
            Heard(to, answer is not null);
            End(send, map, answer);
        });
    }

    private void End(HintSend send, ShardRouter sentBy, StorePointsResponse? answer)
    {
        var isStored = answer is not null && answer.Outcomes.All(outcome => PointMessages.Read(outcome).IsSettled);
        var isGivenUp = true; // Only deleting a delivered batch writes to the disk, which may fail.
        try
        {
            isGivenUp = _delivery!.Answered(send, world.Sabotage.HasPoints(node, isStored), node.Points.Clock.WallMs);
        }
        finally
        {
            if (isGivenUp)
            {
                var writes = send.Batch.Hints.Select(hint => PointWrite.Parser.ParseFrom(hint.Span));
                world.Points.Oracle.GivenUp(node, send.Batch.Target, sentBy, writes);
            }
        }
    }
}
