using System.Numerics;
using System.Runtime.CompilerServices;

namespace Trefoil.TimeSeries.Query;

/// <summary>Room for rows of equal width. The first page doubles until it is whole, and then pages are added.</summary>
/// <param name="width">Items of a row.</param>
internal struct PagedRows<T>(int width)
{
    private const int PageItems = PagePool<T>.PageItems;

    private readonly int _pageBits = BitOperations.Log2((uint)(PageItems / Math.Max(1, width)));
    private T[][] _pages = [];

    /// <summary>The rows that it has room for.</summary>
    public int Capacity { get; private set; }

    public long Bytes { get; private set; }

    private readonly int PageRows => 1 << _pageBits;

    public readonly Span<T> this[int row] => _pages[row >> _pageBits].AsSpan((row & (PageRows - 1)) * width, width);

    /// <param name="memory">Counts the bytes first.</param>
    /// <param name="usesPool">Somebody will call <see cref="Release"/>.</param>
    public void Grow(Lease? memory, bool usesPool)
    {
        if (Capacity > Array.MaxLength - PageRows)
        {
            throw new QueryFailure("one series of the answer has too many values: ask for less time");
        }

        var rows = Math.Clamp(2L * Capacity, 1, PageRows);
        var isPooled = usesPool && rows == PageRows && width <= PageItems;
        var (place, items) = (Capacity >> _pageBits, isPooled ? PageItems : rows * width);
        if (place == _pages.Length)
        {
            Array.Resize(ref _pages, Math.Max(1, 2 * place));
        }

        var smaller = _pages[place] ?? [];
        var bytes = (items - smaller.Length) * Unsafe.SizeOf<T>();
        memory?.Take(bytes);
        _pages[place] = isPooled ? PagePool<T>.Shared.Rent() : new T[items];
        smaller.CopyTo(_pages[place], 0);
        (Capacity, Bytes) = ((place << _pageBits) + (int)rows, Bytes + bytes);
    }

    /// <summary>Sets the items of the first rows to the default.</summary>
    public readonly void Clear(int rows)
    {
        for (var first = 0; first < rows; first += PageRows)
        {
            _pages[first >> _pageBits].AsSpan(0, Math.Min(PageRows, rows - first) * width).Clear();
        }
    }

    /// <summary>Returns its pages to the pool. Reading a row then throws.</summary>
    public void Release()
    {
        foreach (var page in _pages)
        {
            if (page?.Length == PageItems)
            {
                PagePool<T>.Shared.Return(page);
            }
        }

        (_pages, Capacity, Bytes) = ([], 0, 0);
    }
}
