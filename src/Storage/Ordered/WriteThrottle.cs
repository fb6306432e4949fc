namespace Trefoil.Storage.Ordered;

/// <summary>Slows writers down by the number of tables that wait in level 0 for compaction. Thread-safe.</summary>
/// <remarks>
/// RocksDB's own throttle lowers its rate with every flush during a long compaction, and begins the next stall at about
/// the rate where the last one ended. A bulk load then crawls until its writes time out. This rate has no history.
/// </remarks>
/// <param name="countTables">Gives the number of tables in level 0.</param>
/// <param name="wait">Holds the writer up.</param>
internal sealed class WriteThrottle(Func<int> countTables, Action<TimeSpan> wait)
{
    /// <summary>The numbers of tables at which RocksDB's throttle takes over, and at which it stops all writes.</summary>
    public const int MostTables = 64, StopTables = 80;

    /// <summary>Up to so many tables, nothing waits.</summary>
    private const int FreeTables = 20;

    /// <summary>The rate is this, divided by the number of further tables.</summary>
    private const double BytesPerSecond = 64 << 20;

    /// <summary>Small writes are added up to this size before the tables are counted.</summary>
    private const int StepBytes = 256 << 10;

    private long _unpaidBytes;

    /// <summary>Call it before each write.</summary>
    public void Admit(int bytes)
    {
        if (Interlocked.Add(ref _unpaidBytes, bytes) < StepBytes)
        {
            return;
        }

        var (paid, excess) = (Interlocked.Exchange(ref _unpaidBytes, 0), countTables() - FreeTables);
        if (excess > 0)
        {
            wait(TimeSpan.FromSeconds(paid * excess / BytesPerSecond));
        }
    }
}
