using Trefoil.ControlPlane.Placement;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>The leader runs placement in a managed cluster, and replica migration in a manual one.</summary>
internal sealed class KeyPlacement(
    LocalMember local, MemberDirectory members, RaftGroup group, VoterChanges voters, Proposals proposals)
{
    private static readonly TimeSpan OrphanCheck = TimeSpan.FromMilliseconds(500);

    private readonly SortedDictionary<NodeId, TimeSpan> _orphanSince = [];
    private readonly PlacementController _controller = new();
    private TimeSpan _nextOrphanCheck;

    /// <summary>
    /// A step is appended directly behind the topology that it was planned on and never retried, so it is applied to
    /// that topology or not at all.
    /// </summary>
    public void Place(bool isOffered)
    {
        var (topology, wallMs) = (local.Topology, local.WallMs);
        if (group.IsLeader && !isOffered && group.Node!.LastIndex == topology.Version && topology.IsManaged()
            && !(topology.IsUnopened() && LacksVoters())
            && _controller.Tick(local.Now, wallMs, topology, ConditionOf) is { } step
            && !voters.HoldsBack(step.Command))
        {
            local.Note(ControlEvent.Placement, step.Description);
            var command = step.Command with { Request = local.NextRequest() };
            proposals.AppendAsLeader(command, TopologyCommandCodec.Encode(command));
        }
    }

    public void MigrateReplicas()
    {
        if (!group.IsLeader || local.Topology.IsManaged())
        {
            _orphanSince.Clear();
            return;
        }

        if (local.Now < _nextOrphanCheck)
        {
            return;
        }

        _nextOrphanCheck = local.Now + OrphanCheck;
        var orphans = ReplicaMigration.Orphans(local.Topology, members.IsAlive).ToList();
        foreach (var gone in _orphanSince.Keys.Where(id => !orphans.Exists(shard => shard.Id == id)).ToArray())
        {
            _orphanSince.Remove(gone);
        }

        foreach (var orphan in orphans)
        {
            _orphanSince.TryAdd(orphan.Id, local.Now);
            if (local.Now - _orphanSince[orphan.Id] >= local.Config.OrphanStability
                && !proposals.Has<TopologyCommand.Replicate>()
                && ReplicaMigration.Spare(local.Topology, members.IsAlive) is { } spare)
            {
                local.Note(ControlEvent.ReplicaMoves, $"{spare.Id} to shard {orphan.Id}, which has no living replica");
                proposals.Propose(new TopologyCommand.Replicate(local.NextRequest(), spare.Id, orphan.Primary));
            }
        }
    }

    private bool LacksVoters() => group.Node!.Configuration is { IsJoint: true } or { Incoming.Count: 1 }
        && local.Topology.Machines.Count(node => ConditionOf(node.Id) != NodeCondition.Lost) >= 3;

    private NodeCondition ConditionOf(NodeId node) => members.AwaySince(node) is not { } since
        ? members.IsAlive(node) ? NodeCondition.Up : NodeCondition.Down
        : (local.Now - since).TotalSeconds < PlacementSettings.ReplaceAfter.In(local.Topology) ? NodeCondition.Down
        : NodeCondition.Lost;
}
