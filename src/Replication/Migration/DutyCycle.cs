namespace Trefoil.Replication.Migration;

/// <summary>Limits copying to a tenth of the time, to leave clients the CPUs of source and target.</summary>
/// <remarks>A turn is timed from the <c>now</c> at which it began to the next <c>now</c> that the core is given. That
/// includes waiting for a CPU, so a busy machine copies less.</remarks>
internal sealed class DutyCycle
{
    private const int Percent = 10;

    /// <summary>A turn that took longer met a stall, which is no reason for a long rest.</summary>
    private static readonly TimeSpan LongestTurn = TimeSpan.FromMilliseconds(5);

    private readonly TokenBucket _ticks;
    private TimeSpan? _began;

    public DutyCycle(TimeSpan now)
    {
        _ticks = new TokenBucket(TimeSpan.FromMilliseconds(3), now);
        _ticks.Set(TimeSpan.TicksPerSecond * Percent / 100, now);
    }

    public bool Allows(TimeSpan now) => _ticks.Allows(now);

    public TimeSpan FreeAt(TimeSpan now) => _ticks.FreeAt(now);

    /// <summary>This turn copies. The caller must ask for the next turn at once.</summary>
    public void Begin(TimeSpan now) => _began = now;

    /// <summary>Ends the turn, if one has begun.</summary>
    public void Advance(TimeSpan now)
    {
        if (_began is { } began)
        {
            _ticks.Take(Math.Min((now - began).Ticks, LongestTurn.Ticks));
            _began = null;
        }
    }
}
