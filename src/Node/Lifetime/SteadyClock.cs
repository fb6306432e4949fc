using Trefoil.Assertions.Cluster;
using Trefoil.KeyValue.Cluster;

namespace Trefoil.Node.Lifetime;

/// <summary>The wall clock without jumps: after one, time follows the monotonic clock. Any thread.</summary>
/// <remarks>A jump cannot be undone: expired data does not come back, and a hybrid clock never goes back.
/// <paramref name="uptimeMs"/> is the monotonic clock, and may be coarse.</remarks>
internal sealed class SteadyClock(TimeProvider wall, Func<long> uptimeMs) : TimeProvider
{
    /// <summary>Smaller steps of the wall clock are followed at once.</summary>
    public const long JumpMs = JumpRules.JumpMs;

    private const long None = long.MinValue;
    private long _trustedMs = None;

    public TimeProvider Wall => wall;

    /// <summary>The wall clock minus the monotonic one. Only a jump changes it.</summary>
    public long OffsetMs
    {
        get
        {
            while (true)
            {
                // Retry if the thread was paused between the two clock reads.
                var (before, now) = (uptimeMs(), wall.GetUtcNow().ToUnixTimeMilliseconds());
                if (uptimeMs() == before)
                {
                    return now - before;
                }
            }
        }
    }

    /// <summary>Counts with the lease clock, which includes suspend on Linux, so that waking up is no jump.</summary>
    public static SteadyClock OfMachine() =>
        new(System, static () => ServingGate.BootTicks() / TimeSpan.TicksPerMillisecond);

    /// <summary>The machine's clock behind a node's time provider, which may be a steady clock.</summary>
    public static TimeProvider WallOf(TimeProvider time) => time is SteadyClock steady ? steady.Wall : time;

    /// <summary>Makes time the monotonic clock plus this offset. Before the first call it is the wall clock.</summary>
    public void Trust(long offsetMs) => Volatile.Write(ref _trustedMs, offsetMs);

    /// <summary>How far a wall clock with this offset has jumped ahead; 0 if it is followed.</summary>
    public long JumpOf(long offsetMs) =>
        Volatile.Read(ref _trustedMs) is not None and var trusted && Math.Abs(offsetMs - trusted) > JumpMs
            ? offsetMs - trusted
            : 0;

    public override DateTimeOffset GetUtcNow()
    {
        var now = wall.GetUtcNow();
        var jump = JumpOf(now.ToUnixTimeMilliseconds() - uptimeMs());
        return jump == 0 ? now : now.AddMilliseconds(-jump);
    }
}
