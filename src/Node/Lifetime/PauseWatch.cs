using Trefoil.Replication.Repair;

namespace Trefoil.Node.Lifetime;

/// <summary>Tells a paused process from a busy one, by the beats of a thread outside the pool. Thread-safe.</summary>
internal sealed class PauseWatch(TimeProvider time)
{
    private readonly Lock _gate = new();
    private long _awakeSince = time.GetTimestamp();
    private long _beatAt = time.GetTimestamp();

    /// <summary>The time since the last pause has ended; zero until the first beat after it.</summary>
    public TimeSpan AwakeFor
    {
        get
        {
            lock (_gate)
            {
                var now = time.GetTimestamp();
                return IsOverdue(now) ? TimeSpan.Zero : time.GetElapsedTime(_awakeSince, now);
            }
        }
    }

    public void Beat()
    {
        lock (_gate)
        {
            var now = time.GetTimestamp();
            _awakeSince = IsOverdue(now) ? now : _awakeSince;
            _beatAt = now;
        }
    }

    private bool IsOverdue(long now) => time.GetElapsedTime(_beatAt, now) > RepairRound.LongestStall;
}
