using Trefoil.Primitives;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>Adds the values of a copied group to the heads, as one row for each time and version. It decides
/// nothing.</summary>
internal sealed class GroupHeads(Catalog catalog)
{
    private readonly ByteWriter _fields = new();
    private readonly ByteWriter _values = new();
    private readonly ByteWriter _texts = new();
    private readonly List<Field> _shapeFields = [];
    private readonly List<Field> _rowFields = [];
    private int _shape;

    /// <summary>Creates the series if it is new. The group has at least one value.</summary>
    public void Add(Policy policy, GroupBatchReader group, Heads heads, ulong lsn)
    {
        var (rows, id) = (group.Rows, SeriesKey.IdOf(group.Key));
        var shard = catalog.ShardOf(group.Key, id, rows.Times[0]);
        var series = catalog.FindSeries(policy, group.Key, id, shard, lsn)
            ?? catalog.Create(policy, group.Key, id, shard, lsn);
        catalog.Reach(group.Highest);
        catalog.FrontOf(series).Cover(group.Highest, rows.Times[^1]);
        _shapeFields.Clear();
        var columns = rows.Columns.AsSpan();
        for (var row = 0; row < rows.Count; row++)
        {
            for (var next = LowestVersion(columns, row); next is { } version;)
            {
                next = Gather(columns, row, version);
                var shape = ShapeOf(series.Measurement, heads);
                heads.Add(series, rows.Times[row], lsn, shape, _values.Written, _texts.Written, version);
            }
        }
    }

    private static ulong? LowestVersion(ReadOnlySpan<RowColumn> columns, int row)
    {
        ulong? lowest = null;
        foreach (var column in columns)
        {
            lowest = column.Has(row) ? Math.Min(lowest ?? ulong.MaxValue, column.VersionAt(row)) : lowest;
        }

        return lowest;
    }

    /// <summary>Collects the row's values of one version. Returns the row's next higher version, if it has
    /// one.</summary>
    private ulong? Gather(ReadOnlySpan<RowColumn> columns, int row, ulong version)
    {
        _values.Clear();
        _texts.Clear();
        _rowFields.Clear();
        ulong? next = null;
        foreach (var column in columns)
        {
            if (!column.Has(row) || column.VersionAt(row) < version)
            {
                continue;
            }

            if (column.VersionAt(row) > version)
            {
                next = Math.Min(next ?? ulong.MaxValue, column.VersionAt(row));
                continue;
            }

            var value = column.Values[row];
            if (column.Texts is { } texts)
            {
                _texts.Raw(texts[(int)value]);
                value = (ulong)texts[(int)value].Length;
            }

            _values.UInt64(value);
            _rowFields.Add(column.Field);
        }

        return next;
    }

    private int ShapeOf(Measurement measurement, Heads heads)
    {
        if (!HasLastShape())
        {
            _shapeFields.Clear();
            _shapeFields.AddRange(_rowFields);
            _fields.Clear();
            _rowFields.ForEach(field => field.Write(_fields));
            _shape = heads.NumberOf(measurement, _fields.Written, hasVersions: true);
        }

        return _shape;
    }

    private bool HasLastShape()
    {
        var isSame = _rowFields.Count == _shapeFields.Count;
        for (var i = 0; isSame && i < _rowFields.Count; i++)
        {
            isSame = _rowFields[i] == _shapeFields[i];
        }

        return isSame;
    }
}
