using Trefoil.Primitives;
using Trefoil.Sharding.Routing;

namespace Trefoil.Sharding.Ranges;

/// <summary>What the commands about ranges do, or why not.</summary>
/// <remarks>
/// Each names the generation of the range that its proposer saw: a change that came first makes it void. An owner that goes may hold records that nobody else has
/// yet, so it hands over what it has before it forgets a range; these rules only see to it that somebody is left who serves.
/// </remarks>
internal static class RangeRules
{
    private static readonly RangeKind[] Kinds = Enum.GetValues<RangeKind>();

    public static (Topology, CommandResult) Keep(Topology topology, TopologyCommand.KeepRanges keep)
    {
        if (topology.Find(keep.Node) is not { } node)
        {
            return Refuse(topology, Refusals.UnknownNode(NodeRecord.RespIdOf(keep.Node)));
        }

        return node.Keeps(keep.Kind) == keep.Keeps
            ? (topology, TopologyRules.Unchanged)
            : (TopologyRules.With(topology, keep.Kind == RangeKind.Assertions ? node with { KeepsAssertions = keep.Keeps } : node with { KeepsTimeSeries = keep.Keeps }), CommandResult.Ok);
    }

    public static (Topology, CommandResult) MarkAway(Topology topology, TopologyCommand.MarkAway mark)
    {
        if (topology.Find(mark.Node) is not { } node)
        {
            return Refuse(topology, Refusals.UnknownNode(NodeRecord.RespIdOf(mark.Node)));
        }

        return node.IsAway == mark.IsAway ? (topology, TopologyRules.Unchanged) : (TopologyRules.With(topology, node with { IsAway = mark.IsAway }), CommandResult.Ok);
    }

    public static (Topology, CommandResult) Define(Topology topology, TopologyCommand.DefineRanges define) => Define(topology, RangeKind.Assertions, define.Owners);

    public static (Topology, CommandResult) Define(Topology topology, TopologyCommand.DefineTimeSeries define)
    {
        var (next, result) = Define(topology, RangeKind.TimeSeries, define.Owners);
        return (ReferenceEquals(next, topology) ? topology : next with { Placement = new ShardPlacement(define.Strategy, define.Owners.Count) }, result);
    }

    private static (Topology, CommandResult) Define(Topology topology, RangeKind kind, IReadOnlyList<IReadOnlyList<NodeId>> shardOwners)
    {
        if (topology.MapOf(kind).ShardCount > 0)
        {
            return Refuse(topology, kind == RangeKind.Assertions ? Refusals.RangesDefined : Refusals.TimeSeriesDefined);
        }

        if (shardOwners.Count is 0 or > MetaRange.MaxShards)
        {
            return Refuse(topology, Refusals.InvalidShardCount);
        }

        if (shardOwners.Select(owners => Problem(topology, kind, owners, [])).FirstOrDefault(problem => problem is not null) is { } problem)
        {
            return Refuse(topology, problem);
        }

        RangeDescriptor[][] shards =
        [
            .. shardOwners.Select((owners, shard) => new[]
            {
                new RangeDescriptor(
                    topology.NextRangeId + (ulong)shard, shard, default, default, topology.Version + 1, [.. owners.Order().Select(node => new RangeOwner(node, IsServing: true))]),
            }),
        ];
        return (With(topology, kind, new MetaRange(shards)) with { NextRangeId = topology.NextRangeId + (ulong)shards.Length }, CommandResult.Ok);
    }

    /// <summary>The left part keeps the id, the right one gets a new one, which is the answer.</summary>
    public static (Topology, CommandResult) Split(Topology topology, TopologyCommand.SplitRange split)
    {
        if (topology.Ranges.Find(split.Range) is not { } range || range.Generation != split.Generation)
        {
            return Refuse(topology, Refusals.RangeChanged);
        }

        if (split.Key.Length is 0 or > RangeDescriptor.MaxBoundBytes || !range.Contains(split.Key.Span) || range.Start.Span.SequenceEqual(split.Key.Span))
        {
            return Refuse(topology, Refusals.InvalidSplitKey);
        }

        if (topology.Ranges.Count == MetaRange.MaxRanges)
        {
            return Refuse(topology, Refusals.TooManyRanges);
        }

        var left = range with { End = split.Key, Generation = topology.Version + 1 };
        var right = range with { Id = topology.NextRangeId, Start = split.Key, Generation = topology.Version + 1 };
        return (topology with { Ranges = topology.Ranges.Replace(range, 1, left, right), NextRangeId = right.Id + 1 }, new CommandResult.Done(right.Id));
    }

    /// <summary>The whole keeps the left one's id.</summary>
    public static (Topology, CommandResult) Merge(Topology topology, TopologyCommand.MergeRanges merge)
    {
        if (topology.Ranges.Find(merge.Left) is not { } left || left.Generation != merge.LeftGeneration
            || topology.Ranges.Find(merge.Right) is not { } right || right.Generation != merge.RightGeneration)
        {
            return Refuse(topology, Refusals.RangeChanged);
        }

        if (left.Shard != right.Shard || left.End.IsEmpty || !left.End.Span.SequenceEqual(right.Start.Span))
        {
            return Refuse(topology, Refusals.NotNeighbours);
        }

        return left.Owners.SequenceEqual(right.Owners)
            ? (topology with { Ranges = topology.Ranges.Replace(left, 2, left with { End = right.End, Generation = topology.Version + 1 }) }, CommandResult.Ok)
            : Refuse(topology, Refusals.OwnersDiffer);
    }

