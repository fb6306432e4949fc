using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>Points of a batch that may be older than what the store has for the same series, time and field: decides value by value which of them count.</summary>
/// <remarks>
/// Of two values the one with the higher version counts, of equal versions the greater one: its bits, of texts the bytes. That is a maximum, so all nodes that had the
/// same batches have the same values, in whatever order they came and however often. Inside the store what came later counts, so what does not count is left out here.
/// </remarks>
internal sealed class LatePoints
{
    private const ulong Decided = ulong.MaxValue; // the version of a field that a later point of the batch has, too
    private readonly List<LatePoint> _points = [];
    private readonly RowGroup _known = new(keepsVersions: true); // what the store has at the times of one series' points
    private readonly RowGroup _group = new(keepsVersions: true);
    private readonly RecentGroups _recent = new();
    private bool[] _counts = [];

    /// <summary>Points that were cut down to the fields that count: to be staged as a record of its own, of the same version.</summary>
    public PointBatch Rest { get; } = new();

    /// <summary>Points of which nothing counts as they are.</summary>
    public int Superseded { get; private set; }

    /// <inheritdoc cref="WriteResult.Stored.LostTo"/>
    public ulong LostTo { get; private set; }

    /// <summary>Forgets what was.</summary>
    public void Begin()
    {
        _points.Clear();
        Rest.Clear();
        Superseded = 0;
        LostTo = 0;
    }

    /// <summary>Puts a point off.</summary>
    /// <param name="series">What it is of.</param>
    /// <param name="timeNs">When.</param>
    /// <param name="start">Where in the batch it is.</param>
    /// <param name="shape">Its fields, by their number in the memtable.</param>
    public void Add(Series series, long timeNs, int start, int shape) => _points.Add(new LatePoint(series, timeNs, start, shape));

    /// <summary>Adds all points without looking at stored ones, unless a newer write may have one of their times.</summary>
    public void AddIfUnrivalled(in Intake intake, ReadOnlySpan<byte> batch, WrittenTimes written)
    {
        var times = _points.Aggregate(TimeBounds.None, (all, point) => all.Union(new(point.TimeNs, point.TimeNs)));
        if (times.IsEmpty || written.MayHaveNewer(intake.Version, times))
        {
            return;
        }

        foreach (var point in _points)
        {
            var reader = new PointReader(batch, point.Start);
            reader.MoveNext();
            intake.Memtable.Add(point.Series, point.TimeNs, intake.Lsn, point.Shape, reader.Values, reader.Texts);
        }

        _points.Clear();
    }

    /// <summary>Adds what counts to the memtable, and marks the rest in the batch.</summary>
    public void Settle(in Intake intake, PointBatch batch, Memtable? flushing, BlockStore blocks)
    {
        // A flush that writes after this still has its points in the flushing memtable, so the cache misses none.
        _recent.Follow(blocks);
        if (_points.Count == 0)
        {
            return;
        }

        _points.Sort();
        using var cursors = blocks.Read();
        var groups = new Lazy<StoredGroups>(() => new(cursors));
        for (int start = 0, end; start < _points.Count; start = end)
        {
            var series = _points[start].Series;
            end = start + 1;
            while (end < _points.Count && _points[end].Series == series)
            {
                end++;
            }

            Look(_points[start..end], groups, intake, flushing);
            for (var (i, row) = (end - 1, _known.Count - 1); i >= start; i--)
            {
                row -= _points[i].TimeNs < _known.Times[row] ? 1 : 0;
                Settle(_points[i], row, intake, batch);
            }
        }

        _points.Clear();
    }

    /// <summary>Fills <see cref="_known"/> for points of one series, in order.</summary>
    private void Look(List<LatePoint> points, Lazy<StoredGroups> groups, in Intake intake, Memtable? flushing)
    {
        var times = _known.Begin(points.Count);
        var count = 0;
        foreach (var point in points)
        {
            if (count == 0 || times[count - 1] != point.TimeNs)
            {
                times[count++] = point.TimeNs;
            }
        }

        _known.Trim(count);
        var series = points[0].Series;
        if (!series.Front.KnowsLast)
        {
            var last = groups.Value.LastUpTo(series.Stored, long.MaxValue);
            series.Front.Know(last.Rows > 0 ? last.LastNs : long.MinValue);
        }

        LookInGroups(series, groups);

        // Without what came earlier in this batch: a later point of it counts.
        LookInMemtable(series, flushing, intake.Lsn - 1);
        LookInMemtable(series, intake.Memtable, intake.Lsn - 1);
    }

    private void LookInGroups(Series series, Lazy<StoredGroups> stored)
    {
        for (var next = 0; next < _known.Count;)
        {
            var time = _known.Times[next];
            if (_recent.Find(series, time) is { } cached)
            {
                PutGroup(cached);
                next = _known.FirstAfter(next, cached.Times[^1]);
                continue;
            }

            var groups = stored.Value;
            var group = groups.LastUpTo(series.Stored, time);
            if (group.Rows == 0 || group.LastNs < time)
            {
                // Between two groups there is nothing.
                var start = groups.StartAfter(series.Stored, time);
                next = start is null ? _known.Count : _known.FirstAt(next, start.Value);
                continue;
            }

            // Most points that another node missed are at times that it does not know: then no values are read.
            var behind = _known.FirstAfter(next, group.LastNs);
            groups.ReadTimes(series.Stored, group, _group);
            if (HasAny(_group.Times, _known.Times[next..behind]))
            {
                var rows = new RowGroup(keepsVersions: true);
                _group.Times.CopyTo(rows.Begin(_group.Count));
                groups.ReadValues(series.Stored, series.Measurement.ByNumber, group, rows);
                _recent.Keep(series, rows);
                PutGroup(rows);
            }

            next = behind;
        }
    }

