using Trefoil.Http;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Http;

/// <summary>The configurable limits of the time-series port.</summary>
internal sealed record PortLimits
{
    /// <summary>The longest body of a write, unpacked.</summary>
    public int MaxWriteBytes { get; init; } = WriteBody.MaxBytes;

    /// <summary>Bytes that the bodies of all writes may take together.</summary>
    public long BodyMemory { get; init; } = HttpLimits.DefaultBodyMemory;

    /// <summary>Queries that run at once, each on a thread; the others wait.</summary>
    public int MaxQueries { get; init; } = 32;

    /// <summary>Bytes of points that may wait for the disk, or for one peer. A write is queued all at once.</summary>
    public long QueueBytes => Math.Max(new TimeSeriesPumpOptions().MaxWaitingBytes, 2L * MaxWriteBytes);
}
