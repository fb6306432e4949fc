using Trefoil.Primitives;
using Trefoil.Replication.Quorums;
using Trefoil.TimeSeries.Cluster.Messages;
using Trefoil.TimeSeries.Model;

namespace Trefoil.Simulator.Points;

/// <summary>What becomes of points: that an acknowledgement is true when it is given, that what a node keeps outlives its processes, and that owners end with the same.</summary>
/// <remarks>
/// An acknowledged point is on the disks of as many owners as the write asked for, whatever others say of it, and survives the loss of all these disks but one:
/// <list type="bullet">
/// <item><c>all</c> (mode synchronous): of every owner, so it survives as long as one owner's disk does;</item>
/// <item><c>quorum</c>: of ⌊n/2⌋ + 1 of n owners, so it survives the loss of any ⌊n/2⌋ disks;</item>
/// <item><c>one</c>: of one owner, and nothing is promised if that disk is lost before the others have it;</item>
/// <item><c>any</c> (mode asynchronous): of one owner, or, as a hint for one that is away, of the node that took it; the same, and that owner has to come back.</item>
/// </list>
/// "Has it" means that value or one with a higher version.
/// </remarks>
internal sealed class PointOracle(Simulation world)
{
    /// <summary>After faults have ended owners are equal within this time.</summary>
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly Dictionary<long, ulong> _versions = []; // by number of the write
    private readonly Dictionary<PointCell, PointValue>[] _kept = [.. world.Nodes.Select(_ => new Dictionary<PointCell, PointValue>())]; // by node
    private readonly List<WrittenPoints> _acknowledged = [];

    /// <summary>A client's points are on their way.</summary>
    public WrittenPoints Written(IReadOnlyList<(PointCell Cell, PointValue Value)> values, IReadOnlyList<NodeId> owners, Consistency level)
    {
        _versions[values[0].Value.Number] = values[0].Value.Version;
        return new WrittenPoints(values, owners, level);
    }

    /// <summary>A node has points on its disk.</summary>
    public void Kept(SimulatedNode node, IReadOnlyList<(PointCell Cell, PointValue Value)> values) => Raise(_kept[node.Index], values);

    /// <summary>A node has a hint with them on its disk, or no room for it.</summary>
    public void Hinted(SimulatedNode node, WrittenPoints written, NodeId target, bool isKept)
    {
        world.Counts.Add(isKept ? SimulationCounts.Progress.PointHintsKept : SimulationCounts.Progress.PointHintsRefused);
        if (isKept)
        {
            written.Hints.Add((node.Index, PointMap.NodeOf(target)));
        }
    }

    /// <summary>A node keeps hints for another one no longer.</summary>
    /// <exception cref="OracleViolation">That one has not got the points.</exception>
    public void GivenUp(SimulatedNode node, int target, IEnumerable<PointWrite> hints)
    {
        var batch = new PointBatch();
        foreach (var hint in hints)
        {
            batch.TryLoad(hint.Points.Span);
            var values = PointValues.Of(batch, hint.Version, node.Points.Map.Placement);
            if (!Has(target, values))
            {
                throw new OracleViolation($"n{node.Index} gave up write {values[0].Value.Number}, which it kept for n{target}, and n{target} has not got it");
            }
        }
    }

    /// <summary>A client is told whether its points are written.</summary>
    /// <exception cref="OracleViolation">They are said to be, and too few have them.</exception>
    public void Decided(SimulatedNode node, WrittenPoints written, ReplicationResult result)
    {
        world.Note("points", node.Index, -1, (ulong)written.Values[0].Value.Number, $"write {written.Values[0].Value.Number}: {result.Copies} of {result.Needed} copies, {written.Level}");
        if (!result.IsQuorumReached)
        {
            world.Counts.Add(SimulationCounts.Progress.PointsRefused);
            return;
        }

        int[] owners = [.. written.Owners.Select(PointMap.NodeOf).Where(owner => Has(owner, written.Values))];
        var needed = Consistencies.CopiesOf(written.Level, written.Owners.Count);
        var copies = owners.Length + (written.Level == Consistency.Any ? written.Hints.Count : 0);
        if (copies < needed)
        {
            throw new OracleViolation($"n{node.Index} acknowledged write {written.Values[0].Value.Number} of level {written.Level}, and {copies} of {written.Owners.Count} owners have it, not {needed}");
        }

        written.Holders = owners;
        _acknowledged.Add(written);
        world.Counts.Add(SimulationCounts.Progress.AcknowledgedPoints(written.Level), written.Values.Count);
    }

