using Trefoil.Primitives;
using Trefoil.Replication;

namespace Trefoil.ControlPlane.Replicas;

/// <summary>Decides what a key member tells the control core about an election, and repeats it.</summary>
internal sealed class ElectionReports
{
    public static readonly TimeSpan RepeatAfter = TimeSpan.FromMilliseconds(500);

    private (ulong Epoch, LogPosition Position) _last;
    private TimeSpan _lastAt;

    /// <summary>The report that is due, if any. Call it once the effects that led to the status are performed.</summary>
    public ControlInput? Next(TimeSpan now, ClusterId cluster, ShardView shard, ReplicaStatus status)
    {
        if (status.Declines(shard.Epoch))
        {
            return IsDue(now, shard.Epoch, default) ? new ControlInput.EpochDeclined(cluster, shard.Epoch) : null;
        }

        // Until the log is fenced, it may still grow, and this member's promise to the old primary may still hold.
        if (!shard.IsElecting || !status.Fenced)
        {
            return null;
        }

        var position = new LogPosition(status.LastEpoch, status.LastLsn, status.Consistent)
        {
            IsIncomplete = status.IsIncomplete,
        };
        return IsDue(now, shard.Epoch, position) ? new ControlInput.LogFenced(cluster, shard.Epoch, position) : null;
    }

    private bool IsDue(TimeSpan now, ulong epoch, LogPosition position)
    {
        var isKnown = _last == (epoch, position) && now - _lastAt < RepeatAfter;
        if (isKnown)
        {
            return false;
        }

        _last = (epoch, position);
        _lastAt = now;
        return true;
    }
}
