using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Trefoil.TimeSeries.Blocks;

namespace Trefoil.TimeSeries.Store;

/// <summary>Puts what a chain has in order: rows by time, each time once, later values over earlier ones.</summary>
/// <param name="keepsVersions">Each value gets the version of its record.</param>
internal sealed class MemtableRows(bool keepsVersions)
{
    private readonly List<RowColumn> _columns = []; // by field of the current shape
    private long[] _times = []; // by row, as they came
    private int[] _places = []; // by row: where it goes; -1 if it was deleted
    private int[] _kept = []; // the rows that were not deleted, by time
    private TimeBounds _wanted;

    /// <summary>Deletions, first and last time: of what is older than this chain.</summary>
    public List<(long FromNs, long ToNs)> Deleted { get; } = [];

    public RowGroup Rows { get; private set; } = new(keepsVersions);

    /// <summary>What came up to this LSN is left out.</summary>
    public ulong SkippedLsn { get; init; }

    /// <summary>Uses these rows from here on, and gives back those it had.</summary>
    public RowGroup Exchange(RowGroup rows)
    {
        var before = Rows;
        Rows = rows;
        return before;
    }

    /// <summary>Rows outside the <paramref name="wanted"/> times may be missing or outdated.</summary>
    public void Load(Memtable memtable, RowChain chain, ulong lsn, TimeBounds? wanted = null)
    {
        _wanted = wanted ?? TimeBounds.All;
        Deleted.Clear();
        var reader = new ChainReader(memtable, chain, lsn);
        if (SkippedLsn > 0)
        {
            reader.Skip(SkippedLsn);
        }

        var (count, isDisordered) = ReadTimes(reader);
        Arrange(count, isDisordered);
        Fill(reader, memtable);
    }

    private (int Count, bool IsDisordered) ReadTimes(ChainReader reader)
    {
        var (count, isDisordered) = (0, false);
        while (reader.MoveNext())
        {
            if (reader.Shape is null)
            {
                Delete(reader.Time, reader.Value(0), count);
            }
            else if (reader.Overlaps(_wanted))
            {
                isDisordered |= count > 0 && reader.Time <= _times[count - 1];
                count = reader.Shape.IsGroup ? Append(count, reader.Unpack(fields: 0).Times) : Append(count, [reader.Time]);
            }
        }

        return (count, isDisordered || Deleted.Count > 0);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int Append(int count, ReadOnlySpan<long> times)
    {
        if (count + times.Length > _times.Length)
        {
            Array.Resize(ref _times, Math.Max(16, 2 * (count + times.Length)));
            Array.Resize(ref _places, _times.Length);
        }

        foreach (var time in times)
        {
            (_times[count], _places[count]) = (time, 0);
            count++;
        }

        return count;
    }

    private void Delete(long fromNs, long toNs, int count)
    {
        Deleted.Add((fromNs, toNs));
        for (var i = 0; i < count; i++)
        {
            _places[i] = _times[i] >= fromNs && _times[i] <= toNs ? -1 : _places[i];
        }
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

        var length = 0;
        _kept = _kept.Length < count ? new int[_times.Length] : _kept;
        for (var row = 0; row < count; row++)
        {
            if (_places[row] >= 0)
            {
                (_times[length], _kept[length]) = (_times[row], row);
                length++;
            }
        }

        var times = _times.AsSpan(0, length);
        times.Sort(_kept.AsSpan(0, length));
        var place = -1;
        for (var i = 0; i < length; i++)
        {
            place += i == 0 || times[i] != times[i - 1] ? 1 : 0;
            _places[_kept[i]] = place;
            times[place] = times[i];
        }

        times[..(place + 1)].CopyTo(Rows.Begin(place + 1));
    }

    /// <summary>In the order in which they came, so that later values are put over earlier ones.</summary>
    private void Fill(ChainReader reader, Memtable memtable)
    {
        var columns = Span<RowColumn>.Empty;
        var shape = (RowShape?)null;
        for (var row = 0; reader.MoveNext();)
        {
            if (reader.Shape is null || !reader.Overlaps(_wanted))
            {
                continue;
            }

            if (reader.Shape.IsGroup)
            {
                var group = reader.Unpack(reader.Shape.Fields.Length);
                Rows.Put(group, _places.AsSpan(row, group.Count));
                row += group.Count;
                continue;
            }

            if (_places[row] < 0)
            {
                row++;
                continue;
            }

            if (reader.Shape != shape)
            {
                shape = reader.Shape;
                _columns.Clear();
                foreach (var field in shape.Fields)
                {
                    _columns.Add(Rows.Column(field));
                }

                columns = CollectionsMarshal.AsSpan(_columns);
            }

            var place = _places[row++];
            var version = keepsVersions ? reader.Version : 0;
            for (var i = 0; i < columns.Length; i++)
            {
                var value = (ulong)reader.Value(i);
                value = columns[i].Texts is null ? value : columns[i].NumberOf(memtable.Text(value));
                columns[i].Set(place, value, version);
            }
        }
    }
}
