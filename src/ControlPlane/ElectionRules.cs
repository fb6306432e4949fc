using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>Who serves next.</summary>
/// <param name="Winner">It.</param>
/// <param name="ReplicaSet">Those whose logs end where its own does: each of them holds every acknowledged record.</param>
/// <param name="MayLose">Records that somebody who answered has and the winner has not; above 0 only if an operator forced it.</param>
internal sealed record ElectionOutcome(NodeId Winner, IReadOnlyList<NodeId> ReplicaSet, ulong MayLose)
{
    /// <summary>How <see cref="Describe"/> ends if the election may lose writes.</summary>
    public const string MayBeLost = "may be lost";

    /// <summary>Too few members still had what they acknowledged, so nobody knows whether the winner has all of it.</summary>
    public bool LacksWitnesses { get; init; }

    /// <summary>One line for the log.</summary>
    public string Describe(ShardRecord shard, bool holdsKeys) =>
        $"{Winner} to lead shard {shard.Id} in epoch {shard.Epoch}, replica set of {ReplicaSet.Count}, before it {shard.Primary}"
        + (shard.IsForced ? $"; forced: at least {MayLose} records {MayBeLost}"
            : !LacksWitnesses ? ""
            : holdsKeys ? $"; too few witnesses: acknowledged writes {MayBeLost}"
            : "; too few witnesses, but the shard has no keys");
}

/// <summary>Decides elections: a pure function of the shard and of what its members said (correctness.md, 1).</summary>
/// <remarks>
/// An acknowledged record is held by `required` members of C. Any |C| − required + 1 of them include one that holds it, and since those are fenced, no more
/// records can be acknowledged behind the back of the election: so the highest (epoch, LSN) among them holds all. In asynchronous mode nobody was
/// promised anything: whoever answers within half a second is compared.
/// <para>Only witnesses count towards that number: members that still have all that they acknowledged. With too few of them
/// the election waits for every member of C, and takes the longest log.</para>
/// </remarks>
internal static class ElectionRules
{
    /// <summary>Asynchronous mode waits this long for members that seem alive, and a hand-over for its candidate.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);

    /// <summary>With enough answers, members that seem alive get this much longer: whoever is level with the winner stays in the replica set.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(100);

    /// <summary>The outcome; null while it is too early.</summary>
    /// <param name="shard">As committed, electing.</param>
    /// <param name="votes">What was said in its epoch.</param>
    /// <param name="isLeaseOver">Whether the old primary's lease has run out, or is of no use without promises.</param>
    /// <param name="isAlive">Whether a member seems alive.</param>
    /// <param name="now">The time.</param>
    /// <param name="isVacant">
    /// The shard has no slot and one member (<see cref="Topology.IsVacant"/>). Then half a copy wins as well: nobody can complete it, and whoever has it
    /// lets go of it as it begins.
    /// </param>
    /// <param name="members">All members of the shard; null: only those of the replica set.</param>
    /// <param name="rankOf">Decides between equal logs, lowest first; null: all are equal.</param>
    public static ElectionOutcome? Decide(
        ShardRecord shard, ShardVotes votes, bool isLeaseOver, Func<NodeId, bool> isAlive, TimeSpan now, bool isVacant = false,
        IEnumerable<NodeId>? members = null, Func<NodeId, long>? rankOf = null)
    {
        // Fenced itself, the old primary answers nobody any more: then its lease does not matter.
        if (!isLeaseOver && !votes.Positions.ContainsKey(shard.Primary))
        {
            return null;
        }

        if (shard.IsForced)
        {
            return votes.Positions.TryGetValue(shard.Candidate, out var forced) && (forced.IsUsable || isVacant) ? Outcome(shard, votes, shard.Candidate, forced) : null;
        }

        var answered = shard.ReplicaSet.Where(votes.Positions.ContainsKey).ToList();
        var witnesses = answered.FindAll(member => !votes.Positions[member].IsIncomplete);
        var missing = shard.ReplicaSet.Any(member => !votes.Positions.ContainsKey(member) && isAlive(member));
        var isAsynchronous = shard.Mode == ReplicationMode.Asynchronous;
        var needed = isAsynchronous ? 1 : ShardRecord.ToFence(shard.Mode, shard.ReplicaSet.Count);
        if (isAsynchronous ? answered.Count == 0 || (missing && now - votes.Since < Patience)
            : witnesses.Count < needed && answered.Count < shard.ReplicaSet.Count)
        {
            return null;
        }

        votes.EnoughSince ??= now;

        // A hand-over names its candidate: decided without it, the shard would have paused for nothing. It was level a moment ago, whoever suspects it now.
        var awaitsCandidate = shard.ReplicaSet.Contains(shard.Candidate) && !votes.Positions.ContainsKey(shard.Candidate);
        if ((missing || awaitsCandidate) && now - votes.EnoughSince < (awaitsCandidate ? Patience : Grace))
        {
            return null;
        }

        // Where copies count unsynced, the primary has all that it acknowledged.
        var lacksWitnesses = witnesses.Count < needed && !witnesses.Contains(shard.Primary);
        var best = answered.Select(member => votes.Positions[member]).Max();
        if (lacksWitnesses)
        {
            // A member outside the set may have what the set has lost. Another epoch could be another shard's.
            var outsiders = (members ?? []).Except(shard.ReplicaSet).ToList();
            if (outsiders.Exists(member => !votes.Positions.ContainsKey(member) && isAlive(member))
                && now - votes.EnoughSince < Patience)
            {
                return null;
            }

            answered.AddRange(outsiders.Where(member => votes.Positions.TryGetValue(member, out var other)
                && other.IsUsable && other.Epoch == best.Epoch && other.Epoch > 0 && other > best));
            best = answered.Select(member => votes.Positions[member]).Max();
        }

        var winner = answered
            .Where(member => votes.Positions[member].CompareTo(best) == 0 && (votes.Positions[member].IsUsable || isVacant))
            .OrderBy(member => (member != shard.Candidate, rankOf?.Invoke(member) ?? 0, member != shard.Primary))
            .Cast<NodeId?>()
            .FirstOrDefault();
        return winner is { } chosen ? Outcome(shard, votes, chosen, best) with { LacksWitnesses = lacksWitnesses } : null;
    }

    private static ElectionOutcome Outcome(ShardRecord shard, ShardVotes votes, NodeId winner, LogPosition position)
    {
        var level = votes.Positions
            .Where(vote => vote.Key == winner || (vote.Value.CompareTo(position) == 0 && vote.Value.IsUsable && shard.ReplicaSet.Contains(vote.Key)))
            .Select(vote => vote.Key);
        var best = votes.Positions.Values.Max();
        return new ElectionOutcome(winner, [.. level], best.Lsn > position.Lsn ? best.Lsn - position.Lsn : 0);
    }
}
