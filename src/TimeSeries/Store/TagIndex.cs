using System.Collections.Concurrent;
using System.Text;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>Which series of a measurement have a tag: key, value, series. One thread adds, any thread reads.</summary>
internal sealed class TagIndex
{
    private const int ShortName = 256;

    private readonly ConcurrentDictionary<string, KeyValues> _keys = new(StringComparer.Ordinal);

    /// <summary>Every series of the measurement.</summary>
    public SeriesList All { get; } = new();

    /// <summary>The values of all keys together; for the writer.</summary>
    public int ValueCount { get; private set; }

    /// <summary>In no order.</summary>
    public IEnumerable<string> Keys => _keys.Select(pair => pair.Key);

    /// <summary>The values of a key with their series; empty if no series has it.</summary>
    public IEnumerable<KeyValuePair<string, SeriesList>> Values(string key) =>
        _keys.TryGetValue(key, out var values) ? values.Lists : [];

    /// <summary>The same by value. The order is remembered until the key gets another value.</summary>
    public TagValue[] SortedValues(string key) => _keys.TryGetValue(key, out var values) ? values.Sorted() : [];

    /// <summary>The series that have a tag; null if none has.</summary>
    public SeriesList? Find(string key, string value) =>
        _keys.TryGetValue(key, out var values) && values.Lists.TryGetValue(value, out var list) ? list : null;

    /// <summary>How many values a key has.</summary>
    public int CountValues(string key) => _keys.TryGetValue(key, out var values) ? values.Lists.Count : 0;

    public void Add(Series series)
    {
        for (var tags = new TagReader(series.Key); tags.MoveNext();)
        {
            var list = Take(Take(_keys, tags.Key, () => new KeyValues()).Lists, tags.Value, () => new SeriesList());
            ValueCount += list.All.IsEmpty ? 1 : 0;
            list.Add(series);
        }

        All.Add(series);
    }

    /// <summary>Makes a string only of a name that is new.</summary>
    private static T Take<T>(ConcurrentDictionary<string, T> known, ReadOnlySpan<byte> utf8, Func<T> make)
    {
        var name = utf8.Length <= ShortName ? stackalloc char[utf8.Length] : new char[utf8.Length];
        name = name[..Encoding.UTF8.GetChars(utf8, name)];
        return known.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out var found)
            ? found
            : known[name.ToString()] = make();
    }

    private sealed class KeyValues
    {
        private volatile TagValue[] _sorted = [];

        public ConcurrentDictionary<string, SeriesList> Lists { get; } =
            new(concurrencyLevel: 1, capacity: 1, StringComparer.Ordinal);

        public TagValue[] Sorted()
        {
            // Values are only ever added, so the same count means the same values.
            var sorted = _sorted;
            if (sorted.Length != Lists.Count)
            {
                sorted = [.. Lists.Select(pair => new TagValue(pair.Key, pair.Value))];
                Array.Sort(sorted, (left, right) => string.CompareOrdinal(left.Text, right.Text));
                _sorted = sorted;
            }

            return sorted;
        }
    }
}

/// <summary>A value of a tag key, and the series that have it.</summary>
internal sealed record TagValue(string Text, SeriesList Series);
