namespace Trefoil.Cli.Serve;

/// <summary>Returns the buffers of large requests to the system, once the server has stopped allocating.</summary>
/// <remarks>
/// Collections follow allocations, and serving small keys makes none, so that garbage would stay for ever. The
/// collection that releases it stops every thread, so it is made only while few small objects are alive.
/// </remarks>
internal sealed class HeapTrimmer : IDisposable
{
    private const long MinGrowth = 128 << 20;
    private const long MaxSmallObjects = 64 << 20;
    private const long QuietBytes = 32 << 20;
    private const int Generations = 3;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly ITimer _timer;
    private long _allocated;
    private long _trimmedSize;

    public HeapTrimmer(TimeProvider time) => _timer = time.CreateTimer(_ => Tick(), null, Interval, Interval);

    public void Dispose() => _timer.Dispose();

    private void Tick()
    {
        var (before, heap) = (_allocated, GC.GetGCMemoryInfo());
        _allocated = GC.GetTotalAllocatedBytes();
        var size = Math.Max(heap.TotalCommittedBytes, GC.GetTotalMemory(forceFullCollection: false));
        var small = heap.GenerationInfo[..Generations].ToArray().Sum(each => each.SizeAfterBytes);
        if (_allocated - before < QuietBytes && size - _trimmedSize > MinGrowth && small < MaxSmallObjects)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            _trimmedSize = GC.GetTotalMemory(forceFullCollection: false);
        }
    }
}
