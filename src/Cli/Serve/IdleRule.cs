namespace Trefoil.Cli.Serve;

/// <summary>What a process that has nothing to do collects.</summary>
internal enum IdleCollection
{
    None,

    /// <summary>The garbage of heartbeats, which would otherwise fill the youngest generation within minutes.</summary>
    Young,

    /// <summary>Everything, with a compaction. The free memory returns to the system.</summary>
    Full,
}

/// <summary>Decides from samples of a process when it is idle and what it collects then.</summary>
/// <remarks>A server's samples are ten seconds apart. A tool's are one second apart, since no client waits for it.</remarks>
internal sealed class IdleRule
{
    private const long MaxIdleAllocation = 4 << 20;
    private const int SamplesUntilIdle = 3;

    /// <summary>Ten minutes in a server, so that work in bursts does not have to get its memory back for each.</summary>
    private const int SamplesBetweenFull = 60;

    /// <summary>A request that arrives during a full collection waits for all live objects to be moved.</summary>
    private const long MaxSmallObjects = 32 << 20;

    private const long MinGrowth = 16 << 20;
    private const long MinYoungGarbage = 4 << 20;

    /// <summary>Commands on keys allocate nothing, so only the processor time shows them.</summary>
    private static readonly TimeSpan MaxIdleProcessorTime = TimeSpan.FromMilliseconds(400);

    private TimeSpan _processorTime;
    private long _allocated;
    private long _allocatedAtCollection;
    private long _leastSize;
    private long _quietSamples;
    private long _samplesSinceFull = SamplesBetweenFull;

    /// <param name="processorTime">Since the process started.</param>
    /// <param name="allocated">Bytes since the process started.</param>
    /// <param name="size">The bytes that the managed heap has from the system.</param>
    /// <param name="smallObjects">Their bytes after the last collection.</param>
    public IdleCollection Next(TimeSpan processorTime, long allocated, long size, long smallObjects)
    {
        var hasComputed = processorTime - _processorTime > MaxIdleProcessorTime;
        var hasAllocated = allocated - _allocated > MaxIdleAllocation;
        (_processorTime, _allocated) = (processorTime, allocated);
        _quietSamples = hasComputed || hasAllocated ? 0 : _quietSamples + 1;
        _samplesSinceFull++;
        _leastSize = Math.Min(_leastSize, size);
        if (_quietSamples < SamplesUntilIdle)
        {
            return IdleCollection.None;
        }

        var hasGrown = size - _leastSize > MinGrowth;
        var isPauseShort = smallObjects < MaxSmallObjects;
        if (hasGrown && isPauseShort && _samplesSinceFull >= SamplesBetweenFull)
        {
            (_samplesSinceFull, _leastSize, _allocatedAtCollection) = (0, size, allocated);
            return IdleCollection.Full;
        }

        if (allocated - _allocatedAtCollection < MinYoungGarbage)
        {
            return IdleCollection.None;
        }

        _allocatedAtCollection = allocated;
        return IdleCollection.Young;
    }
}
