using Trefoil.Primitives;

namespace Trefoil.Replication;

/// <summary>How much of its log a member acknowledges, and whether it still has all that it did (correctness.md, 1).</summary>
/// <remarks>An unsynced record counts only while the log is marked as <see cref="AckMark.Unsynced"/>.</remarks>
internal sealed class OwnCopy(IReplicatedLog log, AckKind ack)
{
    private bool _countsUnsynced;
    private ulong _countedTo;
    private (ulong Session, ulong Lsn) _catchUp;

    /// <summary>The cluster's setting.</summary>
    public AckKind Ack { get; set; } = ack;

    public bool IsIncomplete => log.Mark == AckMark.Incomplete;

    /// <summary>False while only synced records count.</summary>
    public bool CountsUnsynced => _countsUnsynced;

    /// <summary>The newest record that counts as held here.</summary>
    public ulong Position => _countsUnsynced ? log.WrittenLsn : log.DurableLsn;

    /// <summary>The primary's log at its first heartbeat of a session has all that this member ever acknowledged.</summary>
    public void HeardPrimary(ulong session, ulong lastLsn) =>
        _catchUp = _catchUp.Session == session ? _catchUp : (session, lastLsn);

    /// <summary>Brings the mark up to date. May write to the disk.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="view">The shard; null: none.</param>
    /// <param name="leads">This member has begun an epoch, so its log is the shard's.</param>
    /// <param name="follow">Its session with the primary; null if there is none, or its log is being replaced.</param>
    public void Settle(ClusterId cluster, ShardView? view, bool leads, Following? follow)
    {
        var wantsUnsynced = Ack == AckKind.Received && !(leads && log.SyncsBeforeReplies);
        _countedTo = _countsUnsynced ? log.LastLsn : Math.Min(_countedTo, log.LastLsn);
        _countsUnsynced &= wantsUnsynced;

        // A member of a replica set has at least the record of an epoch, unless its files were removed.
        var epoch = log.History.LastEpoch(cluster);
        var isIncomplete = IsIncomplete ? !HasCaughtUp(follow, epoch) : epoch == 0 && view?.ReplicaSet.Count > 1;
        var mark = isIncomplete && !leads ? AckMark.Incomplete
            : wantsUnsynced || (log.DurableLsn < _countedTo && !log.MakeDurable()) ? AckMark.Unsynced
            : AckMark.Synced;
        if (mark != log.Mark)
        {
            log.Mark = mark;
        }

        _countsUnsynced = wantsUnsynced;
    }

    /// <summary>A log that ends in the primary's epoch is a prefix of the primary's.</summary>
    private bool HasCaughtUp(Following? follow, ulong lastEpoch) =>
        follow is not null && follow.Session == _catchUp.Session && follow.Epoch == lastEpoch
        && Position >= Math.Max(_catchUp.Lsn, log.ConsistentLsn);
}
