using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane.Seeds;

/// <summary>What a node said about itself.</summary>
/// <param name="Address">The RESP address at which it was asked.</param>
/// <param name="Peer">Its identity and cluster.</param>
/// <param name="Vote">Its vote; null if it belongs to an existing cluster.</param>
internal sealed record SeedAnswer(HostPort Address, MeetPeer Peer, FoundingVote? Vote);

/// <summary>What to do after one poll. The driver stores and publishes <paramref name="Vote"/> first.</summary>
internal sealed record SeedDecision(FoundingVote Vote)
{
    /// <summary>A member of the cluster to join.</summary>
    public SeedAnswer? Join { get; init; }

    /// <summary>This node has won and founds the cluster.</summary>
    public bool Founds { get; init; }

    /// <summary>Why the node cannot join or found a cluster yet.</summary>
    public string? Waiting { get; init; }

    /// <summary>Seeds that belong to a cluster that this node can never be merged with.</summary>
    public IReadOnlyList<SeedAnswer> Foreign { get; init; } = [];

    /// <summary>Every seed is in this node's cluster: polling can stop.</summary>
    public bool IsDone { get; init; }
}

/// <summary>Turns a seed list into exactly one cluster. The driver polls <see cref="Targets"/> in rounds.</summary>
/// <remarks>
/// An existing cluster is always joined. Otherwise the seeds elect a founder: the lowest node id that collects votes
/// from its whole list, because a seed that does not answer may be the one that has the cluster's data. A vote is
/// withdrawn only after its candidate is seen to have given up, so neither partitions nor restarts produce two founders.
/// </remarks>
/// <param name="seeds">The seed list. This node counts as a seed whether it is listed or not.</param>
/// <param name="mayFound">False if this node only votes and joins.</param>
/// <param name="vote">The stored vote.</param>
/// <param name="random">Draws rounds, and the member to join through.</param>
internal sealed class SeedDiscovery(IReadOnlyList<HostPort> seeds, bool mayFound, FoundingVote vote, Prng random)
{
    private IReadOnlyList<HostPort> _candidates = vote == FoundingVote.None ? [] : [vote.Address];

    /// <summary>The seeds, and the candidates they vote for, which differ only if seed lists do.</summary>
    public IReadOnlyList<HostPort> Targets => [.. seeds.Union(_candidates)];

    /// <summary>The vote that a node shows to its peers; null if they should join it.</summary>
    public static FoundingVote? Published(FoundingVote? vote, Topology topology, long keys) =>
        vote?.WonAmong > 0 || topology.Machines.Count > 1 || topology.SettingOf(PlacementSettings.Key) is not null
        || (keys > 0 && topology.AssignedSlots > 0)
            ? null
            : vote;

    /// <summary>Takes the answers of one round. Targets that did not answer are left out.</summary>
    public SeedDecision Decide(SeedAnswer self, IReadOnlyList<SeedAnswer> answers)
    {
        var own = self.Peer;
        var foreign = answers.Where(answer => answer.Peer.ClusterName != own.ClusterName
            || (own.Members > 1 && answer.Peer.Members > 1 && answer.Peer.Cluster != own.Cluster)).ToList();
        var usable = answers.Except(foreign)
            .Where(answer => answer.Vote is not null || !answer.Peer.Cluster.IsNone).ToList();
        var existing = usable.FindAll(answer => answer.Vote is null && answer.Peer.Node != own.Node);
        var decision =
            own.Members > 1 ? new SeedDecision(FoundingVote.None) { IsDone = seeds.All(IsMember) }
            : existing.Count > 0 ? new SeedDecision(vote) { Join = Largest(existing) }
            : self.Vote is null ? new SeedDecision(vote) { Founds = vote.WonAmong > 0 }
            : Elect(self, usable);

        vote = decision.Vote;
        _candidates =
        [
            .. usable.Select(answer => answer.Vote).Append(vote).OfType<FoundingVote>()
                .Where(cast => !cast.Candidate.IsNone && cast.Candidate != own.Node).Select(cast => cast.Address),
        ];
        return decision with { Foreign = foreign };

        bool IsMember(HostPort seed) => usable.Exists(each => each.Address == seed && each.Peer.Cluster == own.Cluster);
    }

    private SeedAnswer Largest(List<SeedAnswer> existing)
    {
        var best = existing.MaxBy(answer => (answer.Peer.Members, answer.Peer.Keys > 0, answer.Peer.Node))!;
        var members = existing.FindAll(answer => answer.Peer.Cluster == best.Peer.Cluster);
        return members[random.Below(members.Count)];
    }

    private SeedDecision Elect(SeedAnswer self, List<SeedAnswer> answers)
    {
        var id = self.Peer.Node;
        if (!vote.Candidate.IsNone && vote.Candidate != id)
        {
            // Another node at the candidate's address means that the candidate's disk is gone.
            var candidate = answers.Find(answer => answer.Peer.Node == vote.Candidate)
                ?? answers.Find(answer => answer.Address == vote.Address);
            if (candidate is null || (candidate.Peer.Node == vote.Candidate && vote.AgreesWith(candidate.Vote)))
            {
                return new SeedDecision(vote) { Waiting = $"this node has voted for {vote.Address} to found it" };
            }
        }

        var voters = answers.Where(answer => seeds.Contains(answer.Address) && answer.Peer.Node != id)
            .DistinctBy(answer => answer.Peer.Node).ToList();
        if (seeds.Distinct().Where(seed => !answers.Exists(each => each.Address == seed)).ToList() is [_, ..] missing)
        {
            return new SeedDecision(FoundingVote.None)
            {
                Waiting = "founding needs every seed, because one may have the cluster's data. Start "
                    + $"{string.Join(" and ", missing)}, or shorten seeds to found a new cluster on purpose",
            };
        }

        if (vote.Candidate == id && voters.TrueForAll(voter => vote.AgreesWith(voter.Vote)))
        {
            return new SeedDecision(vote with { WonAmong = 1 + voters.Count }) { Founds = true };
        }

        var lowest = answers.Where(answer => answer.Peer.Node != id && answer.Vote?.Candidate == answer.Peer.Node)
            .MinBy(answer => answer.Peer.Node);
        return new SeedDecision(
            lowest is not null && (lowest.Peer.Node < id || !mayFound) ? lowest.Vote! with { Address = lowest.Address }
            : !mayFound ? FoundingVote.None
            : vote.Candidate == id ? vote
            : new FoundingVote(id, random.Next(), self.Address));
    }
}
