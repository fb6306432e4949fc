using System.Collections.Concurrent;
using System.Text;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>Which series of a measurement have a tag: key, value, series. One thread adds, any thread reads.</summary>
internal sealed class TagIndex
{
    private readonly ConcurrentDictionary<string, KeyValues> _keys =
        new(concurrencyLevel: 1, capacity: 1, StringComparer.Ordinal);

    /// <summary>The memory of the index and its series, see <see cref="CatalogCost"/>; for the writer.</summary>
    public long Bytes { get; private set; }

    /// <summary>Every series of the measurement.</summary>
    public SeriesList All { get; } = new();

    /// <summary>The values of the key that has most; for the writer.</summary>
    public int MostValues { get; private set; }

    /// <summary>In no order.</summary>
    public IEnumerable<string> Keys => _keys.Select(pair => pair.Key);

    /// <summary>The values of a key with their series; empty if no series has it.</summary>
    public IEnumerable<KeyValuePair<string, SeriesList>> Values(string key) =>
        _keys.TryGetValue(key, out var values) ? values.Lists : [];

    /// <summary>Their series by value. The order is remembered until the key gets another value.</summary>
    public SeriesList[] SortedValues(string key) => _keys.TryGetValue(key, out var values) ? values.Sorted() : [];

    /// <summary>The series that have a tag; null if none has.</summary>
    public SeriesList? Find(string key, string value) =>
        _keys.TryGetValue(key, out var values) && values.Lists.TryGetValue(value, out var list) ? list : null;

    /// <summary>How many values a key has.</summary>
    public int CountValues(string key) => _keys.TryGetValue(key, out var values) ? values.Lists.Count : 0;

    public void Add(Series series)
    {
        for (var tags = new TagReader(series.Key); tags.MoveNext();)
        {
            var values = Take(_keys, tags.Key, _ => new KeyValues());
            var list = Take(values.Lists, tags.Value, value => new SeriesList(value));
            if (list.All.IsEmpty)
            {
                var count = values.Lists.Count;
                MostValues = Math.Max(MostValues, count);
                Bytes += CatalogCost.OfTagValue(tags.Value.Length);
                Bytes += count == 1 ? CatalogCost.OfTagKey(tags.Key.Length) : 0;
            }

            list.Add(series);
            Bytes += CatalogCost.ListEntry;
        }

        Bytes += CatalogCost.OfSeries(series.Key.Length);
        All.Add(series);
    }

    /// <summary>Makes a string only of a name that is new.</summary>
    private static T Take<T>(ConcurrentDictionary<string, T> known, ReadOnlySpan<byte> utf8, Func<string, T> make)
        where T : class
    {
        if (Utf8Names.Find(known, utf8) is { } found)
        {
            return found;
        }

        var text = Encoding.UTF8.GetString(utf8);
        return known[text] = make(text);
    }

    private sealed class KeyValues
    {
        private volatile SeriesList[] _sorted = [];

        public ConcurrentDictionary<string, SeriesList> Lists { get; } =
            new(concurrencyLevel: 1, capacity: 1, StringComparer.Ordinal);

        public SeriesList[] Sorted()
        {
            // Values are only ever added, so the same count means the same values.
            var sorted = _sorted;
            if (sorted.Length != Lists.Count)
            {
                sorted = [.. Lists.Select(pair => pair.Value)];
                Array.Sort(sorted, (left, right) => string.CompareOrdinal(left.TagValue, right.TagValue));
                _sorted = sorted;
            }

            return sorted;
        }
    }
}
