using System.Text;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>Which limit a point exceeds, and that in words.</summary>
internal readonly record struct Excess(RefusalKind Kind, string Error);

/// <summary>
/// The limits on series, tag values, fields and memory. For the store's writer, except <see cref="RoomIn"/>.
/// </summary>
/// <remarks>What <see cref="Admit(Policy, PointBatch)"/> has let through counts as stored while this object lives.</remarks>
internal sealed class LimitCheck(Catalog catalog, TimeSeriesOptions options, CatalogRoom room)
{
    private readonly long _freeBytes = room.Free;

    // These are looked up, never walked.
    private readonly HashSet<ulong> _series = [];
    private readonly HashSet<string> _measurements = [];
    private readonly Dictionary<(string Measurement, string Tag), HashSet<string>> _values = [];
    private readonly Dictionary<string, HashSet<string>> _fields = [];
    private Excess? _noMemory;

    /// <summary>The memory that the admitted series will take.</summary>
    public long AdmittedBytes { get; private set; }

    /// <summary>So many new series cannot exceed the limits on series and tag values. Any thread.</summary>
    public static int RoomIn(Database database, TimeSeriesOptions options) => Math.Max(0, Math.Min(
        options.MaxSeriesPerDatabase - database.ActiveSeries, options.MaxValuesPerTag - database.MostTagValues));

    /// <summary>A restore brings series that have ended faster than they become cold, so their tag values pile up.</summary>
    public static bool Applies(RefusalKind limit, bool isRestored) => !isRestored || limit != RefusalKind.TagValueLimit;

    /// <summary>Null if a measurement may have so many fields.</summary>
    public static Excess? OfFields(string measurement, int count, int limit) => count <= limit ? null : new(
        RefusalKind.FieldLimit, $"max-fields-per-measurement limit exceeded ({limit}): measurement=\"{measurement}\"");

    /// <summary>Null if the series exists or may be added.</summary>
    private Excess? OfSeries(Policy policy, string name, ReadOnlySpan<byte> key, ulong id)
    {
        if (RoomIn(policy.Database, options) > _series.Count || _series.Contains(id) || catalog.HasSeries(policy, key, id))
        {
            return null;
        }

        if (policy.Database.ActiveSeries + _series.Count >= options.MaxSeriesPerDatabase)
        {
            return new(RefusalKind.SeriesLimit, $"max-series-per-database limit exceeded: ({options.MaxSeriesPerDatabase})");
        }

        var measurement = policy.Find(name);
        var mayExceed = (measurement?.LiveSeries ?? 0) + _series.Count >= options.MaxValuesPerTag;
        if (!mayExceed || OfTags(measurement, name, key) is null)
        {
            return null;
        }

        if (measurement is { } known)
        {
            catalog.Series.Reindex(known); // Values of dropped and cold series do not count.
        }

        return OfTags(measurement, name, key);
    }

    private TagIndex IndexOf(Measurement? measurement) =>
        measurement is { } known ? catalog.Series.IndexOf(known) : default;

    private Excess? OfTags(Measurement? measurement, string name, ReadOnlySpan<byte> key)
    {
        var index = IndexOf(measurement);
        foreach (var tag in SeriesKey.TagsOf(key))
        {
            var admitted = _values.GetValueOrDefault((name, tag.Key));
            var isKnown = index.Find(tag.Key, tag.Value).Count > 0 || admitted?.Contains(tag.Value) == true;
            var count = index.CountValues(tag.Key) + (admitted?.Count ?? 0);
            if (!isKnown && count >= options.MaxValuesPerTag)
            {
                return new(
                    RefusalKind.TagValueLimit,
                    $"max-values-per-tag limit exceeded ({count}/{options.MaxValuesPerTag}): measurement=\"{name}\" "
                    + $"tag=\"{tag.Key}\" value=\"{tag.Value}\"");
            }
        }

        return null;
    }

