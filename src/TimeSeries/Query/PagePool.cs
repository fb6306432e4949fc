using System.Runtime.CompilerServices;

namespace Trefoil.TimeSeries.Query;

/// <summary>Arrays of one size that queries reuse, so that their rows cause no garbage collections. Any thread.</summary>
/// <remarks>Free pages belong to no query, so they are bounded here. Those that lie unused for a while are given up.
/// </remarks>
internal sealed class PagePool<T>
{
    public const int PageItems = 512;

    private const long WorthACollection = 32 << 20;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    private static readonly long PageBytes = (long)PageItems * Unsafe.SizeOf<T>();

    private readonly List<T[]> _free = []; // Also the lock. The longest unused come first.
    private readonly long _mostFreeBytes;
    private readonly ITimer _trimming;
    private int _unused; // So many have been free since the last trim.
    private bool _isTrimDue;

    public PagePool(TimeProvider time, long mostFreeBytes)
    {
        _mostFreeBytes = mostFreeBytes;
        _trimming = time.CreateTimer(_ => Trim(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public static PagePool<T> Shared { get; } =
        new(TimeProvider.System, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 128);

    /// <summary>No collection copies pinned pages, but a small heap cannot afford the holes between them.</summary>
    private bool Pins => _mostFreeBytes >= WorthACollection;

    /// <summary>All its items are the default.</summary>
    public T[] Rent()
    {
        lock (_free)
        {
            if (_free is [.., var page])
            {
                _free.RemoveAt(_free.Count - 1);
                _unused = Math.Min(_unused, _free.Count);
                return page;
            }
        }

        return GC.AllocateArray<T>(PageItems, Pins);
    }

    public void Return(T[] page)
    {
        Array.Clear(page);
        lock (_free)
        {
            if (_free.Count * PageBytes >= _mostFreeBytes)
            {
                return;
            }

            _free.Add(page);
            if (!_isTrimDue)
            {
                ScheduleTrim();
            }
        }
    }

    private void ScheduleTrim() => _isTrimDue = _free.Count > 0 && _trimming.Change(Patience, Timeout.InfiniteTimeSpan);

    private void Trim()
    {
        long bytes;
        lock (_free)
        {
            bytes = _unused * PageBytes;
            _free.RemoveRange(0, _unused);
            _unused = _free.Count;
            ScheduleTrim();
        }

        // Otherwise the next large query would take its memory on top of this garbage.
        if (bytes >= WorthACollection)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
        }
    }
}
