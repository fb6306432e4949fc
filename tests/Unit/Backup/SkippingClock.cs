using Trefoil.Unit.Testing;

namespace Trefoil.Unit.Backup;

/// <summary>A fake clock on which a pause of up to two seconds passes at once. Longer timers fire on the way.</summary>
internal sealed class SkippingClock : TimeProvider
{
    private readonly FakeClock _clock = new();
    private readonly Lock _gate = new();

    public override long TimestampFrequency => _clock.TimestampFrequency;

    public override DateTimeOffset GetUtcNow() => _clock.GetUtcNow();

    public override long GetTimestamp() => _clock.GetTimestamp();

    public void Advance(TimeSpan by)
    {
        lock (_gate)
        {
            _clock.Advance(by);
        }
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        if (dueTime > TimeSpan.FromSeconds(2))
        {
            return _clock.CreateTimer(callback, state, dueTime, period);
        }

        Advance(dueTime);
        return System.CreateTimer(callback, state, TimeSpan.Zero, period);
    }
}
