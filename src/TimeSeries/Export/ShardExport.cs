using System.Runtime.InteropServices;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Export;

/// <summary>Reads one page of a shard, ordered by <see cref="SeriesName"/> and time.</summary>
/// <remarks>Where a record ends depends only on its points, so all owners give the same records, sealed or not.</remarks>
internal sealed class ShardExport
{
    private const int PageBytes = 2 << 20;
    private const int RecordBytes = 256 << 10;
    private const int ValueBytes = 16;

    /// <summary>
    /// Once a record is large enough to be stored as it is, one timestamp in so many ends it. So an added or expired
    /// point changes few records.
    /// </summary>
    private const int MeanExtraPoints = 512;

    /// <summary>Bounds the time for a page of groups that compress very well.</summary>
    private const int PageValues = 1 << 20;

    private readonly ExportRequest _request;
    private readonly SeriesRows _rows;
    private readonly RecordBuilder _record = new();
    private readonly List<(byte[] Record, int Points)> _records = [];
    private ExportPosition? _end;
    private long _pageBytes;
    private long _pageValues;
    private long _recordBytes;
    private long _lastNs;
    private int _points;

    private ShardExport(ExportRequest request, SeriesRows rows) => (_request, _rows) = (request, rows);

    public static ExportPage Read(TimeSeriesStore store, ExportRequest request, CancellationToken cancellation)
    {
        using var reader = store.Read(request.Placement is null ? null : new HashSet<int> { request.Shard });
        var export = new ShardExport(request, reader.Rows());
        foreach (var measurement in Measurements(reader, request.After?.Series))
        {
            foreach (var series in SeriesFrom(reader, measurement, request.After?.Series))
            {
                cancellation.ThrowIfCancellationRequested();
                if (series.Bounds.Overlaps(new(request.FromNs, request.ToNs)) && !export.Add(series))
                {
                    return new(export._records, export._end);
                }
            }
        }

        return new(export._records, null);
    }

    private static IEnumerable<Measurement> Measurements(StoreReader reader, SeriesName? first) => reader.Databases
        .SelectMany(database => database.Policies.OrderBy(policy => policy.Settings.Name, StringComparer.Ordinal))
        .Where(policy => first is null || Compare(policy, first) >= 0)
        .SelectMany(policy => policy.Measurements.OrderBy(measurement => measurement.Name, StringComparer.Ordinal));

    private static int Compare(Policy policy, SeriesName name) =>
        string.CompareOrdinal(policy.Database.Name, name.Database) is not 0 and var order ? order
        : string.CompareOrdinal(policy.Settings.Name, name.Policy);

    private static int Compare(Series series, SeriesName name) =>
        Compare(series.Measurement.Policy, name) is not 0 and var order ? order : SeriesName.CompareKeys(series.Key, name.Key);

    private static IEnumerable<Series> SeriesFrom(StoreReader reader, Measurement measurement, SeriesName? first)
    {
        var order = first is null ? 1 : Compare(measurement.Policy, first);
        order = order != 0 ? order
            : TagReader.Compare(measurement.Utf8, SeriesKey.MeasurementOf(first!.Key));
        return order < 0 ? [] : reader.Finder.ByName(measurement, order == 0 ? first!.Key : null);
    }

    /// <summary>False once the page is full.</summary>
    private bool Add(Series series)
    {
        var fromNs = _request.After is { } after && Compare(series, after.Series) == 0
            ? Math.Min(after.TimeNs, PointBatch.LatestNs) + 1
            : _request.FromNs;
        if (fromNs > _request.ToNs)
        {
            return true;
        }

        foreach (var (rows, start, end) in _rows.Read(series, fromNs, _request.ToNs))
        {
            var columns = rows.Columns.Where(column => !column.Field.IsReplaced).ToArray();
            Array.Sort(columns, static (left, right) => PointValue.Compare(left.Field, right.Field));
            var first = start;
            for (var row = start; row < end; row++)
            {
                if (!CountPoint(columns, row, rows.Times[row]) || !IsRecordComplete())
                {
                    continue;
                }

                _record.Add(new(rows, first, row + 1), columns);
                first = row + 1;
                if (!EndRecord(series))
                {
                    return false;
                }
            }

            _record.Add(new(rows, first, end), columns);
        }

        return _points == 0 || EndRecord(series);
    }

    /// <summary>False if the row has no value.</summary>
    private bool CountPoint(RowColumn[] columns, int row, long timeNs)
    {
        var bytes = 0L;
        foreach (var column in columns)
        {
            if (column.Has(row))
            {
                bytes += ValueBytes + (column.Texts is { } texts ? texts[(int)column.Values[row]].Length : 0);
            }
        }

        if (bytes > 0)
        {
            (_points, _recordBytes, _lastNs) = (_points + 1, _recordBytes + bytes, timeNs);
        }

        return bytes > 0;
    }

    private bool IsRecordComplete()
    {
        if (_recordBytes >= RecordBytes || _points == StoredBlock.MaxRows)
        {
            return true;
        }

        return _points >= StoredBlock.LargeRows && Hash64.Of(MemoryMarshal.AsBytes([_lastNs])) % MeanExtraPoints == 0;
    }

    /// <summary>False once the page is full.</summary>
    private bool EndRecord(Series series)
    {
        var policy = series.Measurement.Policy;
        _end = new(new(policy.Database.Name, policy.Settings.Name, series.Key.ToArray()), _lastNs);
        var record = _record.End(_end.Series);
        _records.Add((record, _points));
        _pageBytes += record.Length;
        _pageValues += _recordBytes / ValueBytes;
        (_points, _recordBytes) = (0, 0);
        return _pageBytes < PageBytes && _pageValues < PageValues;
    }
}
