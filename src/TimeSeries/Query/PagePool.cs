using System.Runtime.CompilerServices;

namespace Trefoil.TimeSeries.Query;

/// <summary>Arrays of one size that queries reuse, so that their rows cause no garbage collections. Any thread.</summary>
/// <remarks>The pages are pinned, so no collection copies them. Those that lie unused for a while are given up.</remarks>
internal static class PagePool<T>
{
    public const int PageItems = 512;

    private const long WorthACollection = 32 << 20;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    private static readonly List<T[]> Free = []; // Also the lock. The longest unused come first.
    private static readonly ITimer Trimming = TimeProvider.System.CreateTimer(
        _ => Trim(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    private static int s_unused; // So many have been free since the last trim.
    private static bool s_isTrimDue;

    /// <summary>All its items are the default.</summary>
    public static T[] Rent()
    {
        lock (Free)
        {
            if (Free is [.., var page])
            {
                Free.RemoveAt(Free.Count - 1);
                s_unused = Math.Min(s_unused, Free.Count);
                return page;
            }
        }

        return GC.AllocateArray<T>(PageItems, pinned: true);
    }

    public static void Return(T[] page)
    {
        Array.Clear(page);
        lock (Free)
        {
            Free.Add(page);
            if (!s_isTrimDue)
            {
                ScheduleTrim();
            }
        }
    }

    private static void ScheduleTrim() =>
        s_isTrimDue = Free.Count > 0 && Trimming.Change(Patience, Timeout.InfiniteTimeSpan);

    private static void Trim()
    {
        long bytes;
        lock (Free)
        {
            bytes = (long)s_unused * PageItems * Unsafe.SizeOf<T>();
            Free.RemoveRange(0, s_unused);
            s_unused = Free.Count;
            ScheduleTrim();
        }

        // Otherwise the next large query would take its memory on top of this garbage.
        if (bytes >= WorthACollection)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
        }
    }
}
