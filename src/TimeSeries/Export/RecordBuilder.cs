using Trefoil.Primitives;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Export;

/// <summary>Collects rows for a <see cref="SeriesRecord"/>: as a group while all have the same fields. Reused.</summary>
/// <remarks>A record gets at most <see cref="StoredBlock.MaxRows"/>.</remarks>
internal sealed class RecordBuilder
{
    /// <summary>With fewer rows, a group costs more than its points do.</summary>
    private const int LeastRows = 16;

    private readonly SeriesRecord _record = new();
    private readonly RowGroup _group = new(keepsVersions: true);
    private readonly GroupBatchWriter _packer = new();
    private readonly ByteWriter _writer = new();
    private int _rows; // in the group

    /// <summary>The columns are in the order of their names.</summary>
    public void Add(RowSlice slice, RowColumn[] columns)
    {
        var present = Array.FindAll(columns, column => column.CountIn(slice.Start, slice.End) > 0);
        if (present.Length == 0)
        {
            return;
        }

        if (_record.Values.Count == 0 && ContinuesGroup(slice, present))
        {
            AddToGroup(slice, present);
            return;
        }

        GiveUpGroup();
        PointValue.AddRows(_record.Values, slice, present);
    }

    /// <summary>Returns the encoded record, and begins the next.</summary>
    public byte[] End(SeriesName name)
    {
        _writer.Clear();
        _packer.Clear();
        var isOneGroup = _rows >= LeastRows && _packer.Add(name.Key, _group, 0, _rows) == _rows;
        if (isOneGroup && _packer.Bytes.Length <= DenseGroups.MaxBytes / 2)
        {
            SeriesRecord.Write(_writer, name, _packer.Bytes);
        }
        else
        {
            GiveUpGroup();
            _record.Name = name;
            _record.Write(_writer);
        }

        _record.Values.Clear();
        _rows = 0;
        return _writer.ToArray();
    }

    private bool ContinuesGroup(RowSlice slice, RowColumn[] columns)
    {
        var isNarrow = columns.Length * LeastRows <= GroupBatch.MaxWeight;
        var isDense = Array.TrueForAll(columns, column => column.CountIn(slice.Start, slice.End) == slice.End - slice.Start);
        var hasSameFields = _rows == 0
            || columns.Select(column => column.Field).SequenceEqual(_group.Columns.Select(column => column.Field));
        return isNarrow && isDense && hasSameFields;
    }

    private void AddToGroup(RowSlice slice, RowColumn[] columns)
    {
        var (rows, start, end) = slice;
        if (_rows == 0)
        {
            // A record ends before it has more values than a group may have.
            _group.Begin(Math.Min(StoredBlock.MaxRows, GroupBatch.MaxWeight / columns.Length));
        }

        _group.SetTimes(_rows, rows.Times[start..end]);
        foreach (var from in columns)
        {
            var to = _group.Column(from.Field);
            to.SetAll(_rows, from.Values[start..end], from.Versions[start..end]);
            for (var row = start; from.Texts is not null && row < end; row++)
            {
                to.Set(_rows + row - start, to.NumberOf(from.Texts[(int)from.Values[row]]), from.VersionAt(row));
            }
        }

        _rows += end - start;
    }

    private void GiveUpGroup()
    {
        PointValue.AddRows(_record.Values, new(_group, 0, _rows), _group.Columns);
        _rows = 0;
    }
}
