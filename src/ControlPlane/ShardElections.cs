using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>
/// The leader's side of failover. When a primary is missed or its lease runs out, it commits a new epoch. The shard's
/// members fence their logs and report their positions, and the best is promoted.
/// </summary>
internal sealed class ShardElections(
    LocalMember local, MemberDirectory members, RaftGroup group, LeaseGranter leases, Proposals proposals)
{
    private readonly SortedDictionary<NodeId, ShardVotes> _votes = [];
    private readonly MissedPrimaries _missed = new(local, members);

    // Each shard's last election that this leader began on its replicas' reports. Its old primary relies on promises.
    private readonly SortedDictionary<NodeId, ulong> _early = [];

    /// <summary>When this leader's own promise ends, if an election waits for that.</summary>
    public TimeSpan Deadline { get; private set; } = TimeSpan.MaxValue;

    public void TakeMissed(NodeId from, ControlMessage.PrimaryMissed missed)
    {
        if (group.IsLeader && local.Topology.ShardOf(from) is { IsElecting: false } shard
            && shard.Epoch == missed.Epoch)
        {
            _missed.Take(from, missed.Epoch);
            ReplaceIfSilent(shard);
        }
    }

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
        Deadline = TimeSpan.MaxValue;
        if (!group.IsLeader || _votes.Count == 0)
        {
            return;
        }

        var map = local.Topology;
        foreach (var (id, votes) in _votes.ToArray())
        {
            if (map.FindShard(id) is not { IsElecting: true } shard || shard.Epoch != votes.Epoch)
            {
                _votes.Remove(id);
            }
            else if (OutcomeOf(shard, votes) is { } won
                && !proposals.Has<TopologyCommand.Promote>(promote => promote.Shard == id))
            {
                Promote(shard, won);
            }
        }
    }

    public void ReplaceSilentPrimaries()
    {
        foreach (var shard in group.IsLeader ? local.Topology.Shards : [])
        {
            ReplaceIfSilent(shard);
        }

        if (_missed.Any)
        {
            _missed.DropOld();
        }
    }

    public void OnLeadershipChanged()
    {
        _votes.Clear();
        _early.Clear();
    }

    /// <summary>
    /// Begins an election if the primary is gone or its lease has run out, and a replica could serve.
    /// </summary>
    private void ReplaceIfSilent(ShardRecord shard)
    {
        var isGone = _missed.Any && shard.Mode != ReplicationMode.Asynchronous && _missed.IsGone(shard);
        if (!shard.IsElecting && shard.ReplicaSet.Count > 1 && (isGone || leases.IsOver(shard.Id))
            && leases.HasTimedOut(shard))
        {
            Begin(shard, isEarly: isGone);
        }
    }

    private ElectionOutcome? OutcomeOf(ShardRecord shard, ShardVotes votes)
    {
        // Members keep their promises only while the election has no candidate, so its record must be as it began.
        var isEarly = _early.GetValueOrDefault(shard.Id) == shard.Epoch && shard.ConfigVersion == shard.Epoch
            && shard.Mode != ReplicationMode.Asynchronous;
        var (map, promised) = (local.Topology, leases.PromisedUntil(shard.Id));
        Deadline = isEarly && promised > local.Now && promised < Deadline ? promised : Deadline;
        return ElectionRules.Decide(
            shard, votes, leases.IsOver(shard.Id) || (isEarly && local.Now >= promised),
            member => members.IsAlive(member) && !(isEarly && member == shard.Primary), local.Now, map.IsVacant(shard),
            map.MembersOf(shard).Select(member => member.Id), member => PrimaryPreference.RankOf(map, member));
    }

    /// <summary>A possible loss is committed first, so that no primary serves before it is on record.</summary>
    private void Promote(ShardRecord shard, ElectionOutcome won)
    {
        var holdsKeys = local.Topology.HoldsKeys(shard);
        if (won.LacksWitnesses && holdsKeys)
        {
            proposals.Propose(new PossibleLoss(shard.Id, shard.Epoch, local.WallMs).Command(local.NextRequest()));
        }

        local.Note(ControlEvent.Promoting, won.Describe(shard, holdsKeys));
        proposals.Propose(
            new TopologyCommand.Promote(local.NextRequest(), shard.Id, shard.Epoch, won.Winner, won.ReplicaSet));
    }

    private void Begin(ShardRecord shard, bool isEarly = false)
    {
        if (!proposals.IsFull && !proposals.Has<TopologyCommand.BeginElection>(begin => begin.Shard == shard.Id))
        {
            local.Note(ControlEvent.ElectionBegins, $"shard {shard.Id} after epoch {shard.Epoch} of {shard.Primary}");
            proposals.Propose(
                new TopologyCommand.BeginElection(
                    local.NextRequest(), shard.Id, shard.Epoch, NodeId.None, IsForced: false),
                then: result => _early[shard.Id] = isEarly && result is CommandResult.Done done ? done.Value : 0);
        }
    }
}
