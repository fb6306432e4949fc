using Trefoil.Assertions.Records;
using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Replication.Quorums;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Assertions.Cluster;

/// <summary>Records for one peer. <see cref="ClaimWrite.Answered"/> must follow.</summary>
/// <param name="To">The peer.</param>
/// <param name="HintFor">The owner for which the peer keeps them as hints; none if it stores them itself.</param>
/// <param name="Writes">The ranges' writes that they belong to.</param>
/// <param name="Records">The records of those writes.</param>
internal sealed record ClaimCopy(
    ClusterPeer To, NodeId HintFor, IReadOnlyList<RangeWrite> Writes, IReadOnlyList<Record> Records)
{
    /// <summary>The peer is one of the write's recipients, so the copy carries the write's tag.</summary>
    public bool IsTagged { get; init; }

    /// <summary>Takes each record that the peer has a later rival of, and that one's packed time. Any thread.</summary>
    public required Action<Record, ulong> Overtaken { get; init; }
}

/// <summary>Drives a <see cref="QuorumWrite"/> for each range of one request, with one message for each peer.</summary>
/// <remarks>It is pure and has one owner, and a node and the simulator both run it. Each step returns the copies
/// to send. Call <see cref="Begin"/> while the local store writes, and <see cref="Stored"/> once that is durable.</remarks>
/// <param name="map">The cluster as this node sees it.</param>
/// <param name="level">The copies that the client asks for.</param>
/// <param name="writes">One per range. Each has made its records.</param>
/// <param name="records">The records of all writes, in their order.</param>
internal sealed class ClaimWrite(ClusterMap map, AckLevel level, IReadOnlyList<RangeWrite> writes, List<Record> records)
{
    private static readonly ReplicationError NotStored = new ReplicationError.ReplicationFailed("it was not stored");

    private bool _isStored;
    private bool _isExpired;
    private int _unanswered;

    /// <summary>Every range has its copies, and this node has one of them.</summary>
    public bool IsEnough => _isStored && writes.All(write => write.IsEnough);

    /// <summary>The client may be answered: the copies are enough, or there will be no more in time.</summary>
    public bool IsDecided =>
        _isStored && (_unanswered == 0 || _isExpired || writes.All(write => write.Quorum!.IsComplete));

    public Overtakings Overtakings { get; private init; } = new();

    public ClusterMap Map => map;

    public Ownership SentBy => map.Ownership;

    /// <summary>The nodes that should have the write, dead or alive.</summary>
    public List<NodeId> Recipients =>
        [map.Self, .. map.Peers.Where(peer => writes.Any(write => Receives(peer, write))).Select(peer => peer.Id)];

    /// <summary>
    /// Check it once the write is decided. It always holds below a quorum, where reads are promised nothing.
    /// </summary>
    public WriteFence Fence { get; } =
        new(map.Ownership, writes.Select(write => write.Range).OfType<RangeDescriptor>());

    /// <summary>The owners that get no copy because they are dead, and the records that they miss.</summary>
    public IEnumerable<(NodeId Owner, List<Record> Records)> SkippedOwners =>
        from peer in map.Peers
        where !peer.IsAlive && writes.Any(write => IsOwner(peer, write))
        select (peer.Id, RecordsOf([.. writes.Where(write => IsOwner(peer, write))]));

    public List<ClaimCopy> Begin()
    {
        foreach (var write in writes)
        {
            write.Quorum = QuorumOf(write.Range);
        }

        List<ClaimCopy> copies = [];
        foreach (var peer in map.Peers.Where(peer => peer.IsAlive))
        {
            List<RangeWrite> wanted = [.. writes.Where(write => Receives(peer, write))];
            if (wanted.Count > 0)
            {
                copies.Add(Copy(peer, NodeId.None, wanted) with { IsTagged = true });
            }
        }

        return copies;
    }

    /// <summary>This node's own copy is durable and in its journal, which has returned this map version.</summary>
    public List<ClaimCopy> Stored(ulong version)
    {
        Observe(version);
        _isStored = true;
        foreach (var write in writes)
        {
            write.Quorum!.Answered(map.Self, error: null);
        }

        return Hints();
    }

    /// <summary>A peer has made a copy durable, and had this map version then. Null if it has failed.</summary>
    public List<ClaimCopy> Answered(ClaimCopy copy, ulong? version)
    {
        Observe(version ?? 0);
        _unanswered--;
        foreach (var write in copy.Writes)
        {
            write.Quorum!.Answered(copy.To.Id, version is null ? NotStored : null);
        }

        return Hints();
    }

    /// <summary>No peer has answered for a while. Others get hints, and the slow peers' copies still count.</summary>
    public List<ClaimCopy> Stalled()
    {
        foreach (var write in writes)
        {
            write.Quorum!.StallAll();
        }

        return Hints();
    }

    /// <summary>The client's deadline has passed.</summary>
    public void Expire() => _isExpired = true;

    /// <summary>The same write by a newer map, for when the <see cref="Fence"/> has found other owners.</summary>
    public ClaimWrite Resend(ClusterMap newer) =>
        new(newer, AckLevel.Quorum, [.. writes.SelectMany(write => write.Resend(newer.Ownership))], records)
        {
            Overtakings = Overtakings,
        };

    /// <summary>The <see cref="Fence"/> does not hold, and there is no time left to send the write again.</summary>
    public void GiveUpFence()
    {
        foreach (var write in writes)
        {
            write.IsUnfenced = true;
        }
    }

    private QuorumWrite QuorumOf(RangeDescriptor? range)
    {
        IReadOnlyList<NodeId> learners = range is not null && range.Serving < range.Owners.Count
            ? [.. range.Owners.Where(owner => !owner.IsServing).Select(owner => owner.Node)]
            : [];
        return new(map.Self, map.ServingOwners(range), learners, AckLevels.PolicyOf(level))
        {
            MinCopies = map.MinCopies,
        };
    }

    private void Observe(ulong version) => Fence.Acknowledged(level >= AckLevel.Quorum ? version : 0);

    private static bool Receives(ClusterPeer peer, RangeWrite write) =>
        IsOwner(peer, write) || (write.IsForAll && peer.KeepsAssertions);

    private static bool IsOwner(ClusterPeer peer, RangeWrite write) => write.Range?.IsOwnedBy(peer.Id) == true;

    /// <summary>Hinted handoff: if too few owners are reachable, other members hold copies for them.</summary>
    private List<ClaimCopy> Hints()
    {
        List<ClaimCopy> copies = [];
        if (!_isStored || _isExpired || IsEnough)
        {
            return copies;
        }

        foreach (var peer in map.Peers.Where(peer => peer is { IsAlive: true, KeepsAssertions: true }))
        {
            var lacking = writes.Where(write => write.Quorum!.WantsHintOn(peer.Id));
            foreach (var group in lacking.GroupBy(write => write.Quorum!.HintTarget()).ToList())
            {
                copies.Add(Copy(peer, group.Key, [.. group]));
            }
        }

        return copies;
    }

    private ClaimCopy Copy(ClusterPeer peer, NodeId hintFor, List<RangeWrite> chosen)
    {
        _unanswered++;
        chosen.ForEach(write => write.Quorum!.Ask(peer.Id));
        return new(peer, hintFor, chosen, RecordsOf(chosen)) { Overtaken = Overtakings.Add };
    }

    private List<Record> RecordsOf(List<RangeWrite> chosen) => chosen.Count == writes.Count
        ? records
        : [.. chosen.SelectMany(write => records.GetRange(write.First, write.Count))];
}
