namespace Trefoil.KeyValue.Commands;

/// <summary>What one command did so far, for INFO commandstats.</summary>
internal struct CommandStatistics
{
    /// <summary>Calls that ran.</summary>
    public long Calls;

    /// <summary>Ticks of <see cref="TimeProvider.GetTimestamp"/> spent in them.</summary>
    public long Ticks;

    /// <summary>Refused before they ran (arity, redirect, authentication).</summary>
    public long Rejected;

    /// <summary>Ran and answered with an error.</summary>
    public long Failed;

    /// <summary>How long calls took, once one was recorded.</summary>
    public LatencyHistogram? Latencies;
}
