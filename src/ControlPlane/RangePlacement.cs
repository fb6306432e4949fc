using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;

namespace Trefoil.ControlPlane;

/// <summary>
/// The ranges of one kind. A member announces whether it stores them; the leader assigns owners as
/// <see cref="RangeController"/> decides.
/// </summary>
internal sealed class RangePlacement(
    RangeKind kind, LocalMember local, MemberDirectory members, RaftGroup group, VoterChanges voters,
    Proposals proposals)
{
    /// <summary>How often health is checked while the topology stays as it is.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    /// <summary>The same while the <see cref="Fence"/> holds a change back.</summary>
    private static readonly TimeSpan FenceInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>A node that is dead for this long is no longer the first to be asked for its time series.</summary>
    private static readonly TimeSpan AwayAfter = TimeSpan.FromSeconds(5);

    // Null until this process knows: what its record says from before stays until then.
    private bool? _keeps;

    // How this node's points are placed already, if a topology can say so: a cluster file may have more shards.
    private ShardPlacement? _placed;

    // What was checked last: slots may change a thousand times a second, these do not.
    private (MetaRange Map, IReadOnlyList<NodeRecord> Nodes, IReadOnlyList<Setting> Settings) _checked;
    private TimeSpan _nextCheck;

    public OwnerFence Fence { get; } = new(kind, local, members);

    public void Configure(ControlInput.KeepsRanges told) =>
        (_keeps, _placed) = (told.Keeps, told.Placement is { ShardCount: <= MetaRange.MaxShards } at ? at : null);

    public void Tick(bool isOffered)
    {
        if (!isOffered && _keeps is { } keeps && local.Topology.Find(local.Id) is { } self && self.Keeps(kind) != keeps
            && !proposals.Has<TopologyCommand.KeepRanges>(keep => keep.Kind == kind))
        {
            proposals.Propose(new TopologyCommand.KeepRanges(local.NextRequest(), kind, local.Id, keeps));
        }

        if (!group.IsLeader)
        {
            members.ForgetUnheard();
            return;
        }

        AssignOwners(local.Topology);
        if (kind == RangeKind.TimeSeries && local.Topology.Placement is not null)
        {
            MarkAway();
        }
    }

    private void AssignOwners(Topology topology)
    {
        var map = topology.MapOf(kind);
        var seen = (map, topology.Machines, topology.Settings);
        var isQuiet = seen == _checked;
        if ((local.Now < _nextCheck && isQuiet) || IsChanging())
        {
            return;
        }

        (_checked, _nextCheck) = (seen, local.Now + CheckInterval);

        // While a cluster forms, the first node with points would be their only owner until others have caught up.
        var isForming = kind == RangeKind.TimeSeries && topology.Machines.Count > 1 && !isQuiet;
        if (map.ShardCount == 0 && (isForming || !topology.Machines.Any(node => node.Keeps(kind))))
        {
            return;
        }

        var settings = RangeSettings.Of(topology, kind);
        settings = settings with { Shards = _placed?.ShardCount ?? settings.Shards };
        var nodes = Candidates(topology, settings.ReplaceAfter);
        if (map.ShardCount > 0)
        {
            Fence.BeginCheck();
            var moves = RangeController.Next(map, nodes, settings, Fence.MayDrop);
            _nextCheck = Fence.IsWaiting ? local.Now + FenceInterval : _nextCheck;
            foreach (var (range, owners) in moves)
            {
                proposals.Propose(
                    new TopologyCommand.MoveRange(local.NextRequest(), range.Id, range.Generation, owners));
            }
        }
        else if (nodes.Count >= topology.MinCopies(kind) && RangeController.First(nodes, settings) is { } shards)
        {
            proposals.Propose(kind == RangeKind.Assertions
                ? new TopologyCommand.DefineRanges(local.NextRequest(), shards)
                : new TopologyCommand.DefineTimeSeries(
                    local.NextRequest(), _placed?.Strategy ?? PointSettings.StrategyOf(topology), shards));
        }
    }

    /// <summary>The next check must see what became of the last one's changes.</summary>
    private bool IsChanging() => kind == RangeKind.Assertions
        ? proposals.Has<TopologyCommand.DefineRanges>() || proposals.Has<TopologyCommand.MoveRange>(m => !IsShard(m))
        : proposals.Has<TopologyCommand.DefineTimeSeries>() || proposals.Has<TopologyCommand.MoveRange>(IsShard);

    private bool IsShard(TopologyCommand.MoveRange move) => local.Topology.TimeSeries.Find(move.Range) is not null;

    /// <summary>Commits which nodes are unreachable, so that all members agree on time-series primaries.</summary>
    private void MarkAway()
    {
        foreach (var node in local.Topology.Machines)
        {
            var isAway = node.KeepsTimeSeries && local.Now - members.AwaySince(node.Id) >= AwayAfter;
            if (node.IsAway != isAway && !proposals.Has<TopologyCommand.MarkAway>(mark => mark.Node == node.Id))
            {
                proposals.Propose(new TopologyCommand.MarkAway(local.NextRequest(), node.Id, isAway));
            }
        }
    }

    private List<RangeCandidate> Candidates(Topology topology, TimeSpan replaceAfter) =>
    [
        // A leaving node is an owner only for as long as the nodes that stay lack copies.
        .. from node in topology.Machines
           where node.Keeps(kind) && (!topology.IsLeaving(node.Id) || topology.RangesNeeding(node.Id) > 0)
           let isGone = local.Now - members.AwaySince(node.Id) >= replaceAfter
           let isAlive = !isGone && members.IsAlive(node.Id) && !voters.IsLeaving(node.Id)
           select new RangeCandidate(node.Id, node.Zone, isAlive, isGone || topology.IsDraining(node.Id)),
    ];
}
