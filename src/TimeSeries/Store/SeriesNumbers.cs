namespace Trefoil.TimeSeries.Store;

/// <summary>The series in memory by number, in pages that are freed when they are empty. For the writer only.</summary>
internal sealed class SeriesNumbers
{
    private const int PageSize = 256;

    private readonly SortedDictionary<int, Page> _pages = [];

    /// <summary>By number.</summary>
    public IEnumerable<Series> All => _pages.Values.SelectMany(page => page.Slots).OfType<Series>();

    public Series? Find(int number) => _pages.GetValueOrDefault(number / PageSize)?.Slots[number % PageSize];

    public void Add(Series series)
    {
        if (!_pages.TryGetValue(series.Number / PageSize, out var page))
        {
            page = _pages[series.Number / PageSize] = new Page();
        }

        page.Slots[series.Number % PageSize] = series;
        page.Count++;
    }

    public void Remove(Series series)
    {
        var page = _pages[series.Number / PageSize];
        page.Slots[series.Number % PageSize] = null;
        if (--page.Count == 0)
        {
            _pages.Remove(series.Number / PageSize);
        }
    }

    private sealed class Page
    {
        public Series?[] Slots { get; } = new Series?[PageSize];

        public int Count { get; set; }
    }
}
