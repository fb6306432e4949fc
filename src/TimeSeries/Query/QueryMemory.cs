namespace Trefoil.TimeSeries.Query;

/// <summary>The memory that all queries of a node share, also those it answers for other nodes. Any thread.</summary>
/// <remarks>
/// Of the statements that find it used up, the largest waits and the others fail, which frees memory for it. If all
/// of them failed, none would finish. If all of them waited, none would free anything.
/// </remarks>
internal sealed class QueryMemory(long limit)
{
    /// <summary>A quarter of the memory that the runtime may use, which follows a container's limit.</summary>
    public static readonly QueryMemory Default = new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 4);

    private readonly object _gate = new();
    private long _taken;
    private Waiter? _waiter;

    public long Limit => limit;

    public long Taken => Volatile.Read(ref _taken);

    /// <summary>The others may not free anything, for example because their clients do not read.</summary>
    public TimeSpan LongestWait { get; init; } = TimeSpan.FromSeconds(2);

    public bool HasWaiter => Volatile.Read(ref _waiter) is not null;

    /// <summary>Takes bytes, or none if that many are not left. A negative number gives them back.</summary>
    /// <param name="bytes">How many more the statement needs.</param>
    /// <param name="held">How many it has.</param>
    public bool TryTake(long bytes, long held = 0)
    {
        lock (_gate)
        {
            var fits = bytes <= 0 || _taken + bytes + (_waiter?.Bytes ?? 0) <= limit;
            if (!fits && !WaitForRoom(new(bytes, held)))
            {
                return false;
            }

            _taken += bytes;
            Monitor.PulseAll(_gate);
            return true;
        }
    }

    private bool WaitForRoom(Waiter waiter)
    {
        if (waiter.Held + waiter.Bytes > limit || _waiter?.Held >= waiter.Held)
        {
            return false;
        }

        _waiter = waiter;
        Monitor.PulseAll(_gate);
        var began = TimeProvider.System.GetTimestamp();
        for (var left = LongestWait; IsWaiting() && !Fits() && left > TimeSpan.Zero; left = TimeLeft())
        {
            Monitor.Wait(_gate, left);
        }

        if (!IsWaiting())
        {
            return false;
        }

        _waiter = null;
        return Fits();

        bool IsWaiting() => _waiter == waiter;
        bool Fits() => _taken + waiter.Bytes <= limit;
        TimeSpan TimeLeft() => LongestWait - TimeProvider.System.GetElapsedTime(began);
    }

    private sealed class Waiter(long bytes, long held)
    {
        public long Bytes => bytes;

        public long Held => held;
    }
}
