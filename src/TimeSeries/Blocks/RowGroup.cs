using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>Rows of one series in memory by column: times ascend, each once; a field has a value in some of them. Reused with <see cref="Clear"/>.</summary>
/// <param name="keepsVersions">Each value has a version.</param>
internal sealed class RowGroup(bool keepsVersions)
{
    private readonly Dictionary<Field, RowColumn> _byField = []; // looked up, never walked
    private RowColumn[] _columns = [];
    private long[] _times = [];
    private int _used;

    public int Count { get; private set; }

    public bool KeepsVersions => keepsVersions;

    public ReadOnlySpan<long> Times => _times.AsSpan(0, Count);

    /// <summary>In the order in which they came.</summary>
    public ArraySegment<RowColumn> Columns => new(_columns, 0, _used);

    /// <summary>Every field has a value in every row.</summary>
    public bool IsDense => Columns.All(column => column.CountIn(0, Count) == Count);

    public void Clear()
    {
        _byField.Clear();
        (Count, _used) = (0, 0);
    }

    /// <summary>Makes room for so many rows, and returns their times to be filled in.</summary>
    public Span<long> Begin(int count)
    {
        Clear();
        if (_times.Length < count)
        {
            _times = new long[Math.Max(count, 2 * _times.Length)];
        }

        Count = count;
        return _times.AsSpan(0, count);
    }

    /// <summary>There are only so many rows: before the first column.</summary>
    public void Trim(int count) => Count = count;

    public void SetTimes(int start, ReadOnlySpan<long> times) => times.CopyTo(_times.AsSpan(start));

    /// <summary>The first row in a range, or its end, at which one of the <see cref="EncodedRuns"/> begins or ends.</summary>
    public int NextBound(int start, int end)
    {
        foreach (var column in Columns)
        {
            end = Math.Min(end, column.Encoded.NextBound(start));
        }

        return end;
    }

    /// <summary>Itself without rows.</summary>
    public RowGroup Emptied()
    {
        Clear();
        return this;
    }

    /// <summary>From a row on the first that is not before a time.</summary>
    public int FirstAt(int start, long timeNs)
    {
        var found = Times[start..].BinarySearch(timeNs);
        return start + (found < 0 ? ~found : found);
    }

    /// <summary>The first that is after it.</summary>
    public int FirstAfter(int start, long timeNs) => timeNs == long.MaxValue ? Count : FirstAt(start, timeNs + 1);

    public bool Has(Field field, long timeNs) =>
        Times.BinarySearch(timeNs) is >= 0 and var row && _byField.TryGetValue(field, out var column) && column.Has(row);

    /// <summary>The column of a field, empty if it is new.</summary>
    public RowColumn Column(Field field)
    {
        if (_byField.TryGetValue(field, out var column))
        {
            return column;
        }

        if (_used == _columns.Length)
        {
            Array.Resize(ref _columns, Math.Max(4, 2 * _used));
        }

        column = _columns[_used++] ??= new RowColumn(keepsVersions);
        column.Begin(field, Count);
        _byField.Add(field, column);
        return column;
    }

    /// <summary>Bytes of the texts in the rows from one to another, that not included; one that is there twice counts twice.</summary>
    public long TextBytes(int start, int end)
    {
        var bytes = 0L;
        foreach (var column in Columns)
        {
            for (var row = start; row < end && column.Texts is not null; row++)
            {
                bytes += column.Has(row) ? column.Texts[(int)column.Values[row]].Length : 0;
            }
        }

        return bytes;
    }

    /// <summary>Forgets the values of all rows from one time to another, both included, up to a version.</summary>
    public void Remove(long fromNs, long toNs, ulong through = ulong.MaxValue)
    {
        for (var row = FirstAt(0, fromNs); row < Count && _times[row] <= toNs; row++)
        {
            foreach (var column in Columns)
            {
                if (column.VersionAt(row) <= through)
                {
                    column.Remove(row);
                }
            }
        }
    }

    /// <summary><see cref="ulong.MaxValue"/> if there are no values.</summary>
    public ulong LowestVersion()
    {
        var lowest = ulong.MaxValue;
        foreach (var column in Columns)
        {
            // The rows of a restore have one version.
            var isUniform = keepsVersions && Count > 0 && column.Has(0)
                && !column.Versions[..Count].ContainsAnyExcept(column.Versions[0]);
            for (var row = 0; row < (isUniform ? 1 : Count); row++)
            {
                lowest = column.Has(row) ? Math.Min(lowest, column.VersionAt(row)) : lowest;
            }
        }

        return lowest;
    }

    /// <summary>Becomes a copy of those other rows that have a value.</summary>
    public void CopyOccupied(RowGroup other)
    {
        var (places, count) = (new int[other.Count], 0);
        var times = Begin(other.Count);
        for (var row = 0; row < places.Length; row++)
        {
            times[count] = other.Times[row];
            places[row] = other.IsOccupied(row) ? count++ : -1;
        }

        Trim(count);
        Put(other, places);
    }

    public bool IsOccupied(int row)
    {
        foreach (var column in Columns)
        {
            if (column.Has(row))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Copies the values of other rows over those here: the row at i goes to <paramref name="places"/>[i], or nowhere if that is -1.</summary>
    public void Put(RowGroup other, ReadOnlySpan<int> places)
    {
        var areAdjacent = !places.IsEmpty && places[^1] - places[0] == places.Length - 1 && !places.Contains(-1);
        foreach (var from in other.Columns)
        {
            var to = Column(from.Field);
            if (areAdjacent && from.Texts is null && from.CountIn(0, places.Length) == places.Length)
            {
                to.SetAll(places[0], from.Values[..places.Length], from.Versions);
                to.Encoded.AddLarge(from.Encoded, places.Length, places[0]);
                continue;
            }

            for (var i = 0; i < places.Length; i++)
            {
                if (places[i] >= 0 && from.Has(i))
                {
                    to.Copy(places[i], from, i);
                }
            }
        }
    }

    /// <summary>Copies the values of one of the other rows over those of a row here.</summary>
    public void PutRow(int row, RowGroup other, int otherRow)
    {
        foreach (var from in other.Columns)
        {
            if (from.Has(otherRow))
            {
                Column(from.Field).Copy(row, from, otherRow);
            }
        }
    }
}