    /// <summary>Who stays serves as before; who comes has to catch up.</summary>
    public static (Topology, CommandResult) Move(Topology topology, TopologyCommand.MoveRange move)
    {
        if (Find(topology, move.Range) is not var (kind, range) || range.Generation != move.Generation)
        {
            return Refuse(topology, Refusals.RangeChanged);
        }

        if (Problem(topology, kind, move.Owners, range.Owners) is { } problem)
        {
            return Refuse(topology, problem);
        }

        RangeOwner[] owners = [.. move.Owners.Order().Select(node => new RangeOwner(node, range.Owners.Count == 0 || range.IsServedBy(node)))];
        if (!owners.Any(owner => owner.IsServing))
        {
            return Refuse(topology, Refusals.NobodyServes);
        }

        return range.Owners.SequenceEqual(owners)
            ? (topology, TopologyRules.Unchanged)
            : (With(topology, kind, range with { Owners = owners }), CommandResult.Ok);
    }

    public static (Topology, CommandResult) CaughtUp(Topology topology, TopologyCommand.RangeCaughtUp told)
    {
        if (Find(topology, told.Range) is not var (kind, range) || range.Generation != told.Generation || !range.IsOwnedBy(told.Node))
        {
            return Refuse(topology, Refusals.RangeChanged);
        }

        return range.IsServedBy(told.Node)
            ? (topology, TopologyRules.Unchanged)
            : (With(topology, kind, range with { Owners = [.. range.Owners.Select(owner => owner.Node == told.Node ? owner with { IsServing = true } : owner)] }), CommandResult.Ok);
    }

    /// <summary>The member is gone, whatever it had: its ranges go on with the others.</summary>
    public static Topology Left(Topology topology, NodeId node) => Changed(topology, node, owners => [.. owners.Where(owner => owner.Node != node)]);

    /// <summary>The member has come back without what it had: it catches up as a new owner does.</summary>
    public static Topology Emptied(Topology topology, NodeId node) =>
        Changed(topology, node, owners => [.. owners.Select(owner => owner.Node == node ? owner with { IsServing = false } : owner)]);

    /// <summary>What every topology keeps to.</summary>
    public static bool AreConsistent(Topology topology) =>
        AreConsistent(topology, topology.Ranges) && AreConsistent(topology, topology.TimeSeries)
        && topology.TimeSeries.Count == topology.TimeSeries.ShardCount && topology.TimeSeries.ShardCount == (topology.Placement?.ShardCount ?? 0)
        && topology.Ranges.Ranges.Concat(topology.TimeSeries.Ranges).DistinctBy(range => range.Id).Count() == topology.Ranges.Count + topology.TimeSeries.Count;

    private static bool AreConsistent(Topology topology, MetaRange map) => map.IsWhole && map.Ranges.All(range =>
        range.Id > 0 && range.Id < topology.NextRangeId && range.Generation <= topology.Version
        && (range.Owners.Count == 0 || range.Serving > 0)
        && range.Owners.Zip(range.Owners.Skip(1)).All(pair => pair.First.Node < pair.Second.Node)
        && range.Owners.All(owner => topology.Find(owner.Node) is not null));

    private static Topology Changed(Topology topology, NodeId node, Func<IReadOnlyList<RangeOwner>, RangeOwner[]> change)
    {
        foreach (var kind in Kinds)
        {
            if (topology.MapOf(kind).Ranges.Any(range => range.IsOwnedBy(node)))
            {
                topology = With(topology, kind, topology.MapOf(kind).Select(range => range.IsOwnedBy(node)
                    ? range with { Owners = Served(change(range.Owners)), Generation = topology.Version + 1 }
                    : range));
            }
        }

        return topology;
    }

    /// <summary>When nobody is left who has everything, those who are left have all there is.</summary>
    private static RangeOwner[] Served(RangeOwner[] owners) =>
        owners.Any(owner => owner.IsServing) ? owners : [.. owners.Select(owner => owner with { IsServing = true })];

    private static string? Problem(Topology topology, RangeKind kind, IReadOnlyList<NodeId> owners, IReadOnlyList<RangeOwner> present)
    {
        if (owners.Count is 0 or > RangeDescriptor.MaxOwners || owners.Distinct().Count() < owners.Count)
        {
            return Refusals.InvalidOwners;
        }

        foreach (var owner in owners)
        {
            if (topology.Find(owner) is not { } node)
            {
                return Refusals.UnknownNode(NodeRecord.RespIdOf(owner));
            }

            if (!node.Keeps(kind) && !present.Any(each => each.Node == owner))
            {
                return Refusals.KeepsNone(node.RespId, kind);
            }
        }

        return null;
    }

    /// <summary>Ids are unique among the ranges of all kinds.</summary>
    private static (RangeKind Kind, RangeDescriptor Range)? Find(Topology topology, ulong id)
    {
        foreach (var kind in Kinds)
        {
            if (topology.MapOf(kind).Find(id) is { } range)
            {
                return (kind, range);
            }
        }

        return null;
    }

    private static Topology With(Topology topology, RangeKind kind, RangeDescriptor range)
    {
        var map = topology.MapOf(kind);
        return With(topology, kind, map.Replace(map.Find(range.Id)!, 1, range with { Generation = topology.Version + 1 }));
    }

    private static Topology With(Topology topology, RangeKind kind, MetaRange map) =>
        kind == RangeKind.Assertions ? topology with { Ranges = map } : topology with { TimeSeries = map };

    private static (Topology, CommandResult) Refuse(Topology topology, string error) => (topology, new CommandResult.Refused(error));
}
