namespace Trefoil.TimeSeries.Store;

/// <summary>The series in memory, by key, by number and by tags. For the writer, except <see cref="IndexOf"/>.</summary>
/// <remarks>Removed series count as <see cref="DeadBytes"/> until it is <see cref="Compacted"/>.</remarks>
internal sealed class SeriesTable
{
    private const int AnyShard = -1;

    private readonly SeriesPages _pages = new();
    private readonly SeriesNumbers _numbers = new();
    private readonly OrdinalTable _byKey = new();
    private readonly OrdinalTable _byMeasurement = new();
    private readonly PagedList<Indexed> _indexes = new(pageBits: 10); // by the measurement's place in the pages
    private readonly Dictionary<Policy, List<int>> _measurements = []; // looked up, never walked
    private readonly TagTree _tags;
    private int _expected; // the ordinal after the one that was found last

    public SeriesTable() => _tags = new(_pages);

    /// <summary>Its memory, see <see cref="CatalogCost"/>. Any thread.</summary>
    public long Bytes { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>The part of <see cref="Bytes"/> that a compaction would free.</summary>
    public long DeadBytes { get; private set; }

    /// <summary>In the order in which they came.</summary>
    public IEnumerable<Series> All =>
        Enumerable.Range(0, _pages.Count).Select(ordinal => _pages[ordinal]).Where(series => series.IsLive);

    /// <summary>Those of one policy, by measurement.</summary>
    public IEnumerable<Series> In(Policy policy) => (_measurements.GetValueOrDefault(policy) ?? [])
        .SelectMany(place => IndexAt(place).All).Where(series => series.IsLive);

    /// <summary>The series with this key and id, in a shard or in any.</summary>
    public Series? Find(Policy policy, ReadOnlySpan<byte> key, ulong id, int shard = AnyShard)
    {
        // Clients mostly name their series in the same order each time. That needs no random access to memory.
        if (_expected < _pages.Count && Is(_expected, policy, key, shard))
        {
            return _pages[_expected++];
        }

        foreach (var ordinal in _byKey.Find(HashOf(policy, id)))
        {
            if (Is(ordinal, policy, key, shard))
            {
                _expected = ordinal + 1;
                return _pages[ordinal];
            }
        }

        return null;
    }

    public Series? Find(int number)
    {
        var ordinal = _numbers.Find(number);
        return ordinal >= 0 && _pages[ordinal] is { IsLive: true } series && series.Number == number ? series : null;
    }

    /// <summary>Any thread.</summary>
    public TagIndex IndexOf(Measurement measurement) => PlaceOf(measurement) is { } place ? IndexAt(place) : default;

    public Series Add(Measurement measurement, ReadOnlySpan<byte> key, ulong id, SeriesState state)
    {
        (state.Key, state.Measurement) = (_pages.Keys.Add(key), PlaceOf(measurement) ?? Add(measurement));
        var ordinal = _pages.Add(state);
        _byKey.Add(HashOf(measurement.Policy, id), ordinal);
        _numbers.Add(state.Number, ordinal);
        Bytes += CatalogCost.OfSeries(key.Length);
        Index(ref _indexes[state.Measurement], ordinal, measurement);
        return _pages[ordinal];
    }

    /// <summary>Removes a series that has been dropped. Its measurement's index keeps it, and readers skip it.</summary>
    public void Remove(Series series)
    {
        _byKey.Remove(HashOf(series.Measurement.Policy, series.Id), series.Place.Ordinal);
        DeadBytes += CatalogCost.OfSeries(series.Key.Length);
    }

    /// <summary>Leaves only a measurement's live series, and their tag values, in its index.</summary>
    public void Reindex(Measurement measurement)
    {
        if (PlaceOf(measurement) is not { } place || IndexAt(place).All.Count == measurement.LiveSeries)
        {
            return;
        }

        var rebuilt = new Indexed();
        foreach (var series in IndexAt(place).All.Where(series => series.IsLive))
        {
            Index(ref rebuilt, series.Place.Ordinal, measurement);
        }

        DeadBytes += _indexes[place].Bytes;
        _indexes[place].Bytes = rebuilt.Bytes;
        Volatile.Write(ref _indexes[place].Root, rebuilt.Root);
    }

    /// <summary>A table of the live series, to which these forward. Nobody may change one meanwhile.</summary>
    public SeriesTable Compacted()
    {
        var (table, ordinals) = (new SeriesTable(), new int[_pages.Count]);
        for (var ordinal = 0; ordinal < ordinals.Length; ordinal++)
        {
            var series = _pages[ordinal];
            ordinals[ordinal] = series.IsLive
                ? table.Add(series.Measurement, series.Key, series.Id, _pages.OwnStateOf(ordinal)).Place.Ordinal
                : SeriesPages.LeftBehind;
        }

        _pages.ForwardTo(table._pages, ordinals);
        return table;
    }

    private static ulong HashOf(Policy policy, ulong id) => id + policy.Number;

    private static ulong HashOf(Measurement measurement) => (uint)measurement.GetHashCode();

    private bool Is(int ordinal, Policy policy, ReadOnlySpan<byte> key, int shard)
    {
        ref var state = ref _pages.OwnStateOf(ordinal);
        var isInShard = shard == AnyShard || shard == state.Shard;
        return isInShard && state.Until == ulong.MaxValue && _pages.Keys[state.Key].SequenceEqual(key)
            && _pages.MeasurementAt(state.Measurement).Policy == policy;
    }

    private TagIndex IndexAt(int place) => new(_tags, Volatile.Read(ref _indexes[place].Root));

    private int? PlaceOf(Measurement measurement)
    {
        foreach (var place in _byMeasurement.Find(HashOf(measurement)))
        {
            if (_pages.MeasurementAt(place) == measurement)
            {
                return place;
            }
        }

        return null;
    }

    private int Add(Measurement measurement)
    {
        var place = _pages.Add(measurement);
        _indexes.Add(default);
        _byMeasurement.Add(HashOf(measurement), place);
        _measurements.TryAdd(measurement.Policy, []);
        _measurements[measurement.Policy].Add(place);
        return place;
    }

    private void Index(ref Indexed index, int ordinal, Measurement measurement)
    {
        var before = _tags.Bytes;
        if (index.Root == TagTree.None)
        {
            Volatile.Write(ref index.Root, _tags.AddRoot());
        }

        var (database, values) = (measurement.Policy.Database, _tags.Add(index.Root, ordinal));
        database.MostTagValues = Math.Max(database.MostTagValues, values);
        index.Bytes += _tags.Bytes - before;
        Bytes += _tags.Bytes - before;
    }

    /// <summary>A measurement's part of the <see cref="TagTree"/>.</summary>
    private struct Indexed
    {
        public int Root;
        public long Bytes;
    }
}
