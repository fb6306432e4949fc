using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Simulator;

/// <summary>Checks every published range map, for assertions and time series: each subject has exactly one range, a
/// node serves it, and merging updates in any order yields the newest map.</summary>
internal sealed class RangeOracle(SimulationCounts counts, ReadOracle reads)
{
    private static readonly RangeKind[] Kinds = Enum.GetValues<RangeKind>();

    private readonly Dictionary<(ClusterId, RangeKind), (ulong Version, MetaRange Map)> _newest = [];

    public void Shown(Topology topology)
    {
        foreach (var kind in Kinds)
        {
            if (topology.MapOf(kind).ShardCount > 0)
            {
                Judge(topology, kind);
            }
        }
    }

    private void Judge(Topology topology, RangeKind kind)
    {
        var map = topology.MapOf(kind);
        var (version, newest) = _newest.TryGetValue((topology.ClusterId, kind), out var known) ? known : (0, MetaRange.None);
        if (ReferenceEquals(map, newest))
        {
            _newest[(topology.ClusterId, kind)] = (Math.Max(version, topology.Version), newest);
            return;
        }

        CheckCover(map);
        CheckOwners(map);
        var (older, newer) = topology.Version < version ? (map, newest) : (newest, map);
        Require(newer.Equals(older.Merge(newer)) && newer.Equals(newer.Merge(older)), $"the maps of {kind} at versions {version} and {topology.Version} do not merge to the newer one");
        counts.Add(SimulationCounts.Progress.RangesJudged);
        if (topology.Version > version)
        {
            Count(kind, newest, map);
            reads.OwnersChanged(kind, newest, topology);
            _newest[(topology.ClusterId, kind)] = (topology.Version, map);
        }
    }

    /// <summary>Checks that each shard's ranges cover it with no gap, overlap or empty range.</summary>
    internal static void CheckCover(MetaRange map)
    {
        var ids = new HashSet<ulong>();
        for (var shard = 0; shard < map.ShardCount; shard++)
        {
            var covered = ReadOnlyMemory<byte>.Empty;
            var isAtEnd = false;
            foreach (var range in map.Of(shard))
            {
                Require(!isAtEnd, $"{range} begins after the shard's last subject");
                Require(range.Start.Span.SequenceEqual(covered.Span), $"{range} does not begin where the range before it ends");
                Require(range.End.IsEmpty || range.End.Span.SequenceCompareTo(range.Start.Span) > 0, $"{range} is empty");
                Require(range.Shard == shard && ids.Add(range.Id), $"{range} is there twice, or in shard {shard}");
                (covered, isAtEnd) = (range.End, range.End.IsEmpty);
            }

            Require(isAtEnd, $"shard {shard} ends before its last subject");
        }
    }

    private static void CheckOwners(MetaRange map)
    {
        foreach (var range in map.Ranges)
        {
            Require(range.Owners.Count == 0 || range.Serving > 0, $"nobody serves {range}, though it has owners");
        }
    }

    private void Count(RangeKind kind, MetaRange before, MetaRange after) => counts.Add(
        kind == RangeKind.TimeSeries ? before.ShardCount == 0 ? SimulationCounts.Progress.ShardsDefined : SimulationCounts.Progress.ShardsMoved
        : before.ShardCount == 0 ? SimulationCounts.Progress.RangesDefined
        : after.Count > before.Count ? SimulationCounts.Progress.RangesSplit
        : after.Count < before.Count ? SimulationCounts.Progress.RangesMerged
        : SimulationCounts.Progress.RangesMoved);

    private static void Require(bool condition, FormattableString violation)
    {
        if (!condition)
        {
            throw new OracleViolation(FormattableString.Invariant(violation));
        }
    }
}
