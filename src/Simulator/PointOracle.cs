using Trefoil.Primitives;
using Trefoil.Replication.Quorums;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.Simulator.Clients;
using Trefoil.Simulator.Nodes;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Cluster.Messages;
using Trefoil.TimeSeries.Model;

namespace Trefoil.Simulator;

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
/// Where points follow the topology, the removal of a node excuses nothing, and a wiped disk only the writes that were
/// acknowledged with a single copy. A call by an old map may reach the successor of a wiped node, which then holds that
/// node's copy.
/// </remarks>
internal sealed class PointOracle(Simulation world)
{
    /// <summary>Owners must converge within this time after the faults end.</summary>
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly Dictionary<long, ulong> _versions = []; // by number of the write
    private readonly Dictionary<PointCell, PointValue>[] _kept = [.. world.Nodes.Select(_ => new Dictionary<PointCell, PointValue>())]; // by node
    private readonly List<WrittenPoints> _acknowledged = [];
    private readonly Dictionary<PointCell, PointValue>[] _dropped =
        [.. world.Nodes.Select(_ => new Dictionary<PointCell, PointValue>())]; // by node

    private readonly List<(int By, NodeId For, (PointCell Cell, PointValue Value) First)> _undelivered = [];
    private (int Node, int Successor)? _wiped;

    private PointMap Map => world.Points.Map;

    /// <summary>Records a client write that is in flight.</summary>
    public WrittenPoints Written(
        IReadOnlyList<(PointCell Cell, PointValue Value)> values, ShardRouter map, OwnerGroup group, Consistency? asked)
    {
        _versions[values[0].Value.Number] = values[0].Value.Version;

        // In a managed cluster in quorum mode, "all" promises no more than a quorum.
        var isQuorum = asked == Consistency.All && map is { MinCopies: > 1, Mode: ReplicationMode.Quorum };
        var level = isQuorum ? Consistency.Quorum : asked ?? Consistencies.Of(map.Mode);
        return new WrittenPoints(values, group, level, map.MinCopies);
    }

    /// <summary>A machine loses its disk, and an empty one takes its address.</summary>
    public void Wiped(SimulatedNode node, SimulatedNode successor) => _wiped = (node.Index, successor.Index);

    /// <summary>A machine's points were replaced by older ones. Its next start shows which it has.</summary>
    public void RolledBack(SimulatedNode node)
    {
        Raise(_dropped[node.Index], _kept[node.Index].Select(kept => (kept.Key, kept.Value)));
        _kept[node.Index].Clear();
    }

    /// <summary>An acknowledged write that fewer than two machines have; null if there is none.</summary>
    public string? SingleCopy() => _acknowledged.SelectMany(written => written.Values)
        .Where(each => _kept.Count(kept => Covers(kept, each)) < 2)
        .Select(each => $"the points of write {each.Value.Number}").FirstOrDefault();

    /// <summary>Checks a node's drop of a shard's points.</summary>
    /// <exception cref="OracleViolation">An owner lacks them.</exception>
    public void Dropped(SimulatedNode node, Shard shard)
    {
        world.Note("points", node.Index, -1, (ulong)shard.Id, $"dropped shard {shard.Id}");
        world.Counts.Add(SimulationCounts.Progress.PointShardsHandedOver);
        foreach (var (cell, value) in _kept[node.Index].Where(kept => kept.Key.Shard == shard.Id).ToList())
        {
            RequireAt(shard.Owners, node, (cell, value), $"of shard {shard.Id}");
            Raise(_dropped[node.Index], [(cell, value)]);
            _kept[node.Index].Remove(cell);
        }
    }

    /// <summary>Records that points are durable on a node.</summary>
    public void Kept(SimulatedNode node, IReadOnlyList<(PointCell Cell, PointValue Value)> values) => Raise(_kept[node.Index], values);

    /// <summary>Whether a value, or a newer one, is durable and visible on a node now.</summary>
    public bool Keeps(SimulatedNode node, (PointCell Cell, PointValue Value) each) => Covers(_kept[node.Index], each);

