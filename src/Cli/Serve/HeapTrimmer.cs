using Trefoil.Storage.Files;

namespace Trefoil.Cli.Serve;

/// <summary>Returns unused memory of the managed and the native heap to the system.</summary>
internal sealed class HeapTrimmer : IDisposable
{
    private const long ServerGrowth = 128 << 20;

    /// <summary>More than the youngest generation takes, so that steady work causes no full collections.</summary>
    private const long ToolGrowth = 48 << 20;

    private const long MaxCompacted = 128 << 20;
    private const long MinResidentGrowth = 16 << 20;
    private const long QuietBytes = 32 << 20;
    private const int Generations = 3;
    private static readonly TimeSpan ServerInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ToolInterval = TimeSpan.FromSeconds(1);
    private static readonly GCKind[] FullCollections = [GCKind.Background, GCKind.FullBlocking];

    private readonly long _minGrowth;
    private readonly IdleRule _idle = new();
    private readonly ITimer _timer;
    private long _allocated;
    private long _trimmedSize;
    private long _trimmedResident;

    private HeapTrimmer(TimeProvider time, TimeSpan interval, long minGrowth)
    {
        _minGrowth = minGrowth;
        _timer = time.CreateTimer(_ => Tick(), null, interval, interval);
    }

    private static long Size => Math.Max(GC.GetGCMemoryInfo().TotalCommittedBytes, GC.GetTotalMemory(false));

    private static long SmallObjects =>
        GC.GetGCMemoryInfo().GenerationInfo[..Generations].ToArray().Sum(each => each.SizeAfterBytes);

    /// <summary>For a node or a gateway, whose clients wait for each collection.</summary>
    public static HeapTrimmer ForServer(TimeProvider time) => new(time, ServerInterval, ServerGrowth);

    /// <summary>For a command that runs until it is stopped. Its heap is small, and no client waits for it.</summary>
    public static HeapTrimmer ForTool(TimeProvider time) => new(time, ToolInterval, ToolGrowth);

    public void Dispose() => _timer.Dispose();

    private void Tick()
    {
        CollectUnderLoad();
        TrimManaged();
        TrimNative();
        CollectWhenIdle();
    }

    private void CollectWhenIdle()
    {
        switch (_idle.Next(Environment.CpuUsage.TotalTime, GC.GetTotalAllocatedBytes(), Size, SmallObjects))
        {
            case IdleCollection.Young:
                Priorities.Run(WorkPriority.Critical, static () => GC.Collect(0));
                break;
            case IdleCollection.Full:
                Priorities.Run(WorkPriority.Critical, Compact);
                Priorities.Run(WorkPriority.Critical, NativeHeap.Trim);
                break;
        }
    }

    /// <summary>Left alone, the collector lets old garbage grow to several times the live data.</summary>
    private void CollectUnderLoad()
    {
        var last = FullCollections.Select(GC.GetGCMemoryInfo).MaxBy(collection => collection.Index);
        var live = last.HeapSizeBytes - last.FragmentedBytes;
        var hasGrown = GC.GetTotalMemory(false) - live > Math.Max(_minGrowth, live / 4);
        if (hasGrown)
        {
            Priorities.Run(WorkPriority.Critical, CollectInBackground); // Keys wait for its beginning.
        }
    }

    private static void CollectInBackground() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);

    private void TrimNative()
    {
        var resident = Environment.WorkingSet;
        _trimmedResident = Math.Min(_trimmedResident, resident);
        if (resident - _trimmedResident > MinResidentGrowth)
        {
            Priorities.Run(WorkPriority.Critical, NativeHeap.Trim); // It locks arenas that keys use.
            _trimmedResident = Environment.WorkingSet;
        }
    }

    /// <summary>Frees the buffers of large requests, once the server has stopped allocating.</summary>
    /// <remarks>
    /// Collections follow allocations, and serving small keys makes none, so that garbage would stay for ever. A
    /// collection stops every thread, so it compacts only a small heap.
    /// </remarks>
    private void TrimManaged()
    {
        var before = _allocated;
        _allocated = GC.GetTotalAllocatedBytes();
        _trimmedSize = Math.Min(_trimmedSize, Size);
        if (_allocated - before >= QuietBytes || Size - _trimmedSize <= _minGrowth)
        {
            return;
        }

        Priorities.Run(WorkPriority.Critical, Collect); // Keys wait for it.
        _trimmedSize = Size;
    }

    private static void Collect()
    {
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: true, compacting: false);
        if (GC.GetTotalMemory(false) < MaxCompacted)
        {
            Compact();
        }
    }

    private static void Compact() =>
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
}
