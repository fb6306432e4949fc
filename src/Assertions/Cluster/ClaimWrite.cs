using Trefoil.Assertions.Records;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Cluster;

/// <summary>Records for one peer. <see cref="ClaimWrite.Answered"/> must follow.</summary>
/// <param name="To">The peer.</param>
/// <param name="HintFor">The owner for which the peer keeps them as hints; none if it stores them itself.</param>
/// <param name="Writes">The ranges' writes that they belong to.</param>
/// <param name="Records">The records of those writes.</param>
internal sealed record ClaimCopy(
    ClusterPeer To, NodeId HintFor, IReadOnlyList<RangeWrite> Writes, IReadOnlyList<Record> Records);

/// <summary>Decides where one request's records are copied, and when its client gets an answer.</summary>
/// <remarks>A pure state machine with one owner, which a node and the simulator both run. Each step returns the copies
/// to send. Call <see cref="Begin"/> while the local store writes, and <see cref="Stored"/> once that is durable.</remarks>
/// <param name="map">The cluster as this node sees it.</param>
/// <param name="level">The copies that the client asks for.</param>
/// <param name="writes">One per range. Each has made its records.</param>
/// <param name="records">The records of all writes, in their order.</param>
internal sealed class ClaimWrite(ClusterMap map, AckLevel level, IReadOnlyList<RangeWrite> writes, List<Record> records)
{
    private bool _isStored;
    private bool _isExpired;
    private int _unanswered;

    /// <summary>Every range has its copies, and this node has one of them.</summary>
    public bool IsEnough => _isStored && writes.All(write => write.IsEnough);

    /// <summary>The client may be answered: the copies are enough, or there will be no more in time.</summary>
    public bool IsDecided => IsEnough || (_isStored && (_unanswered == 0 || _isExpired));

    /// <summary>The owners that get no copy because they are dead. They catch up when they return.</summary>
    public IEnumerable<NodeId> SkippedOwners =>
        from peer in map.Peers
        where !peer.IsAlive && writes.Any(write => IsOwner(peer, write))
        select peer.Id;

    public List<ClaimCopy> Begin()
    {
        foreach (var write in writes)
        {
            write.Counted = CopyCount.For(map, level, write.Range);
        }

        List<ClaimCopy> copies = [];
        foreach (var peer in map.Peers.Where(peer => peer.IsAlive))
        {
            List<RangeWrite> wanted =
                [.. writes.Where(write => IsOwner(peer, write) || (write.IsForAll && peer.KeepsAssertions))];
            if (wanted.Count > 0)
            {
                copies.Add(Copy(peer, NodeId.None, wanted));
            }
        }

        return copies;
    }

    /// <summary>This node's own copy is durable.</summary>
    public List<ClaimCopy> Stored()
    {
        _isStored = true;
        foreach (var write in writes)
        {
            write.Counted!.Add(map.Self);
        }

        return Hints();
    }

    /// <summary>A peer has made a copy durable, or has failed to.</summary>
    public List<ClaimCopy> Answered(ClaimCopy copy, bool isStored)
    {
        _unanswered--;
        foreach (var write in copy.Writes)
        {
            write.Counted!.Answered(copy.To.Id, isStored);
        }

        return Hints();
    }

    /// <summary>No peer has answered for a while. Others get hints, and the slow peers' copies still count.</summary>
    public List<ClaimCopy> Stalled()
    {
        foreach (var write in writes)
        {
            write.Counted!.Stalled();
        }

        return Hints();
    }

    /// <summary>The client's deadline has passed.</summary>
    public void Expire() => _isExpired = true;

    private static bool IsOwner(ClusterPeer peer, RangeWrite write) => write.Range?.IsOwnedBy(peer.Id) == true;

    /// <summary>Hinted handoff: if too few owners are reachable, other members hold copies for them.</summary>
    private List<ClaimCopy> Hints()
    {
        List<ClaimCopy> copies = [];
        if (!_isStored || _isExpired || IsEnough)
        {
            return copies;
        }

        foreach (var peer in map.Peers)
        {
            var lacking = writes.Where(write => write.Counted!.NeedsHintOn(peer));
            foreach (var group in lacking.GroupBy(write => write.Counted!.HintTarget(write.Range)).ToList())
            {
                copies.Add(Copy(peer, group.Key, [.. group]));
            }
        }

        return copies;
    }

    private ClaimCopy Copy(ClusterPeer peer, NodeId hintFor, List<RangeWrite> chosen)
    {
        _unanswered++;
        chosen.ForEach(write => write.Counted!.Sent(peer.Id));
        var sent = chosen.Count == writes.Count
            ? records
            : [.. chosen.SelectMany(write => records.GetRange(write.First, write.Count))];
        return new(peer, hintFor, chosen, sent);
    }
}
