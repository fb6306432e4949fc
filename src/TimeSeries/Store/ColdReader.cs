using System.Buffers.Binary;
using System.Text;
using Trefoil.Primitives;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>Reads the cold index, without the series that were dropped up to an LSN. One thread.</summary>
/// <remarks>Each series that it gives is detached. One that got points again is in memory too, and only there are
/// its bounds current.</remarks>
/// <param name="stored">The ordered store, or a snapshot of it.</param>
/// <param name="catalog">Gives policies and shards.</param>
/// <param name="epoch">Everything before it is in <paramref name="stored"/>.</param>
/// <param name="lsn">Later drops do not count.</param>
/// <param name="shards">Series of other shards are left out; null for all.</param>
internal sealed class ColdReader(
    IOrderedReader stored, Catalog catalog, IndexEpoch epoch, ulong lsn, IReadOnlySet<int>? shards = null)
{
    /// <summary>To choose the shortest of several lists, each is read this far.</summary>
    private const int ProbedEntries = 2000;

    /// <summary>A seek costs as much as this many steps of a cursor.</summary>
    private const int StepsPerSeek = 32;

    private readonly ColdKeys _keys = new();
    private readonly ByteWriter _value = new();

    /// <summary>Entries of lists that were looked at.</summary>
    public long Visited { get; private set; }

    /// <summary>Sets <see cref="Series.IsInColdIndex"/> of series that come in the order of their numbers.</summary>
    public void Mark(IEnumerable<Series> loaded)
    {
        using var cursor = stored.Scan([ColdKeys.Rows], [ColdKeys.Rows + 1]);
        var nextCold = 0;
        foreach (var series in loaded)
        {
            nextCold = Advance(cursor, nextCold, series.Number);
            series.IsInColdIndex = nextCold == series.Number;
        }
    }

    /// <summary>Those of some ascending numbers that exist. For the writer only.</summary>
    public IEnumerable<Series> Find(int[] numbers)
    {
        using var cursor = stored.Scan(_keys.Row(numbers[0]), [ColdKeys.Rows + 1]);
        var at = 0;
        foreach (var number in numbers)
        {
            at = Advance(cursor, at, number);
            var policy = at == number ? catalog.Find(new ColdRow(cursor.Value).Policy) : null;
            if (policy is not null && SeriesOf(cursor.Value, policy) is { } series)
            {
                yield return series;
            }
        }
    }

    public Series? Find(Policy policy, ReadOnlySpan<byte> key, int shard)
    {
        _value.Clear();
        return stored.TryGet(_keys.Name(policy.Number, key, catalog.SplitsSeries ? shard : 0), _value)
            ? Listed(ColdKeys.NumberOf(_value.Written), policy)
            : null;
    }

    public bool HasInAnyShard(Policy policy, ReadOnlySpan<byte> key) => catalog.SplitsSeries
        ? Named(policy, _keys.Name(policy.Number, key, null).ToArray(), from: null).Any()
        : Find(policy, key, 0) is not null;

    /// <summary>In the order of <see cref="Series.Compare"/>, from a key of this measurement if one is given.</summary>
    public IEnumerable<Series> ByName(Measurement measurement, byte[]? firstKey)
    {
        var policy = measurement.Policy;
        var from = firstKey is null ? null : _keys.Name(policy.Number, firstKey, null).ToArray();
        return Named(policy, _keys.NamesIn(policy.Number, measurement.Utf8).ToArray(), from)
            .Where(series => series.Measurement == measurement);
    }

    /// <summary>Reads all rows from a number on.</summary>
    public IEnumerable<Series> ByNumber(Policy policy, TimeBounds times, int first)
    {
        using var cursor = stored.Scan(_keys.Row(first), [ColdKeys.Rows + 1]);
        while (cursor.MoveNext())
        {
            var row = new ColdRow(cursor.Value);
            if (row.Policy == policy.Number && row.Bounds.Overlaps(times) && SeriesOf(cursor.Value, policy) is { } series)
            {
                yield return series;
            }
        }
    }

    /// <summary>The series that overlap some times, in no order. The predicate only narrows the search.</summary>
    public IEnumerable<Series> Candidates(Measurement measurement, TagPredicate? where, TimeBounds times)
    {
        var (policy, name) = (measurement.Policy.Number, measurement.Utf8.ToArray());
        List<byte[]> lists =
            [.. (where?.Required ?? []).Select(tag => _keys.List(policy, name, Utf8(tag.Key), Utf8(tag.Value)).ToArray())];
        var list = lists switch
        {
            [] => _keys.List(policy, name).ToArray(),
            [var only] => only,
            _ => lists.MinBy(each => Entries(each, times).Take(ProbedEntries).Count())!,
        };
        return Entries(list, times).Select(entry => At(entry, measurement)).OfType<Series>();
    }

    /// <summary>One series for each value of a tag.</summary>
    public IEnumerable<Series> FirstOfEach(Measurement measurement, string tagKey)
    {
        var lists = _keys.ListsOf(measurement.Policy.Number, measurement.Utf8, Utf8(tagKey)).ToArray();
        using var cursor = stored.Scan(lists, ColdKeys.Above(lists));
        byte[] done = [];
        while (cursor.MoveNext())
        {
            Visited++;
            if (cursor.Key[..^ColdKeys.EntryTail].SequenceEqual(done))
            {
                cursor.Seek([.. done, byte.MaxValue]);
            }
            else if (At(cursor, measurement) is { } series)
            {
                done = cursor.Key[..^ColdKeys.EntryTail].ToArray();
                yield return series;
            }
        }
    }

    private static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);

    /// <summary>Moves from the row of one number to the first that is not below another, and returns its number.</summary>
    private int Advance(OrderedCursor rows, int at, int number)
    {
        if (number - at > StepsPerSeek)
        {
            rows.Seek(_keys.Row(number));
        }

        while (at < number)
        {
            at = rows.MoveNext() ? ColdKeys.NumberOf(rows.Key) : int.MaxValue;
        }

        return at;
    }

    /// <summary>Gives the cursor at each entry that overlaps the times.</summary>
    private IEnumerable<OrderedCursor> Entries(byte[] list, TimeBounds times)
    {
        using var cursor = stored.Scan(_keys.Place(list, 0, times.FirstNs), ColdKeys.Above(list));
        while (cursor.MoveNext())
        {
            Visited++;
            var (lifeClass, lastNs) = ColdKeys.PlaceOf(cursor.Key);
            if (lastNs < times.FirstNs)
            {
                cursor.Seek(_keys.Place(list, lifeClass, times.FirstNs));
            }
            else if (lastNs > ColdKeys.LatestEnd(lifeClass, times.LastNs))
            {
                cursor.Seek(_keys.Place(list, lifeClass + 1, times.FirstNs));
            }
            else if (BinaryPrimitives.ReadInt64LittleEndian(cursor.Value) <= times.LastNs)
            {
                yield return cursor;
            }
        }
    }

    private IEnumerable<Series> Named(Policy policy, byte[] prefix, byte[]? from)
    {
        using var cursor = stored.Scan(from ?? prefix, ColdKeys.Above(prefix));
        while (cursor.MoveNext())
        {
            if (Listed(ColdKeys.NumberOf(cursor.Value), policy) is { } series)
            {
                yield return series;
            }
        }
    }

    /// <summary>Measurements with equal hashes share their lists.</summary>
    private Series? At(OrderedCursor entry, Measurement measurement)
    {
        var series = entry.Value.Length > sizeof(long)
            ? SeriesOf(entry.Value, measurement.Policy)
            : Listed(ColdKeys.NumberOf(entry.Key), measurement.Policy);
        return series?.Measurement == measurement ? series : null;
    }

    /// <summary>Only a drop removes the row that a name or a list refers to.</summary>
    private Series? Listed(int number, Policy policy) =>
        TryLoad(number) || epoch.FindDropped(number) is null ? SeriesOf(_value.Written, policy) : null;

    private bool TryLoad(int number)
    {
        _value.Clear();
        return stored.TryGet(_keys.Row(number), _value);
    }

    private Series? SeriesOf(ReadOnlySpan<byte> value, Policy policy)
    {
        var row = new ColdRow(value);
        var id = SeriesKey.IdOf(row.Key);
        var shard = catalog.SplitsSeries ? row.Shard : catalog.ShardOf(row.Key, id, 0);
        if (shards?.Contains(shard) == false)
        {
            return null;
        }

        // In this order: a measurement is removed, and its name reused, only after its series were noted as dropped.
        var measurement = policy.Find(SeriesKey.MeasurementOf(row.Key));
        var dropped = epoch.FindDropped(row.Number);
        if (dropped?.Until <= lsn)
        {
            return null;
        }

        var owner = dropped?.Measurement ?? measurement ?? throw CatalogTables.Damaged("cold series");
        var state = SeriesState.Of(row.Number, shard, since: 0) with { IsInColdIndex = true };
        var series = new Series(owner, row.Key.ToArray(), state);
        series.Know(row.Bounds);
        return series;
    }
}
