namespace Trefoil.Backup.Keys;

/// <summary>A record of one shard's log. An LSN alone may be used again in a later epoch.</summary>
internal readonly record struct LogPosition(ulong Epoch, ulong Lsn)
{
    public static LogPosition Later(LogPosition left, LogPosition right) => left.IsBefore(right) ? right : left;

    public bool IsBefore(LogPosition other) => Epoch < other.Epoch || (Epoch == other.Epoch && Lsn < other.Lsn);
}
