using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Simulator.Nodes;

namespace Trefoil.Simulator;

/// <summary>A claim or a value that a client was told is on a majority of its owners.</summary>
/// <param name="Name">Describes it in a violation.</param>
/// <param name="IsIn">Whether it belongs to a range.</param>
/// <param name="IsOn">Whether a machine has it, or something that supersedes it.</param>
internal sealed record PromisedWrite(string Name, Func<RangeDescriptor, bool> IsIn, Func<SimulatedNode, bool> IsOn)
{
    /// <summary>Too many of its copies were taken out of the cluster by force.</summary>
    public bool IsForfeited { get; set; }
}

/// <summary>A client's read, and the writes that were acknowledged before it began.</summary>
internal sealed record JudgedRead(RangeKind Kind, IEnumerable<PromisedWrite> Owed)
{
    public HashSet<(NodeId Owner, RangeVersion Range)> Judged { get; } = [];
}

/// <summary>
/// Checks during the faults that every unmarked read of claims or points sees all earlier quorum writes.
/// </summary>
internal sealed class ReadOracle(Simulation world)
{
    private readonly Dictionary<(RangeKind, ClusterId), List<PromisedWrite>> _promised = [];
    private readonly HashSet<(RangeKind Kind, int Shard)> _exempt = [];

    /// <summary>
    /// A test of the topology's rules drops owners of a shard past the fence, which no operator can do.
    /// </summary>
    public void Exempt(RangeKind kind, int shard) => _exempt.Add((kind, shard));

    public void Acknowledged(RangeKind kind, Ownership sentBy, PromisedWrite write) =>
        PromisedIn(kind, sentBy.Cluster).Add(write);

    public JudgedRead Begin(RangeKind kind, ClusterId cluster)
    {
        var promised = PromisedIn(kind, cluster);
        return new(kind, promised.Take(promised.Count).Where(write => !write.IsForfeited));
    }

    /// <summary>An owner has passed a read's barrier for some ranges.</summary>
    /// <exception cref="OracleViolation">It lacks a write that the read must see.</exception>
    public void Passed(SimulatedNode owner, JudgedRead read, Ownership map, IReadOnlyList<RangeVersion> passed)
    {
        foreach (var range in map.Owned.Where(range => passed.Contains(RangeVersion.Of(range))))
        {
            read.Judged.Add((map.Self, RangeVersion.Of(range)));
            var owed = _exempt.Contains((read.Kind, range.Shard)) ? [] : read.Owed;
            if (owed.FirstOrDefault(write => write.IsIn(range) && !write.IsOn(owner)) is { } missed)
            {
                throw new OracleViolation($"n{owner.Index} would answer a read of {range} without {missed.Name}");
            }
        }
    }

    /// <summary>A read has found its readers, or is marked.</summary>
    /// <exception cref="OracleViolation">It is unmarked, but a range has no reader, or one that has not
    /// passed.</exception>
    public void End(SimulatedNode coordinator, JudgedRead read, ReaderSearch search, bool isByNode)
    {
        world.Counts.Add(search.IsComplete ? SimulationCounts.Progress.ReadsJudged : SimulationCounts.Progress.ReadsMarked);
        foreach (var range in search.Ranges.Where(range => search.IsComplete && range.Serving > 0))
        {
            var readers = (isByNode ? search.WholeReaders().Where(range.IsServedBy) : search.ReadersOf(range)).ToList();
            if (readers.Count == 0 || !readers.TrueForAll(node => read.Judged.Contains((node, RangeVersion.Of(range)))))
            {
                throw new OracleViolation($"n{coordinator.Index} would read {range} from an owner that has passed no barrier");
            }
        }
    }

    /// <summary>
    /// An operator who removes or empties an owner gives up the writes that fewer than half of the rest have.
    /// </summary>
    public void OwnersChanged(RangeKind kind, MetaRange before, Topology after)
    {
        var current = Ownership.Of(after, kind, NodeId.None, after.MapOf(kind));
        var forced =
            from old in before.Ranges
            from range in current.Overlapping(old)
            where old.ServingNodes.Any(node => !range.IsServedBy(node) && (after.Find(node) is null || range.IsOwnedBy(node)))
            select range;
        foreach (var range in forced)
        {
            var owners = world.Nodes.Where(node => range.IsServedBy(node.Identity.Node)).ToList();
            foreach (var write in PromisedIn(kind, after.ClusterId).Where(write => write.IsIn(range)))
            {
                write.IsForfeited |= 2 * owners.Count(write.IsOn) < Math.Max(1, range.Serving);
            }
        }
    }

    private List<PromisedWrite> PromisedIn(RangeKind kind, ClusterId cluster) =>
        _promised.TryGetValue((kind, cluster), out var writes) ? writes : _promised[(kind, cluster)] = [];
}
