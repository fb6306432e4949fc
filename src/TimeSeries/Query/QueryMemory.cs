namespace Trefoil.TimeSeries.Query;

/// <summary>The memory that all queries of a node share, also those it answers for other nodes. Any thread.</summary>
internal sealed class QueryMemory(long limit)
{
    /// <summary>A quarter of the memory that the runtime may use, which follows a container's limit.</summary>
    public static readonly QueryMemory Default = new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 4);

    private long _taken;

    public long Limit => limit;

    public long Taken => Interlocked.Read(ref _taken);

    /// <summary>Takes bytes, or none if that many are not left. A negative number gives them back.</summary>
    public bool TryTake(long bytes)
    {
        if (Interlocked.Add(ref _taken, bytes) <= limit || bytes <= 0)
        {
            return true;
        }

        Interlocked.Add(ref _taken, -bytes);
        return false;
    }
}
