using Trefoil.Primitives;

namespace Trefoil.TimeSeries.Store;

/// <summary>The measurements of a policy by name. One thread changes it, any thread reads.</summary>
internal sealed class MeasurementTable(Policy policy)
{
    private volatile MeasurementPage?[] _pages = [];
    private volatile OrdinalTable _byName = new(); // Removed ones stay until they are more than the others.
    private int _live;
    private int _removed;

    /// <summary>In the order in which they came.</summary>
    public IEnumerable<Measurement> All => _pages.OfType<MeasurementPage>()
        .SelectMany(page => Enumerable.Range(0, page.Count).Select(slot => new Measurement(page, slot)))
        .Where(measurement => !measurement.IsRemoved);

    public Measurement? Find(ReadOnlySpan<byte> name)
    {
        foreach (var ordinal in _byName.Find(Hash64.Of(name)))
        {
            if (At(ordinal) is { } found && found.Utf8.SequenceEqual(name))
            {
                return found;
            }
        }

        return null;
    }

    /// <summary>Adds one whose name is free.</summary>
    public Measurement Add(ReadOnlySpan<byte> name)
    {
        var page = OpenPage();
        var (measurement, hash) = (new Measurement(page, page.Add(name)), Hash64.Of(name));
        _live++;
        for (var matches = _byName.Find(hash); matches.MoveNext();)
        {
            if (At(matches.Current) is null)
            {
                _removed--;
                matches.Replace(OrdinalOf(measurement));
                return measurement;
            }
        }

        _byName.Add(hash, OrdinalOf(measurement));
        return measurement;
    }

    public void Remove(Measurement measurement)
    {
        if (measurement.IsRemoved)
        {
            return;
        }

        var page = measurement.Page;
        page[measurement.Slot].IsRemoved = true;
        page.Live--;
        if (page.IsFull)
        {
            FreeIfEmpty(page);
        }

        if (++_removed > --_live)
        {
            var byName = new OrdinalTable();
            foreach (var live in All)
            {
                byName.Add(Hash64.Of(live.Utf8), OrdinalOf(live));
            }

            (_byName, _removed) = (byName, 0);
        }
    }

    private static int OrdinalOf(Measurement measurement) =>
        checked((measurement.Page.Number * MeasurementPage.Slots) + measurement.Slot);

    /// <summary>Null if it was removed.</summary>
    private Measurement? At(int ordinal)
    {
        var (number, slot) = Math.DivRem(ordinal, MeasurementPage.Slots);
        return _pages[number] is { } page && !page[slot].IsRemoved ? new(page, slot) : null;
    }

    private MeasurementPage OpenPage()
    {
        if (_pages is [.., { IsFull: false } last])
        {
            return last;
        }

        var page = new MeasurementPage(policy, _pages.Length);
        _pages = [.. _pages, page];
        return page;
    }

    private void FreeIfEmpty(MeasurementPage page)
    {
        if (page.Live == 0)
        {
            _pages[page.Number] = null;
            policy.Grow(-page.Bytes);
        }
    }
}
