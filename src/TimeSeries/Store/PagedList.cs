namespace Trefoil.TimeSeries.Store;

/// <summary>A list that grows by pages, so its items never move. One thread adds, any thread reads.</summary>
/// <remarks>A reader must have learned of an item's index through a volatile read.</remarks>
/// <param name="pageBits">A page has 2 to this power of items.</param>
internal sealed class PagedList<T>(int pageBits)
{
    private readonly int _mask = (1 << pageBits) - 1;
    private T[][] _pages = [];
    private int _pageCount;

    /// <summary>For the writer.</summary>
    public int Count { get; private set; }

    public ref T this[int index] => ref Volatile.Read(ref _pages)[index >> pageBits][index & _mask];

    /// <summary>Returns the item's index.</summary>
    public int Add(in T item)
    {
        var index = Extend(1);
        this[index] = item;
        return index;
    }

    /// <summary>Adds so many default items, and returns the index of the first.</summary>
    public int Extend(int count)
    {
        Count = checked(Count + count);
        while (_pageCount <= (Count - 1) >> pageBits)
        {
            var pages = _pages;
            if (_pageCount == pages.Length)
            {
                Array.Resize(ref pages, Math.Max(4, 2 * _pageCount));
            }

            // The collector would copy each page twice while all threads wait. Small lists need not be spared that.
            pages[_pageCount] = GC.AllocateArray<T>(1 << pageBits, pinned: _pageCount > 0);
            _pageCount++;
            Volatile.Write(ref _pages, pages);
        }

        return Count - count;
    }
}