    /// <summary>Records that a node stored a durable hint for the points, or had no space for it.</summary>
    public void Hinted(SimulatedNode node, WrittenPoints written, NodeId target, bool isKept)
    {
        world.Counts.Add(isKept ? SimulationCounts.Progress.PointHintsKept : SimulationCounts.Progress.PointHintsRefused);
        if (isKept)
        {
            written.Hints.Add((node.Index, Map.NodeOf(target)));
            _undelivered.Add((node.Index, target, written.Values[0]));
        }
    }

    /// <summary>Called when a node's hint store is empty.</summary>
    /// <exception cref="OracleViolation">A hint was never delivered.</exception>
    public void HasNoHints(SimulatedNode node)
    {
        // Without a control plane nothing replaces a node that is gone, and its hints expire.
        if (world.Points.FollowsTopology && _undelivered.FindIndex(hint => hint.By == node.Index) is >= 0 and var at)
        {
            var (_, target, (_, value)) = _undelivered[at];
            throw new OracleViolation($"n{node.Index} lost its hint of write {value.Number} for n{Map.NodeOf(target)}");
        }
    }

    /// <summary>Checks a node's deletion of hints.</summary>
    /// <exception cref="OracleViolation">Their target lacks them, or an owner if the target was removed.</exception>
    public void GivenUp(SimulatedNode node, NodeId target, ShardRouter sentBy, IEnumerable<PointWrite> hints)
    {
        var (batch, isRemoved) = (new PointBatch(), sentBy.Find(target) is null);
        foreach (var hint in hints)
        {
            batch.TryLoad(hint.Points.Span);
            var values = PointValues.Of(batch, hint.Version, Map.Placement);
            foreach (var value in values)
            {
                var receivers = isRemoved ? sentBy.Shards[value.Cell.Shard].Owners : [target];
                RequireAt(receivers, node, value, $"as a hint for n{Map.NodeOf(target)}");
            }

            _undelivered.Remove((node.Index, target, values[0]));
            world.Counts.Add(isRemoved
                ? SimulationCounts.Progress.PointHintsRedirected
                : SimulationCounts.Progress.PointHintsDelivered);
        }
    }

    /// <summary>Checks the result of a client write.</summary>
    /// <exception cref="OracleViolation">It is acknowledged, but too few nodes have the points.</exception>
    public void Decided(SimulatedNode node, WrittenPoints written, ReplicationResult result)
    {
        world.Note("points", node.Index, -1, (ulong)written.Values[0].Value.Number, $"write {written.Values[0].Value.Number}: {result.Copies} of {result.Needed} copies, {written.Level}");
        if (!result.IsQuorumReached)
        {
            world.Counts.Add(SimulationCounts.Progress.PointsRefused);
            return;
        }

        var (owners, joining, _) = written.Group;
        var told = $"n{node.Index} acknowledged write {written.Values[0].Value.Number} of level {written.Level}";
        var needed = Consistencies.CopiesOf(written.Level, owners.Count);
        var hints = written.Level == Consistency.Any ? written.Hints.Count : 0;
        if (HoldersAmong(owners, written.Values).Count + hints is var copies && copies < needed)
        {
            throw new OracleViolation($"{told}, and {copies} of {owners.Count} owners have it, not {needed}");
        }

        written.Holders = HoldersAmong([.. owners, .. joining], written.Values);
        if (written.MinCopies > 1 && written.Holders.Count < written.MinCopies)
        {
            throw new OracleViolation($"{told}, and {written.Holders.Count} nodes have it, not {written.MinCopies}");
        }

        _acknowledged.Add(written);
        world.Counts.Add(SimulationCounts.Progress.AcknowledgedPoints(written.Level), written.Values.Count);
    }

    /// <summary>Checks a recovery. From now on the node must keep all it recovered, acknowledged or not.</summary>
    /// <exception cref="OracleViolation">A durable point is missing.</exception>
    public void Started(SimulatedNode node)
    {
        var shown = Shown(node);
        if (_kept[node.Index].Where(kept => !shown.TryGetValue(kept.Key, out var value) || value.CompareTo(kept.Value) < 0).Select(kept => kept.Value.Number).Order().ToList() is { Count: > 0 } lost)
        {
            throw new OracleViolation($"n{node.Index} had write {lost[0]} on its disk, and has lost it in a crash");
        }

        _kept[node.Index] = shown;
    }