    private static bool HasAny(ReadOnlySpan<long> times, ReadOnlySpan<long> wanted)
    {
        foreach (var time in wanted)
        {
            if (times.BinarySearch(time) >= 0)
            {
                return true;
            }
        }

        return false;
    }

    private void PutGroup(RowGroup group)
    {
        var end = _known.FirstAfter(0, group.Times[^1]);
        for (var row = _known.FirstAt(0, group.Times[0]); row < end; row++)
        {
            if (group.Times.BinarySearch(_known.Times[row]) is >= 0 and var from)
            {
                _known.PutRow(row, group, from);
            }
        }
    }

    private void LookInMemtable(Series series, Memtable? memtable, ulong lsn)
    {
        if (memtable?.Find(series) is not { } chain)
        {
            return;
        }

        var (first, last) = (_known.Times[0], _known.Times[^1]);
        var reader = new ChainReader(memtable, chain, lsn);
        while (reader.MoveNext())
        {
            if (reader.Shape is null)
            {
                _known.Remove(reader.Time, reader.Value(0));
            }
            else if (reader.Shape.IsGroup)
            {
                if (reader.Overlaps(new(first, last)))
                {
                    PutGroup(reader.Unpack(reader.Shape.Fields.Length));
                }
            }
            else if (reader.Time >= first && reader.Time <= last && _known.Times.BinarySearch(reader.Time) is var row and >= 0)
            {
                var version = reader.Version;
                for (var i = 0; i < reader.Shape.Fields.Length; i++)
                {
                    var (column, value) = (_known.Column(reader.Shape.Fields[i]), (ulong)reader.Value(i));
                    column.Set(row, column.Texts is null ? value : column.NumberOf(memtable.Text(value)), version);
                }
            }
        }
    }

    /// <summary>Points of one time come here from the last to the first.</summary>
    private void Settle(LatePoint point, int row, in Intake intake, PointBatch batch)
    {
        var reader = new PointReader(batch.Bytes, point.Start);
        reader.MoveNext();
        var fields = intake.Memtable.ShapeAt(point.Shape).Fields;
        _counts = _counts.Length < fields.Length ? new bool[fields.Length] : _counts;
        var kept = 0;
        var texts = reader.Texts;
        for (var i = fields.Length - 1; i >= 0; i--)
        {
            var value = BitConverter.ToUInt64(reader.Values[(i * sizeof(ulong))..]);
            var text = fields[i].Type == FieldType.Text ? texts[^(int)value..] : default;
            texts = texts[..^text.Length];
            _counts[i] = Counts(_known.Column(fields[i]), row, intake.Version, value, text);
            kept += _counts[i] ? 1 : 0;
        }

        if (kept == fields.Length)
        {
            intake.Memtable.Add(point.Series, point.TimeNs, intake.Lsn, point.Shape, reader.Values, reader.Texts);
            return;
        }

        batch.Refuse(point.Start);
        Superseded++;
        if (kept > 0)
        {
            CutDown(point, fields, reader);
        }
    }

    /// <summary>Whether a value counts against what is known; earlier ones of the same batch do not from here on.</summary>
    private bool Counts(RowColumn column, int row, ulong version, ulong value, ReadOnlySpan<byte> text)
    {
        var known = column.Has(row) ? column.VersionAt(row) : 0;
        var order = !column.Has(row) ? 1
            : known != version ? version.CompareTo(known)
            : column.Texts is null ? value.CompareTo(column.Values[row])
            : text.SequenceCompareTo(column.Texts[(int)column.Values[row]]);
        var counts = order > 0;
        LostTo = order < 0 && known != Decided ? Math.Max(LostTo, known) : LostTo;
        column.Set(row, 0, Decided);
        return counts;
    }

    private void CutDown(LatePoint point, Field[] fields, PointReader reader)
    {
        Rest.BeginOf(point.Series.Key);
        var texts = reader.Texts;
        for (var i = 0; i < fields.Length; i++)
        {
            var value = BitConverter.ToUInt64(reader.Values[(i * sizeof(ulong))..]);
            var text = fields[i].Type == FieldType.Text ? texts[..(int)value] : default;
            texts = texts[text.Length..];
            if (_counts[i])
            {
                Rest.Add(fields[i], value, text);
            }
        }

        Rest.End(point.TimeNs);
    }

    /// <summary>In the order of series and time; of one time as they came.</summary>
    private readonly record struct LatePoint(Series Series, long TimeNs, int Start, int Shape) : IComparable<LatePoint>
    {
        public int CompareTo(LatePoint other)
        {
            var order = Series.Number.CompareTo(other.Series.Number);
            order = order != 0 ? order : TimeNs.CompareTo(other.TimeNs);
            return order != 0 ? order : Start.CompareTo(other.Start);
        }
    }
}
