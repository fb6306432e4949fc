using Trefoil.Storage;

namespace Trefoil.Cli.Serve;

/// <summary>Returns the buffers of large requests to the system, once the server has stopped allocating.</summary>
/// <remarks>
/// Collections follow allocations, and serving small keys makes none, so that garbage would stay for ever. A
/// collection stops every thread, so it is made only while small objects are few, and compacts only a small heap.
/// </remarks>
internal sealed class HeapTrimmer : IDisposable
{
    private const long MinGrowth = 128 << 20;
    private const long MaxSmallObjects = 64 << 20;
    private const long MaxCompacted = 128 << 20;
    private const long QuietBytes = 32 << 20;
    private const int Generations = 3;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly ITimer _timer;
    private long _allocated;
    private long _trimmedSize;

    public HeapTrimmer(TimeProvider time) => _timer = time.CreateTimer(_ => Tick(), null, Interval, Interval);

    private static long Size => Math.Max(GC.GetGCMemoryInfo().TotalCommittedBytes, GC.GetTotalMemory(false));

    public void Dispose() => _timer.Dispose();

    private void Tick()
    {
        var before = _allocated;
        _allocated = GC.GetTotalAllocatedBytes();
        _trimmedSize = Math.Min(_trimmedSize, Size);
        var small = GC.GetGCMemoryInfo().GenerationInfo[..Generations].ToArray().Sum(each => each.SizeAfterBytes);
        if (_allocated - before >= QuietBytes || Size - _trimmedSize <= MinGrowth || small >= MaxSmallObjects)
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
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        }
    }
}
