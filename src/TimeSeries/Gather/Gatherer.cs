using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Rpc.Barriers;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Store;
using Trefoil.Wire.Grpc;

namespace Trefoil.TimeSeries.Gather;

/// <summary>Runs queries over the whole cluster. Any thread.</summary>
internal sealed class Gatherer
{
    private readonly TimeProvider _time;
    private readonly Func<ShardRouter> _router;
    private readonly Func<bool> _hasCaughtUp;
    private readonly Func<NodeId, Messages.Question, Action, CancellationToken, PartStream> _open;
    private readonly UnreachableNodes _unreachable;

    /// <param name="router">Returns the current shard map.</param>
    /// <param name="hasCaughtUp">True once this node has the writes it missed. Until then others are preferred.</param>
    /// <param name="isCutOff">Whether the link to a node is known to be broken.</param>
    /// <param name="open">See <see cref="PartCalls.Open"/>.</param>
    /// <param name="time">The clock.</param>
    public Gatherer(
        Func<ShardRouter> router, Func<bool> hasCaughtUp, Func<NodeId, bool> isCutOff,
        Func<NodeId, Messages.Question, Action, CancellationToken, PartStream> open, TimeProvider time)
    {
        (_router, _hasCaughtUp, _open, _time) = (router, hasCaughtUp, open, time);
        _unreachable = new UnreachableNodes(isCutOff, time);
    }

    /// <summary>Whether a node that has caught up reads its own copies if it owns every shard that is needed.</summary>
    internal bool PrefersSelf { get; init; }

    /// <summary>The fewest owners that a shard has.</summary>
    internal int Copies => _router().Shards.Min(shard => shard.Owners.Count);

    internal required BarrierDriver Barriers { get; init; }

    /// <summary>Whether the feature level allows sending <see cref="PointRead.MaxWindows"/>.</summary>
    internal required Func<bool> MayLimitWindows { get; init; }

    /// <summary>The queries that this node coordinates.</summary>
    internal required RunningQueries Running { get; init; }

    /// <summary>A list that names this node beside each query, once it has peers.</summary>
    internal static RunningQueries NewRunning(Func<ShardRouter> router, TimeProvider time) =>
        new(time, () => router() is { Nodes.Count: > 1 } map ? map.Self : null);

    internal ClusterQueries Queries(CancellationToken stop) =>
        new(_router(), Running, _open, _time, stop);

    /// <summary>
    /// Call it before a statement opens the store. Null if the statement needs no barrier.
    /// </summary>
    /// <param name="rule">What the client asks for; null if the statement can take no marked answer.</param>
    /// <param name="readsPoints">The statement is sure to read points. Otherwise it passes barriers when it
    /// does.</param>
    /// <param name="stop">Ends the statement, which notices that by itself.</param>
    internal async ValueTask<StatementReaders?> ReadersAsync(ReadRule? rule, bool readsPoints, CancellationToken stop)
    {
        var map = Barriers.Map;
        if (!map.IsShared)
        {
            return null;
        }

        var isStrict = rule?.AllowsMark(Barriers.AllowsStaleReads) != true;
        var readers = new StatementReaders(Barriers, isStrict, stop) { MayBeStale = rule is not null };
        if (readsPoints && map.ServesAll)
        {
            await readers.FindForAllAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return readers;
    }

    /// <summary>A statement's view of the points; null if this node is the first choice for every shard, so that its
    /// store has the whole result.</summary>
    internal IPoints? PointsOf(
        StoreReader reader, Budget budget, bool needsCaughtUp = false, StatementReaders? readers = null)
    {
        var map = _router();
        var hasCaughtUp = map.Nodes.Count == 1 || _hasCaughtUp();
        var owners = new OwnerChoice(_router, _unreachable)
        {
            NeedsCaughtUp = needsCaughtUp,
            PrefersSelf = PrefersSelf && hasCaughtUp,
            Readers = readers,
        };
        if (hasCaughtUp && readers?.IsLocal != false
            && map.Shards.All(shard => shard.TakesReads && (shard.Primary == map.Self || owners.IsHere(map, shard))))
        {
            return null;
        }

        return new GatheredPoints(reader, budget, map.Placement, owners, (question, shards, isOptional) =>
        {
            question.Placement = PlacementCodec.Describe(map.Placement);
            if (question.Groups is { } groups && !MayLimitWindows())
            {
                foreach (var read in groups.Reads)
                {
                    read.MaxWindows = 0;
                }
            }

            if (question.CalculateSize() > GrpcFrame.MaxMessageBytes - (64 << 10)) // room for the shards
            {
                throw new QueryFailure(
                    $"the query needs more than the {GrpcFrame.MaxMessageBytes} bytes that nodes send each other at "
                    + "once: shorten its condition or its list of columns");
            }

            var gathering = new Gathering(owners, (node, part, news) => _open(node, part, news, budget.Stop), budget)
            {
                IsOptional = isOptional,
            };
            gathering.Ask(question, shards);
            return gathering;
        });
    }
}
