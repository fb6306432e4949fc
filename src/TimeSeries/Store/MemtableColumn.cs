using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>What the memtables say about one field of a series in a range of time: values in order, and ranges in which nothing older counts.</summary>
internal sealed class MemtableColumn(Field field, ColumnBuffer values, long fromNs, long toNs)
{
    private readonly List<(long FromNs, long ToNs)> _deleted = []; // of what is older than these memtables
    private long _last = long.MinValue;
    private bool _isDisordered;

    /// <summary>The first time that is wanted.</summary>
    public long FromNs => fromNs;

    /// <summary>The last.</summary>
    public long ToNs => toNs;

    public ColumnBuffer Values => values;

    /// <summary>Adds what one chain has, up to an LSN. Older chains come first.</summary>
    public void Add(Memtable memtable, RowChain chain, ulong lsn)
    {
        var reader = new ChainReader(memtable, chain, lsn);
        var (shape, place) = (default(RowShape), -1);
        while (reader.MoveNext())
        {
            var time = reader.Time;
            if (reader.Shape is null)
            {
                Values.Remove(time, reader.Value(0));
                _deleted.Add((time, reader.Value(0)));
                continue;
            }

            if (reader.Shape != shape)
            {
                (shape, place) = (reader.Shape, reader.Shape.IndexOf(field));
            }

            if (place < 0 || !reader.Overlaps(new(fromNs, toNs)))
            {
                continue;
            }

            if (reader.Shape.IsGroup)
            {
                Add(reader.Unpack(place + 1));
            }
            else
            {
                _isDisordered |= time <= _last;
                _last = time;
                var value = (ulong)reader.Value(place);
                Values.Add(time, field.Type == FieldType.Text ? Values.Keep(memtable.Text(value)) : value);
            }
        }
    }

    /// <summary>Everything was added.</summary>
    public void Complete()
    {
        if (_isDisordered)
        {
            Values.Sort();
        }
    }

    /// <summary>Whether everything older from one time to another is wanted.</summary>
    public bool IsUntouched(long firstNs, long lastNs)
    {
        var untouched = firstNs >= fromNs && lastNs <= toNs;
        foreach (var (from, to) in _deleted)
        {
            untouched &= from > lastNs || to < firstNs;
        }

        return untouched;
    }

    /// <summary>Whether something older at a time is wanted.</summary>
    public bool IsWanted(long timeNs) => IsUntouched(timeNs, timeNs);

    private void Add(RowGroup group)
    {
        var column = group.Column(field);
        for (int row = group.FirstAt(0, fromNs), end = group.FirstAfter(0, toNs); row < end; row++)
        {
            if (column.Has(row))
            {
                var (time, value) = (group.Times[row], column.Values[row]);
                _isDisordered |= time <= _last;
                _last = time;
                Values.Add(time, column.Texts is { } texts ? Values.Keep(texts[(int)value]) : value);
            }
        }
    }
}
