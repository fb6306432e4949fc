namespace Trefoil.Storage.Ordered;

/// <summary>Empties the write buffer and level 0 of a store once its writes have paused.</summary>
/// <remarks>A scan must seek in each table of level 0, and RocksDB leaves them until there are eight.</remarks>
internal sealed class IdleCompaction(RocksStore store, int tableBytes, TimeProvider time)
{
    /// <summary>Less new data is not worth a compaction.</summary>
    private const int LeastBytes = 4 << 20;

    /// <summary>The level below may be at most so many times as large as the new data, since it is rewritten.</summary>
    private const int MostAmplification = 4;

    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(2);

    private ulong _sequence;
    private long _changedAt = time.GetTimestamp();
    private bool _isHandled;

    /// <summary>True once for each pause in the writes. One thread asks, about every second.</summary>
    public bool HasPaused()
    {
        if (store.Sequence is var sequence && sequence != _sequence)
        {
            (_sequence, _changedAt, _isHandled) = (sequence, time.GetTimestamp(), false);
        }

        if (_isHandled || time.GetElapsedTime(_changedAt) < Quiet)
        {
            return false;
        }

        return _isHandled = true;
    }

    /// <summary>Compacts if that is worth its cost, and waits for it.</summary>
    public void Run()
    {
        var tables = store.Tables();
        var below = tables.Where(table => table.Level > 0).Min(table => (int?)table.Level) ?? RocksOptions.LastLevel;
        var newBytes = BytesOf(0) + (long)store.Property("rocksdb.cur-size-all-mem-tables");
        if (newBytes >= LeastBytes && BytesOf(below) <= MostAmplification * newBytes)
        {
            store.CompactLevel0(below, tableBytes);
        }

        long BytesOf(int level) => tables.Where(table => table.Level == level).Sum(table => table.Bytes);
    }
}
