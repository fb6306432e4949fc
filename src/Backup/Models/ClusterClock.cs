namespace Trefoil.Backup.Models;

/// <summary>A node's Unix time when it answered, which lies between the two bounds.</summary>
/// <param name="FromMs">The lower bound.</param>
/// <param name="ToMs">The upper bound.</param>
/// <param name="IsConfirmed">No other node disputes that clock.</param>
/// <param name="ReceivedAt">This machine's timestamp after the answer.</param>
internal readonly record struct NodeTime(long FromMs, long ToMs, bool IsConfirmed, long ReceivedAt);

/// <summary>A cluster's time, as its nodes last told it. This machine's clock only measures intervals. Thread-
/// safe.</summary>
internal sealed class ClusterClock(TimeProvider machine) : TimeProvider
{
    /// <summary>Answers that cross, or come from other nodes, do not turn it back. A clock that was set does.</summary>
    private const long LargestSlipMs = 5000;

    private readonly Lock _gate = new();
    private NodeTime[] _readings = [];
    private long _earliestMs;
    private long _latestMs;

    /// <summary>The clocks have reached this Unix time.</summary>
    public long EarliestMs
    {
        get
        {
            lock (_gate)
            {
                return _earliestMs = Advanced(_earliestMs, _readings.Min(Now));
            }

            long Now(NodeTime time) => time.FromMs + (long)machine.GetElapsedTime(time.ReceivedAt).TotalMilliseconds;
        }
    }

    /// <summary>The clocks had not passed this Unix time when the nodes were last asked.</summary>
    public long LatestMs => Volatile.Read(ref _latestMs);

    public override long TimestampFrequency => machine.TimestampFrequency;

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(EarliestMs);

    public override long GetTimestamp() => machine.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        machine.CreateTimer(callback, state, dueTime, period);

    /// <summary>Takes the times of the nodes that have just answered, which must come before any use.</summary>
    public void Set(IReadOnlyList<NodeTime> readings)
    {
        lock (_gate)
        {
            _readings = [.. readings.Any(time => time.IsConfirmed) ? readings.Where(time => time.IsConfirmed) : readings];
            _latestMs = Advanced(_latestMs, _readings.Max(time => time.ToMs));
        }
    }

    private static long Advanced(long beforeMs, long nowMs) =>
        beforeMs - nowMs > LargestSlipMs ? nowMs : Math.Max(beforeMs, nowMs);
}
