using Trefoil.Primitives;

namespace Trefoil.Simulator.Nodes;

/// <summary>One machine's clocks. A node's decisions must never use world time.</summary>
/// <remarks>
/// <para>There are two clocks, as in production. CLOCK_BOOTTIME starts at a boot long before the run, drifts slightly,
/// stops only by <see cref="Stop"/>, and never goes back, even across crashes. The wall clock is also stepped
/// forwards and backwards, as by operators and NTP.</para>
/// <para>Leases tolerate a 10 % difference between two clocks (correctness.md, 3). With rates within
/// ±<see cref="MaxDriftPpm"/>, two clocks differ by at most 8.4 %.</para></remarks>
internal sealed class SimulatedClock
{
    /// <summary>The maximum drift in either direction, in parts per million.</summary>
    public const int MaxDriftPpm = 40_000;

    private readonly Func<TimeSpan> _world;
    private readonly long _offset;
    private TimeSpan _wall;

    // In world time: when the last stop ends, and the length of all stops.
    private (long Until, long Length) _stopped;

    /// <summary>Draws a clock's boot time, offset and drift within the limits of <paramref name="plan"/>. Only this
    /// class may read <paramref name="world"/> time on a node's behalf.</summary>
    public SimulatedClock(Func<TimeSpan> world, FaultPlan plan, Prng random)
    {
        _world = world;
        _offset = random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromDays(1000)).Ticks;
        _wall = random.Between(TimeSpan.Zero, plan.WallOffset * 2) - plan.WallOffset;
        var most = Math.Min(MaxDriftPpm, plan.ClockDriftPpm);
        DriftPpm = most == 0 ? 0 : random.Below((2 * most) + 1) - most;
    }

    /// <summary>Drift in parts per million: positive is fast, negative is slow.</summary>
    public int DriftPpm { get; }

    /// <summary>CLOCK_BOOTTIME of this machine.</summary>
    public TimeSpan Now => TimeSpan.FromTicks(LocalAt(Math.Max(_world().Ticks, _stopped.Until) - _stopped.Length));

    /// <summary>Whether it has been stopped so recently that a lease from before may seem valid.</summary>
    public bool WasStopped => _stopped.Until > 0 && _world().Ticks < _stopped.Until + (10 * TimeSpan.TicksPerSecond);

    /// <summary>This machine's wall clock, in milliseconds since 1970.</summary>
    public long MachineMs =>
        ((Simulation.WallClockStart * TimeSpan.TicksPerMillisecond) + Run(_world().Ticks) + _wall.Ticks)
        / TimeSpan.TicksPerMillisecond;

    /// <summary>What the process adds to it, by the clocks of its peers.</summary>
    public long CorrectionMs { get; set; }

    /// <summary>The time that the process goes by.</summary>
    public long WallMs => MachineMs + CorrectionMs;

    public long HighestWallMs
    {
        get => Math.Max(field, WallMs);
        private set => field = Math.Max(field, value);
    }

    /// <summary>Converts local time to world time: the first tick at which <see cref="Now"/> has reached it. Zero for a
    /// time before the run.</summary>
    public TimeSpan WorldAt(TimeSpan local)
    {
        if (local == TimeSpan.MaxValue)
        {
            return local;
        }

        var run = local.Ticks - _offset;
        if (run <= 0)
        {
            return TimeSpan.Zero;
        }

        var ticks = DriftPpm == 0 ? run : MulDiv(run, 1_000_000, 1_000_000 + DriftPpm);
        while (ticks > 0 && LocalAt(ticks - 1) >= local.Ticks)
        {
            ticks--;
        }

        while (LocalAt(ticks) < local.Ticks)
        {
            ticks++;
        }

        return TimeSpan.FromTicks(ticks + _stopped.Length);
    }

    /// <summary>Stops CLOCK_BOOTTIME until this world time. The wall clock goes on, as if it were set afterwards.</summary>
    public void Stop(TimeSpan until)
    {
        var from = Math.Max(_world().Ticks, _stopped.Until);
        _stopped = until.Ticks > from ? (until.Ticks, _stopped.Length + until.Ticks - from) : _stopped;
    }

    /// <summary>Steps the wall clock. CLOCK_BOOTTIME is unaffected.</summary>
    public void Jump(TimeSpan by)
    {
        HighestWallMs = WallMs;
        _wall += by;
    }

    private long LocalAt(long world) => _offset + Run(world);

    private long Run(long world) => DriftPpm == 0 ? world : world + MulDiv(world, DriftPpm, 1_000_000);

    /// <summary>Uses 64 bits while they suffice (ten days), because this runs several times per event.</summary>
    private static long MulDiv(long ticks, long factor, long divisor) =>
        Math.Abs(ticks) < long.MaxValue / 1_000_000 ? ticks * factor / divisor : (long)((Int128)ticks * factor / divisor);
}
