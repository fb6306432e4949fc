#pragma warning disable RS0030 // This is where time comes from: it asks nobody else's.
namespace Trefoil.Simulator.Nodes;

/// <summary>A simulated machine's clocks, for the key-value engine.</summary>
/// <param name="now">Monotonic time since the machine's start.</param>
/// <param name="wallMs">The machine's wall clock, in milliseconds since 1970.</param>
/// <param name="later">Runs an action after a delay, if the process is still alive.</param>
internal sealed class MachineTime(Func<TimeSpan> now, Func<long> wallMs, Action<TimeSpan, Action> later) : TimeProvider
{
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    public override long GetTimestamp() => now().Ticks;

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(wallMs());

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        new MachineTimer(later, () => callback(state), dueTime, period);

    /// <summary>A timer that fires as a world event.</summary>
    private sealed class MachineTimer : ITimer
    {
        private readonly Action<TimeSpan, Action> _later;
        private readonly Action _ring;
        private int _winding;

        public MachineTimer(Action<TimeSpan, Action> later, Action ring, TimeSpan dueTime, TimeSpan period)
        {
            (_later, _ring) = (later, ring);
            Change(dueTime, period);
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            var winding = ++_winding;
            if (dueTime >= TimeSpan.Zero)
            {
                _later(dueTime, () => Ring(winding, period));
            }

            return true;
        }

        public void Dispose() => _winding++;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }

        private void Ring(int winding, TimeSpan period)
        {
            if (winding == _winding)
            {
                if (period > TimeSpan.Zero)
                {
                    _later(period, () => Ring(winding, period));
                }

                _ring();
            }
        }
    }
}
