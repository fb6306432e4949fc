using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>Everything that came between two seals, by series. One thread adds; a reader that has it keeps it, whatever is sealed meanwhile.</summary>
internal sealed class Heads
{
    private const int PageBits = 10;
    private readonly List<SeriesHead> _all = [];
    private readonly Dictionary<Measurement, KnownShapes> _known = []; // looked up, never walked
    private SeriesHead?[]?[] _pages = [];
    private ulong[] _versions = []; // by LSN, from the first that has one
    private ulong _firstVersion;
    private HeadShape?[] _shapes = new HeadShape?[16]; // 0 is none
    private int _shapeCount = 1;

    /// <summary>About how much memory this takes.</summary>
    public long Bytes { get; private set; }

    /// <summary>In the order of their first rows; for the writer, and for who seals.</summary>
    public IReadOnlyList<SeriesHead> All => _all;

    /// <summary>The series' rows; null if it has none.</summary>
    public SeriesHead? Find(Series series)
    {
        var pages = Volatile.Read(ref _pages);
        var page = series.Number >> PageBits;
        return page < pages.Length && Volatile.Read(ref pages[page]) is { } heads ? Volatile.Read(ref heads[series.Number & ((1 << PageBits) - 1)]) : null;
    }

    /// <summary>The version of what came with a record: one number for it, and none for each value. 0 where none are kept.</summary>
    public ulong VersionAt(ulong lsn)
    {
        var versions = Volatile.Read(ref _versions);
        return lsn >= _firstVersion && lsn - _firstVersion < (ulong)versions.Length ? versions[lsn - _firstVersion] : 0;
    }

    /// <summary>Says which version has what comes with a record: before its first row.</summary>
    public void Stamp(ulong lsn, ulong version)
    {
        _firstVersion = _versions.Length == 0 ? lsn : _firstVersion;
        var place = (int)(lsn - _firstVersion);
        if (place >= _versions.Length)
        {
            var larger = new ulong[Math.Max(place + 1, Math.Max(256, 2 * _versions.Length))];
            _versions.CopyTo(larger, 0);
            Bytes += sizeof(ulong) * (larger.Length - _versions.Length);
            Volatile.Write(ref _versions, larger);
        }

        _versions[place] = version;
    }

    public HeadShape ShapeAt(int number) => Volatile.Read(ref _shapes)[number]!;

    /// <summary>The number of a measurement's set of fields, as <see cref="FieldsReader"/> reads it; fields that the measurement does not have yet it gets.</summary>
    public int NumberOf(Measurement measurement, ReadOnlySpan<byte> fields)
    {
        if (!_known.TryGetValue(measurement, out var known))
        {
            known = _known[measurement] = new KnownShapes(new SpanTable(), []);
        }

        var place = known.Bytes.Find(fields);
        if (place >= 0)
        {
            return known.Numbers[place];
        }

        if (_shapeCount == _shapes.Length)
        {
            var larger = new HeadShape?[2 * _shapeCount];
            _shapes.CopyTo(larger, 0);
            Volatile.Write(ref _shapes, larger);
        }

        _shapes[_shapeCount] = HeadShape.Of(measurement, fields);
        known.Bytes.Add(fields);
        known.Numbers.Add(_shapeCount);
        Bytes += 200 + (2 * fields.Length);
        return _shapeCount++;
    }

    /// <summary>The measurement has other fields by the same names from here on.</summary>
    public void Forget(Measurement measurement) => _known.Remove(measurement);

    public void Add(Series series, long time, ulong lsn, int shape, ReadOnlySpan<byte> values, ReadOnlySpan<byte> texts) =>
        Bytes += Take(series, 2 + (values.Length / sizeof(ulong))).Add(time, lsn, shape, values, texts, _shapes[shape]!);

    public void Delete(Series series, long fromNs, long toNs, ulong lsn) => Bytes += Take(series, 3).Delete(fromNs, toNs, lsn);

    private SeriesHead Take(Series series, int words)
    {
        var page = series.Number >> PageBits;
        if (page >= _pages.Length)
        {
            var larger = new SeriesHead?[]?[Math.Max(page + 1, 2 * _pages.Length)];
            _pages.CopyTo(larger, 0);
            Volatile.Write(ref _pages, larger);
        }

        var heads = _pages[page] ?? Publish(ref _pages[page], new SeriesHead?[1 << PageBits]);
        ref var head = ref heads[series.Number & ((1 << PageBits) - 1)];
        return head ?? Publish(ref head, Begin(series, words));
    }

    private static T Publish<T>(ref T? place, T value)
        where T : class
    {
        Volatile.Write(ref place, value);
        return value;
    }

    private SeriesHead Begin(Series series, int words)
    {
        var head = new SeriesHead(series, words);
        _all.Add(head);
        Bytes += 150 + (head.First.Words.Length * sizeof(long));
        return head;
    }

    /// <summary>Sets of fields of one measurement, and the numbers of their shapes.</summary>
    private readonly record struct KnownShapes(SpanTable Bytes, List<int> Numbers);
}
