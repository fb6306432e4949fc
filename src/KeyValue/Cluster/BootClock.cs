using System.Runtime.InteropServices;

namespace Trefoil.KeyValue.Cluster;

internal static unsafe partial class BootClock
{
    /// <summary>Time since boot, including suspend (CLOCK_BOOTTIME), in units of 100 ns.</summary>
    public static long Ticks()
    {
        const int BootTime = 7;
        var time = stackalloc long[2];
        _ = ClockTime(BootTime, time);
        return (time[0] * TimeSpan.TicksPerSecond) + (time[1] / TimeSpan.NanosecondsPerTick);
    }

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    [SuppressGCTransition]
    private static partial int ClockTime(int clock, long* time);
}
