namespace Trefoil.KeyValue.Engine.Memory;

/// <summary>Runs of pages for slabs, lowest address first. A few freed pages stay resident for reuse.</summary>
internal sealed unsafe class PageHeap
{
    private const int PagesPerMiB = (1 << 20) / Segment.PageSize;

    private readonly Lock _gate = new();
    private readonly List<Segment> _segments = [];
    private long _usedPages;
    private long _dirtyPages;

    /// <summary>Bytes of all slabs.</summary>
    public long UsedBytes => Volatile.Read(ref _usedPages) * Segment.PageSize;

    /// <summary>Bytes that are free but still resident.</summary>
    public long DirtyBytes => Volatile.Read(ref _dirtyPages) * Segment.PageSize;

    public Slab* Take(int pages)
    {
        lock (_gate)
        {
            for (var i = 0; ; i++)
            {
                if (i == _segments.Count)
                {
                    _segments.Add(new Segment(i));
                }

                var dirty = _segments[i].DirtyPages;
                var slab = _segments[i].TryTake(pages);
                if (slab != null)
                {
                    _dirtyPages += _segments[i].DirtyPages - dirty;
                    _usedPages += pages;
                    return slab;
                }
            }
        }
    }

    public void Return(Slab* slab)
    {
        lock (_gate)
        {
            int pages = slab->Pages;
            _segments[slab->Segment].Return(slab);
            _usedPages -= pages;
            _dirtyPages += pages;
            if (_dirtyPages > Math.Max(5 * PagesPerMiB, _usedPages / 32))
            {
                PurgeLocked(pages + PagesPerMiB);
            }
        }
    }

    /// <summary>Returns about 1 MiB to the OS; false if only the reserve or less was left.</summary>
    public bool Purge(bool keepReserve)
    {
        lock (_gate)
        {
            if (_dirtyPages <= (keepReserve ? _usedPages / 128 : 0))
            {
                return false;
            }

            PurgeLocked(PagesPerMiB);
            return true;
        }
    }

    private void PurgeLocked(int pages)
    {
        for (var i = _segments.Count - 1; i >= 0 && pages > 0; i--)
        {
            while (pages > 0 && _segments[i].DirtyPages is > 0 and var before)
            {
                _segments[i].Purge(pages);
                pages -= before - _segments[i].DirtyPages;
                _dirtyPages -= before - _segments[i].DirtyPages;
            }
        }
    }
}
