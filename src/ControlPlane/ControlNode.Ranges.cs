using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;

namespace Trefoil.ControlPlane;

/// <summary>Members say what they keep; the leader gives them ranges of it, as <see cref="RangeController"/> decides.</summary>
public sealed partial class ControlNode
{
    /// <summary>How often health is looked at again while the topology stays as it is.</summary>
    private static readonly TimeSpan RangeCheck = TimeSpan.FromSeconds(2);

    /// <summary>Who is dead for so long is no longer the first to be asked for its shards of time series.</summary>
    private static readonly TimeSpan AwayAfter = TimeSpan.FromSeconds(5);

    private readonly RangeDuty[] _rangeDuties = [.. Enum.GetValues<RangeKind>().Select(kind => new RangeDuty(kind))];

    /// <summary>Members of which this process has heard nothing, and since when it has missed them as leader: who died before it started is never reported to it.</summary>
    private readonly SortedDictionary<NodeId, TimeSpan> _unheard = [];

    private void AnnounceRanges(RangeDuty duty, List<ControlEffect> effects)
    {
        if (_offer is null && duty.Keeps is { } keeps
            && _machine.Topology.Find(_identity.Node) is { } self && self.Keeps(duty.Kind) != keeps
            && !IsProposed<TopologyCommand.KeepRanges>(keep => keep.Kind == duty.Kind))
        {
            ProposeQuietly(new TopologyCommand.KeepRanges(NextRequest(), duty.Kind, _identity.Node, keeps), effects);
        }
    }

    private void ControlRanges(RangeDuty duty, List<ControlEffect> effects)
    {
        if (!IsLeader)
        {
            _unheard.Clear();
            return;
        }

        var topology = _machine.Topology;
        var map = topology.MapOf(duty.Kind);
        var seen = (map, topology.Nodes, topology.Settings);
        if ((_now < duty.NextCheck && seen == duty.Checked) || IsChanging(duty.Kind))
        {
            return;
        }

        var isQuiet = seen == duty.Checked;
        (duty.Checked, duty.NextCheck) = (seen, _now + RangeCheck);
        if (map.ShardCount == 0 && (!topology.Nodes.Any(node => node.Keeps(duty.Kind)) || (duty.Kind == RangeKind.TimeSeries && topology.Nodes.Count > 1 && !isQuiet)))
        {
            return; // While a cluster forms, the first who keeps points would be their only owner until others have caught up.
        }

        var settings = RangeSettings.Of(topology, duty.Kind);
        settings = settings with { Shards = duty.Placement?.ShardCount ?? settings.Shards };
        var members = RangeCandidates(topology, duty.Kind, settings.ReplaceAfter);
        if (map.ShardCount > 0)
        {
            foreach (var (range, owners) in RangeController.Next(map, members, settings))
            {
                ProposeQuietly(new TopologyCommand.MoveRange(NextRequest(), range.Id, range.Generation, owners), effects);
            }
        }
        else if (members.Count >= topology.MinCopies(duty.Kind) && RangeController.First(members, settings) is { } shards)
        {
            ProposeQuietly(
                duty.Kind == RangeKind.Assertions
                    ? new TopologyCommand.DefineRanges(NextRequest(), shards)
                    : new TopologyCommand.DefineTimeSeries(NextRequest(), duty.Placement?.Strategy ?? PointSettings.StrategyOf(topology), shards),
                effects);
        }
    }

    /// <summary>One look at a kind after the other: the next one must see what became of this one's changes.</summary>
    private bool IsChanging(RangeKind kind) => kind == RangeKind.Assertions
        ? IsProposed<TopologyCommand.DefineRanges>(_ => true) || IsProposed<TopologyCommand.MoveRange>(move => !IsShard(move.Range))
        : IsProposed<TopologyCommand.DefineTimeSeries>(_ => true) || IsProposed<TopologyCommand.MoveRange>(move => IsShard(move.Range));

    private bool IsShard(ulong range) => _machine.Topology.TimeSeries.Find(range) is not null;

    /// <summary>Commits who has gone for longer than a moment, so that all members have the same primaries of time series.</summary>
    private void MarkAway(List<ControlEffect> effects)
    {
        if (!IsLeader || _machine.Topology.Placement is null)
        {
            return;
        }

        foreach (var node in _machine.Topology.Nodes)
        {
            var isAway = node.KeepsTimeSeries && AwaySince(node.Id) is { } since && _now - since >= AwayAfter;
            if (node.IsAway != isAway && !IsProposed<TopologyCommand.MarkAway>(mark => mark.Node == node.Id))
            {
                ProposeQuietly(new TopologyCommand.MarkAway(NextRequest(), node.Id, isAway), effects);
            }
        }
    }

    private List<RangeCandidate> RangeCandidates(Topology topology, RangeKind kind, TimeSpan replaceAfter) =>
    [
        // A leaving node is an owner only for as long as the nodes that stay lack copies.
        .. topology.Nodes.Where(node => node.Keeps(kind))
            .Where(node => !topology.IsLeaving(node.Id) || topology.RangesNeeding(node.Id) > 0).Select(node =>
        {
            var isGone = AwaySince(node.Id) is { } since && _now - since >= replaceAfter;
            var isAlive = !isGone && IsAlive(node.Id) && !_leaving.ContainsKey(node.Id);
            return new RangeCandidate(node.Id, node.Zone, isAlive, isGone || topology.IsDraining(node.Id));
        }),
    ];

    private TimeSpan? AwaySince(NodeId node)
    {
        if (node == _identity.Node || _health.ContainsKey(node))
        {
            _unheard.Remove(node);
            return _health.TryGetValue(node, out var health) && health.State == PeerHealth.Dead ? health.Since : null;
        }

        _unheard.TryAdd(node, _now);
        return _unheard[node];
    }

    /// <summary>A command of this node's own: if it fails, whoever wanted it looks again.</summary>
    private void ProposeQuietly(TopologyCommand command, List<ControlEffect> effects) =>
        Start(new Pending(command, Timeout(command)) { Then = static (_, _) => { } }, effects);

    /// <summary>What this node does about one kind of range.</summary>
    private sealed class RangeDuty(RangeKind kind)
    {
        public RangeKind Kind { get; } = kind;

        /// <summary>Null until this process knows: what its record says from before stays until then.</summary>
        public bool? Keeps { get; private set; }

        /// <summary>How this node's points are placed already, if a topology can say so: a cluster file may have more shards.</summary>
        public ShardPlacement? Placement { get; private set; }

        public TimeSpan NextCheck { get; set; }

        /// <summary>What was looked at last: slots may change a thousand times a second, these do not.</summary>
        public (MetaRange Map, IReadOnlyList<NodeRecord> Nodes, IReadOnlyList<Setting> Settings) Checked { get; set; }

        public void Tell(ControlInput.KeepsRanges told) => (Keeps, Placement) = (told.Keeps, told.Placement is { ShardCount: <= MetaRange.MaxShards } placed ? placed : null);
    }
}
