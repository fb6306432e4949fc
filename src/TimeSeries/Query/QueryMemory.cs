using Trefoil.Http;

namespace Trefoil.TimeSeries.Query;

/// <summary>The memory that all queries of a node share, also those it answers for other nodes. Any thread.</summary>
/// <remarks>
/// Of the statements that find it used up, the largest waits and the others fail, which frees memory for it. If all
/// of them failed, none would finish. If all of them waited, none would free anything.
/// </remarks>
internal sealed class QueryMemory(MemoryShare share)
{
    /// <summary>A quarter of the memory that the runtime may use, which follows a container's limit.</summary>
    public static readonly QueryMemory Default = new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 4);

    /// <summary>Writes give memory back too, and do not wake the waiter.</summary>
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(10);

    private readonly object _gate = new();
    private Waiter? _waiter;

    public QueryMemory(long limit)
        : this(new MemoryShare(limit))
    {
    }

    public long Limit => share.Limit;

    public long Taken => share.Taken;

    /// <summary>What writes keep the queries from taking now.</summary>
    public long TakenByWrites => Math.Max(0, Limit - Taken - Math.Max(0, share.Free));

    /// <summary>The others may not free anything, for example because their clients do not read.</summary>
    public TimeSpan LongestWait { get; init; } = TimeSpan.FromSeconds(2);

    public bool HasWaiter => Volatile.Read(ref _waiter) is not null;

    /// <summary>Takes bytes, or none if that many are not left. A negative number gives them back.</summary>
    /// <param name="bytes">How many more the statement needs.</param>
    /// <param name="held">How many it has.</param>
    public bool TryTake(long bytes, long held = 0)
    {
        if (bytes <= 0)
        {
            share.Return(-bytes);
        }

        lock (_gate)
        {
            var leavesRoom = _waiter is null || bytes + _waiter.Bytes <= share.Free;
            var isTaken = bytes <= 0 || (leavesRoom && share.TryTake(bytes)) || WaitAndTake(new(bytes, held));
            Monitor.PulseAll(_gate);
            return isTaken;
        }
    }

    private bool WaitAndTake(Waiter waiter)
    {
        if (waiter.Held + waiter.Bytes > Limit || _waiter?.Held >= waiter.Held)
        {
            return false;
        }

        _waiter = waiter;
        Monitor.PulseAll(_gate);
        var began = TimeProvider.System.GetTimestamp();
        for (var left = LongestWait; IsWaiting() && !Fits() && left > TimeSpan.Zero; left = TimeLeft())
        {
            Monitor.Wait(_gate, left < Poll ? left : Poll);
        }

        if (!IsWaiting())
        {
            return false;
        }

        _waiter = null;
        return share.TryTake(waiter.Bytes);

        bool IsWaiting() => _waiter == waiter;
        bool Fits() => waiter.Bytes <= share.Free;
        TimeSpan TimeLeft() => LongestWait - TimeProvider.System.GetElapsedTime(began);
    }

    private sealed class Waiter(long bytes, long held)
    {
        public long Bytes => bytes;

        public long Held => held;
    }
}
