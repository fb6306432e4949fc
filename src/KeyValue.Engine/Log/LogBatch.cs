namespace Trefoil.KeyValue.Engine.Log;

/// <summary>What replication, the WAL thread and the event loops know of a primary's current batch. Thread-safe.</summary>
internal sealed class LogBatch
{
    /// <summary>The <see cref="EndLsn"/> while replication holds no record back.</summary>
    public const ulong None = ulong.MaxValue;

    /// <summary>Later records wait for the next batch, and need no sync until then.</summary>
    public ulong EndLsn { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = None;

    /// <summary>An event loop is still adding to the next batch, and will call <see cref="KeyLog.EndGathering"/>.</summary>
    public bool IsGathering { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }
}