    /// <summary>All points of a batch that exceed a limit. It stores nothing.</summary>
    public List<PointRefusal> Admit(Policy policy, PointBatch batch)
    {
        List<(int At, int Length)> keys = [], shapes = [];
        var verdicts = new Dictionary<(int Series, int Shape), Excess?>(); // looked up, never walked
        var knownShapes = new HashSet<(Measurement?, int Shape)>(); // They add no field that exceeds a limit.
        var refusals = new List<PointRefusal>();
        var reader = new PointReader(batch.Bytes);
        for (var point = 0; reader.MoveNext(); point++)
        {
            Remember(keys, reader.NewSeriesAt, reader.NewSeries.Length);
            Remember(shapes, reader.NewShapeAt, reader.NewShape.Length);
            var key = reader.At(keys[reader.Series].At, keys[reader.Series].Length);
            var measurement = catalog.Series.Find(policy, key, SeriesKey.IdOf(key))?.Measurement;
            if (reader.Time < policy.CutoffNs || (measurement is not null && knownShapes.Contains((measurement, reader.Shape))))
            {
                continue;
            }

            if (!verdicts.TryGetValue((reader.Series, reader.Shape), out var verdict))
            {
                verdict = Admit(policy, key, reader.At(shapes[reader.Shape].At, shapes[reader.Shape].Length));
                verdicts[(reader.Series, reader.Shape)] = verdict;
            }

            if (verdict is var (kind, error))
            {
                refusals.Add(new PointRefusal(point, kind, error));
            }
            else if (measurement is not null)
            {
                knownShapes.Add((measurement, reader.Shape));
            }
        }

        return refusals;

        static void Remember(List<(int At, int Length)> names, int at, int length)
        {
            if (length > 0)
            {
                names.Add((at, length));
            }
        }
    }

    /// <summary>The fields that a measurement lacks; null if one has another type there.</summary>
    private static List<string>? NewFields(Measurement? measurement, ReadOnlySpan<byte> fields)
    {
        List<string> added = [];
        for (var reader = new FieldsReader(fields); reader.MoveNext();)
        {
            var name = Encoding.UTF8.GetString(reader.Name);
            if (measurement?.Find(name) is not { } known)
            {
                added.Add(name);
            }
            else if (known.Type != reader.Type)
            {
                return null;
            }
        }

        return added;
    }

    /// <summary>The memory that a series adds. What other admitted series have in common with it counts once.</summary>
    private long CostOf(Measurement? measurement, string name, ReadOnlySpan<byte> key)
    {
        var (bytes, index) = (CatalogCost.OfSeries(key.Length) + CatalogCost.ListEntry, IndexOf(measurement));
        bytes += measurement is null ? CatalogCost.OfMeasurement(name.Length) : 0;
        bytes += index.All.Count == 0 && !_measurements.Contains(name) ? CatalogCost.Index : 0;
        foreach (var tag in SeriesKey.TagsOf(key))
        {
            var admitted = _values.GetValueOrDefault((name, tag.Key));
            var hasKey = admitted is not null || index.CountValues(tag.Key) > 0;
            var hasValue = admitted?.Contains(tag.Value) == true || index.Find(tag.Key, tag.Value).Count > 0;
            bytes += CatalogCost.ListEntry;
            bytes += hasKey ? 0 : CatalogCost.TagName;
            bytes += hasValue ? 0 : CatalogCost.TagName;
        }

        return bytes;
    }

    private Excess? Admit(Policy policy, ReadOnlySpan<byte> key, ReadOnlySpan<byte> fields)
    {
        var (name, id) = (Encoding.UTF8.GetString(SeriesKey.MeasurementOf(key)), SeriesKey.IdOf(key));
        var measurement = policy.Find(name);
        if (NewFields(measurement, fields) is not { } added)
        {
            return null; // The owners refuse it, so it takes no room.
        }

        HashSet<string> admitted = [.. _fields.GetValueOrDefault(name) ?? [], .. added];
        var count = added.Count == 0 ? 0 : (measurement?.FieldCount ?? 0) + admitted.Count;
        if ((OfFields(name, count, options.MaxFieldsPerMeasurement) ?? OfSeries(policy, name, key, id)) is { } excess)
        {
            return excess;
        }

        var isInMemory = catalog.Series.Find(policy, key, id) is not null || _series.Contains(id);
        var bytes = isInMemory ? 0 : CostOf(measurement, name, key);
        if (bytes > 0 && AdmittedBytes + bytes > _freeBytes)
        {
            return _noMemory ??= new(RefusalKind.SeriesLimit, room.Refusal);
        }

        AdmittedBytes += bytes;
        if (added.Count > 0)
        {
            _fields[name] = admitted;
        }

        if (!catalog.HasSeries(policy, key, id) && _series.Add(id))
        {
            var index = IndexOf(measurement);
            _measurements.Add(name);
            foreach (var tag in SeriesKey.TagsOf(key).Where(tag => index.Find(tag.Key, tag.Value).Count == 0))
            {
                _values.TryAdd((name, tag.Key), []);
                _values[(name, tag.Key)].Add(tag.Value);
            }
        }

        return null;
    }
}