    /// <summary>A process has started on its disk. What it found there it also keeps, though nobody may have been told so.</summary>
    /// <exception cref="OracleViolation">Something is not there that was.</exception>
    public void Started(SimulatedNode node)
    {
        var shown = Shown(node);
        if (_kept[node.Index].Where(kept => !shown.TryGetValue(kept.Key, out var value) || value.CompareTo(kept.Value) < 0).Select(kept => kept.Value.Number).Order().ToList() is { Count: > 0 } lost)
        {
            throw new OracleViolation($"n{node.Index} had write {lost[0]} on its disk, and has lost it in a crash");
        }

        _kept[node.Index] = shown;
    }

    /// <summary>Lets nodes compare until all owners have what was acknowledged, and the same.</summary>
    /// <exception cref="OracleViolation">That does not end in time.</exception>
    public void AwaitAgreement()
    {
        for (var end = world.Now + Settled; Problem() is { } problem;)
        {
            if (world.Now >= end)
            {
                throw new OracleViolation($"points differ {Settled.TotalSeconds:F0} s after healing: {problem}");
            }

            world.RunUntil(world.Now + Pause);
            world.Workload.CheckAnswers();
        }

        world.Counts.Add(SimulationCounts.Progress.PointsJudged, _acknowledged.Sum(written => written.Values.Count));
    }

    private static void Raise(Dictionary<PointCell, PointValue> values, IEnumerable<(PointCell Cell, PointValue Value)> by)
    {
        foreach (var (cell, value) in by)
        {
            if (!values.TryGetValue(cell, out var known) || known.CompareTo(value) < 0)
            {
                values[cell] = value;
            }
        }
    }

    private bool Has(int node, IReadOnlyList<(PointCell Cell, PointValue Value)> values) =>
        values.All(each => _kept[node].TryGetValue(each.Cell, out var kept) && kept.CompareTo(each.Value) >= 0);

    private Dictionary<PointCell, PointValue> Shown(SimulatedNode node) =>
        PointValues.In(node.Points.Store).ToDictionary(shown => shown.Key, shown => new PointValue(_versions[shown.Value], shown.Value));

    private string? Problem()
    {
        var living = world.Nodes.Where(node => node is { Up: true, Gone: false }).ToList();
        foreach (var shard in world.Points.Map.Of(0).Shards)
        {
            var owners = living.FindAll(node => Owns(node, shard.Id));
            var digests = owners.ConvertAll(owner => owner.Points.Store.DigestWindows(shard.Id, ulong.MaxValue));
            if (digests.FindIndex(digest => !digest.SequenceEqual(digests[0])) is >= 0 and var other)
            {
                return $"n{owners[0].Index} and n{owners[other].Index} have different points of shard {shard.Id}";
            }

            if (owners.Select(owner => PointQueries.Answer(owner.Points.Store, shard.Id)).Distinct().Count() > 1)
            {
                return $"the owners of shard {shard.Id} answer a query differently";
            }
        }

        var highest = Highest(living);
        return living.Select(node => Wrong(node, highest)).FirstOrDefault(problem => problem is not null);
    }

    private bool IsThere(int node) => !world.Nodes[node].Gone;

    private static bool Owns(SimulatedNode node, int shard) => node.Points.Map.Holds(shard);

    /// <summary>What owners must show: of each cell the highest version that a living one ever kept, or that was acknowledged and not lost with all who had it.</summary>
    private Dictionary<PointCell, PointValue> Highest(List<SimulatedNode> living)
    {
        var highest = new Dictionary<PointCell, PointValue>();
        foreach (var node in living)
        {
            Raise(highest, _kept[node.Index].Select(kept => (kept.Key, kept.Value)));
        }

        foreach (var written in _acknowledged.Where(written => written.Holders.Any(IsThere) || written.Hints.Any(hint => IsThere(hint.By) && IsThere(hint.For))))
        {
            Raise(highest, written.Values);
        }

        return highest;
    }

    private string? Wrong(SimulatedNode node, Dictionary<PointCell, PointValue> highest)
    {
        var shown = Shown(node);
        foreach (var (cell, value) in highest.Where(each => Owns(node, each.Key.Shard)))
        {
            if (!shown.Remove(cell, out var found) || found != value)
            {
                return $"n{node.Index} shows write {found.Number} where {value.Number} has the highest version";
            }
        }

        return shown.Count > 0 ? $"n{node.Index} has {shown.Count} values that it should not" : null;
    }
}
