namespace Trefoil.KeyValue.Commands;

/// <summary>One command's counters, for INFO commandstats.</summary>
internal struct CommandStatistics
{
    /// <summary>Calls that ran.</summary>
    public long Calls;

    /// <summary>Ticks of <see cref="TimeProvider.GetTimestamp"/> spent in them.</summary>
    public long Ticks;

    /// <summary>Calls rejected before they ran (arity, redirect, authentication).</summary>
    public long Rejected;

    /// <summary>Calls that ran and replied with an error.</summary>
    public long Failed;

    /// <summary>Call durations; null until one is recorded.</summary>
    public LatencyHistogram? Latencies;
}
