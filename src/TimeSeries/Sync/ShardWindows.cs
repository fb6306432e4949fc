using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Sync;

/// <summary>How time is divided where points are compared: the same on every node, whatever its retention policies and groups of rows are.</summary>
internal static class ShardWindows
{
    /// <summary>A window is 2^42 ns long, about 73 minutes.</summary>
    public const int WindowBits = TimeSeriesStore.WindowBits;

    /// <summary>A slice is 2^36 ns long, about 69 seconds.</summary>
    public const int SliceBits = TimeSeriesStore.SliceBits;

    /// <summary>A moment is 2^30 ns long, about a second.</summary>
    public const int MomentBits = 30;

    /// <summary>The first nanosecond of the window that a time is in.</summary>
    public static long WindowOf(long timeNs) => StartOf(timeNs, WindowBits);

    /// <summary>The first nanosecond of the slice that a time is in.</summary>
    public static long SliceOf(long timeNs) => StartOf(timeNs, SliceBits);

    /// <summary>The first nanosecond of the moment that a time is in.</summary>
    public static long MomentOf(long timeNs) => StartOf(timeNs, MomentBits);

    /// <summary>The first nanosecond of the part that a time is in, where parts are 2^<paramref name="bits"/> ns long.</summary>
    internal static long StartOf(long timeNs, int bits) => timeNs >> bits << bits;
}