    /// <summary>Runs anti-entropy repair until all owners are identical and have every acknowledged point.</summary>
    /// <exception cref="OracleViolation">They do not converge in time.</exception>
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

    private static bool Covers(Dictionary<PointCell, PointValue> values, (PointCell Cell, PointValue Value) each) =>
        values.TryGetValue(each.Cell, out var value) && value.CompareTo(each.Value) >= 0;

    /// <summary>True if the node has the value, or had it and handed it over.</summary>
    private bool Has(int node, (PointCell Cell, PointValue Value) each) =>
        Covers(_kept[node], each) || Covers(_dropped[node], each);

    /// <summary>The machines that have all values, at most one for each of these nodes.</summary>
    private List<int> HoldersAmong(IEnumerable<NodeId> nodes, IReadOnlyList<(PointCell Cell, PointValue Value)> values)
    {
        return [.. nodes.Select(Map.NodeOf)
            .Select(node => node == _wiped?.Node && !HasAll(node) ? _wiped.Value.Successor : node)
            .Where(HasAll).Distinct()];

        bool HasAll(int node) => values.All(each => Has(node, each));
    }

    private void RequireAt(
        IEnumerable<NodeId> receivers, SimulatedNode giver, (PointCell Cell, PointValue Value) each, string what)
    {
        if (receivers.FirstOrDefault(node => HoldersAmong([node], [each]).Count == 0) is { IsNone: false } lacking)
        {
            throw new OracleViolation(
                $"n{giver.Index} gave up write {each.Value.Number} {what}, and n{Map.NodeOf(lacking)} has not got it");
        }
    }

    private Dictionary<PointCell, PointValue> Shown(SimulatedNode node) =>
        PointValues.In(node.Points.Store).ToDictionary(shown => shown.Key, shown => new PointValue(_versions[shown.Value], shown.Value));

    private string? Problem()
    {
        var living = world.Nodes.Where(node => node is { Up: true, Gone: false }).ToList();
        foreach (var shard in Enumerable.Range(0, Map.Placement.ShardCount))
        {
            var owners = living.FindAll(node => Owns(node, shard));
            if (owners.Count == 0 && world.Points.FollowsTopology)
            {
                return $"shard {shard} has no owner";
            }

            var digests = owners.ConvertAll(owner => owner.Points.Store.DigestWindows(shard, ulong.MaxValue));
            if (digests.FindIndex(digest => !digest.SequenceEqual(digests[0])) is >= 0 and var other)
            {
                return $"n{owners[0].Index} and n{owners[other].Index} have different points of shard {shard}";
            }

            if (owners.Select(owner => PointQueries.Answer(owner.Points.Store, shard)).Distinct().Count() > 1)
            {
                return $"the owners of shard {shard} answer a query differently";
            }
        }

        var highest = Highest(living);
        return living.Select(node => Wrong(node, highest)).FirstOrDefault(problem => problem is not null);
    }

    private bool IsThere(int node) => !world.Nodes[node].Gone;

    private bool MustSurvive(WrittenPoints written) => !world.Points.FollowsTopology
        ? written.Holders.Any(IsThere) || written.Hints.Any(hint => IsThere(hint.By) && IsThere(hint.For))
        : written.Holders.Count > 1 || _wiped is not var (wiped, _)
            || !(written.Values.Any(each => Has(wiped, each)) || written.Hints.Any(hint => hint.By == wiped));

    private static bool Owns(SimulatedNode node, int shard) => node.Points.Map.Holds(shard);

    /// <summary>The expected value of each cell: the highest version that a surviving node ever stored, or that was
    /// acknowledged and not lost with all its holders.</summary>
    private Dictionary<PointCell, PointValue> Highest(List<SimulatedNode> living)
    {
        var highest = new Dictionary<PointCell, PointValue>();
        foreach (var node in living)
        {
            Raise(highest, _kept[node.Index].Select(kept => (kept.Key, kept.Value)));
        }

        foreach (var written in _acknowledged.Where(MustSurvive))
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
