using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>
/// The leader's side of failover. When a lease runs out it commits a new epoch. The shard's members fence their logs
/// and report their positions, and the best is promoted.
/// </summary>
internal sealed class ShardElections(
    LocalMember local, MemberDirectory members, RaftGroup group, LeaseGranter leases, Proposals proposals)
{
    private readonly SortedDictionary<NodeId, ShardVotes> _votes = [];

    public void TakeLeaseRequest(PeerIdentity from, ControlMessage.LeaseRequest request)
    {
        if (!group.IsLeader || leases.ShardOf(from, request) is not { } shard)
        {
            return; // It will see why in its topology.
        }

        if (request.MayBegin)
        {
            leases.Enqueue(from, request);
        }
        else
        {
            Begin(shard); // A restarted primary may have lost part of its log, so it is one candidate among others.
        }
    }

    public void TakePosition(NodeId from, ControlMessage.ShardPosition told)
    {
        if (!group.IsLeader || local.Topology.FindShard(told.Shard) is not { IsElecting: true } shard
            || shard.Epoch != told.Epoch || local.Topology.Find(from)?.ShardId != shard.Id)
        {
            return; // The leader may not have applied the election yet: the member reports again.
        }

        if (!_votes.TryGetValue(shard.Id, out var votes) || votes.Epoch != shard.Epoch)
        {
            _votes[shard.Id] = votes = new ShardVotes(shard.Epoch, local.Now);
        }

        votes.Positions[from] = told.Position;
    }

    /// <summary>Ends the elections that can be decided.</summary>
    public void Decide()
    {
        if (!group.IsLeader || _votes.Count == 0)
        {
            return;
        }

        var (map, now) = (local.Topology, local.Now);
        foreach (var (id, votes) in _votes.ToArray())
        {
            if (map.FindShard(id) is not { IsElecting: true } shard || shard.Epoch != votes.Epoch)
            {
                _votes.Remove(id);
            }
            else if (ElectionRules.Decide(
                shard, votes, leases.IsOver(id), members.IsAlive, now, map.IsVacant(shard),
                map.MembersOf(shard).Select(member => member.Id)) is { } won
                && !proposals.Has<TopologyCommand.Promote>(promote => promote.Shard == id))
            {
                Promote(shard, won);
            }
        }
    }

    /// <summary>Begins an election wherever a primary's lease has run out and a replica could serve.</summary>
    public void ReplaceSilentPrimaries()
    {
        foreach (var shard in group.IsLeader ? local.Topology.Shards : [])
        {
            if (!shard.IsElecting && shard.ReplicaSet.Count > 1 && leases.HasTimedOut(shard))
            {
                Begin(shard);
            }
        }
    }

    public void OnLeadershipChanged() => _votes.Clear();

    /// <summary>A possible loss is committed first, so that no primary serves before it is on record.</summary>
    private void Promote(ShardRecord shard, ElectionOutcome won)
    {
        var holdsKeys = local.Topology.HoldsKeys(shard);
        if (won.LacksWitnesses && holdsKeys)
        {
            var nowMs = local.Config.StartedAtMs + (long)local.Now.TotalMilliseconds;
            proposals.Propose(new PossibleLoss(shard.Id, shard.Epoch, nowMs).Command(local.NextRequest()));
        }

        local.Note(ControlEvent.Promoting, won.Describe(shard, holdsKeys));
        proposals.Propose(
            new TopologyCommand.Promote(local.NextRequest(), shard.Id, shard.Epoch, won.Winner, won.ReplicaSet));
    }

    private void Begin(ShardRecord shard)
    {
        if (!proposals.IsFull && !proposals.Has<TopologyCommand.BeginElection>(begin => begin.Shard == shard.Id))
        {
            local.Note(ControlEvent.ElectionBegins, $"shard {shard.Id} after epoch {shard.Epoch} of {shard.Primary}");
            proposals.Propose(new TopologyCommand.BeginElection(
                local.NextRequest(), shard.Id, shard.Epoch, NodeId.None, IsForced: false));
        }
    }
}
