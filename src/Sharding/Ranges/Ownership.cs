using Trefoil.Primitives;

namespace Trefoil.Sharding.Ranges;

/// <summary>A range with the bounds and owners that it has in one generation.</summary>
internal readonly record struct RangeVersion(ulong Id, ulong Generation)
{
    public static RangeVersion Of(RangeDescriptor range) => new(range.Id, range.Generation);
}

/// <summary>Who owns the ranges of claims or of points, as one node sees it. Immutable.</summary>
/// <remarks>A shard of points is one range. An owner that does not serve its range yet is called a learner.</remarks>
internal sealed class Ownership
{
    private readonly ILookup<int, RangeDescriptor> _byShard;

    public Ownership(NodeId self, IEnumerable<RangeDescriptor> ranges)
    {
        Self = self;
        Ranges = [.. ranges];
        Owned = [.. Ranges.Where(range => range.IsOwnedBy(self))];
        Version = Ranges.Select(range => range.Generation).DefaultIfEmpty().Max();
        IsShared = Ranges.Any(range => range.Owners.Any(owner => owner.Node != self));
        ServesAll = Ranges.All(range => range.IsServedBy(self));
        _byShard = Ranges.ToLookup(range => range.Shard);
    }

    public static Ownership None { get; } = new(NodeId.None, []);

    public NodeId Self { get; }

    public ClusterId Cluster { get; private init; }

    /// <summary>All ranges, in the order of their shards.</summary>
    public IReadOnlyList<RangeDescriptor> Ranges { get; }

    /// <summary>The ranges that this node serves or learns.</summary>
    public IReadOnlyList<RangeDescriptor> Owned { get; }

    /// <summary>The highest generation. It is 0 in a static cluster.</summary>
    public ulong Version { get; }

    /// <summary>The <see cref="SchemaLog.Index"/> when this map was made. It is 0 for claims.</summary>
    public ulong SchemaIndex { get; private init; }

    /// <summary>The other members with time series, if they can acknowledge a schema change without this one.</summary>
    public IReadOnlyList<NodeId> SchemaPeers { get; init; } = [];

    /// <summary>Whether any other node owns a range.</summary>
    public bool IsShared { get; }

    public bool ServesAll { get; }

    /// <summary>Whether some records belong to no range and are compared by themselves, as redactions are.</summary>
    public bool HasCommonSet { get; private init; }

    /// <summary>How long an owner may be unreachable before it counts as lost.</summary>
    public TimeSpan ReplaceAfter { get; private init; } = TimeSpan.MaxValue;

    /// <summary>The members that have turned this model off, or have found their store damaged.</summary>
    public IReadOnlyList<NodeId> Withdrawn { get; private init; } = [];

    /// <summary>The other nodes of a static cluster. All are polled, so that a silent one is known.</summary>
    public IReadOnlyList<NodeId> StaticPeers { get; init; } = [];

    public static Ownership Of(Topology topology, RangeKind kind, NodeId self, MetaRange ranges) =>
        new(self, ranges.Ranges)
        {
            Cluster = topology.ClusterId,
            SchemaIndex = kind == RangeKind.TimeSeries ? topology.Schema.Index : 0,
            SchemaPeers = kind == RangeKind.TimeSeries ? SchemaPeersOf(topology, self) : [],
            HasCommonSet = kind == RangeKind.Assertions,
            ReplaceAfter = RangeSettings.Of(topology, kind).ReplaceAfter,
            Withdrawn = [.. topology.Machines.Where(node => !node.Keeps(kind)).Select(node => node.Id)],
        };

    public IEnumerable<RangeDescriptor> OfShard(int shard) => _byShard[shard];

    /// <summary>The ranges of this map that share subjects with a range of an earlier or later one.</summary>
    public IEnumerable<RangeDescriptor> Overlapping(RangeDescriptor other) =>
        _byShard[other.Shard].Where(range => StartsBeforeEnd(range, other) && StartsBeforeEnd(other, range));

    private static bool StartsBeforeEnd(RangeDescriptor range, RangeDescriptor other) =>
        other.End.IsEmpty || range.Start.Span.SequenceCompareTo(other.End.Span) < 0;

    /// <summary>A majority of two nodes is both, so one of them has every change and can answer alone.</summary>
    private static NodeId[] SchemaPeersOf(Topology topology, NodeId self) =>
        topology.OrdersSchema() && (topology.Machines.Count > 2 || topology.MinCopies() > 1)
            ? [.. topology.Machines.Where(topology.HasPointsOn).Select(node => node.Id).Where(id => id != self)]
            : [];
}
