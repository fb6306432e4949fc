using Trefoil.TimeSeries.Blocks;

namespace Trefoil.TimeSeries.Store;

/// <summary>Puts what a head has in order: rows by time, each time once, later values over earlier ones.</summary>
/// <param name="keepsVersions">Each value gets the version of its record.</param>
internal sealed class HeadRows(bool keepsVersions)
{
    private long[] _times = []; // by row, as they came
    private int[] _places = []; // by row: where it goes; -1 if it was deleted

    /// <summary>Deletions, first and last time: of what is older than this head.</summary>
    public List<(long FromNs, long ToNs)> Deleted { get; } = [];

    public RowGroup Rows { get; private set; } = new(keepsVersions);

    /// <summary>Uses these rows from here on, and gives back those it had.</summary>
    public RowGroup Exchange(RowGroup rows)
    {
        var before = Rows;
        Rows = rows;
        return before;
    }

    public void Load(Heads heads, SeriesHead head, ulong lsn)
    {
        Deleted.Clear();
        if (_times.Length < head.Rows)
        {
            _times = new long[Math.Max(head.Rows, 2 * _times.Length)];
            _places = new int[_times.Length];
        }

        var count = ReadTimes(new HeadReader(heads, head, lsn));
        Arrange(count, head.IsDisordered);
        Fill(new HeadReader(heads, head, lsn), heads, head.Texts);
    }

    private int ReadTimes(HeadReader reader)
    {
        var count = 0;
        while (reader.MoveNext())
        {
            if (reader.Shape is not null)
            {
                (_times[count], _places[count]) = (reader.Time, 0);
                count++;
                continue;
            }

            var (from, to) = (reader.Time, reader.Values[0]);
            Deleted.Add((from, to));
            for (var i = 0; i < count; i++)
            {
                _places[i] = _times[i] >= from && _times[i] <= to ? -1 : _places[i];
            }
        }

        return count;
    }

    private void Arrange(int count, bool isDisordered)
    {
        if (!isDisordered)
        {
            _times.AsSpan(0, count).CopyTo(Rows.Begin(count));
            for (var i = 0; i < count; i++)
            {
                _places[i] = i;
            }

            return;
        }

        var kept = Enumerable.Range(0, count).Where(row => _places[row] >= 0).ToArray();
        var times = Array.ConvertAll(kept, row => _times[row]);
        Array.Sort(times, kept);
        var place = -1;
        for (var i = 0; i < kept.Length; i++)
        {
            place += i == 0 || times[i] != times[i - 1] ? 1 : 0;
            _places[kept[i]] = place;
            times[place] = times[i];
        }

        times.AsSpan(0, place + 1).CopyTo(Rows.Begin(place + 1));
    }

    /// <summary>In the order in which they came, so that later values are put over earlier ones.</summary>
    private void Fill(HeadReader reader, Heads heads, ReadOnlySpan<byte> texts)
    {
        var columns = Array.Empty<RowColumn>();
        var shape = (HeadShape?)null;
        for (var row = 0; reader.MoveNext();)
        {
            if (reader.Shape is null || _places[row] < 0)
            {
                row += reader.Shape is null ? 0 : 1;
                continue;
            }

            if (reader.Shape != shape)
            {
                shape = reader.Shape;
                columns = Array.ConvertAll(shape.Fields, Rows.Column);
            }

            var place = _places[row++];
            var version = keepsVersions ? heads.VersionAt(reader.Lsn) : 0;
            for (var i = 0; i < columns.Length; i++)
            {
                var value = (ulong)reader.Values[i];
                columns[i].Set(place, columns[i].Texts is null ? value : columns[i].NumberOf(texts.Slice((int)(value >> 32), (int)value)), version);
            }
        }
    }
}
