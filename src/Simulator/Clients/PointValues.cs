using System.Buffers.Binary;
using Trefoil.Primitives;
using Trefoil.Sharding.Routing;
using Trefoil.Simulator.Nodes;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Simulator.Clients;

/// <summary>One field of a series at one time, in Unix nanoseconds. <c>Field</c> is its name's hash.</summary>
internal readonly record struct PointCell(int Shard, ulong Series, long TimeNs, ulong Field);

/// <summary>A written value. Each write has a unique number, which is the value of all its fields.</summary>
/// <remarks>The higher version wins, and on a tie the greater number.</remarks>
internal readonly record struct PointValue(ulong Version, long Number) : IComparable<PointValue>
{
    public int CompareTo(PointValue other) => Version != other.Version ? Version.CompareTo(other.Version) : Number.CompareTo(other.Number);
}

/// <summary>Extracts values from batches and stores.</summary>
internal static class PointValues
{
    /// <summary>All values of a batch that was accepted with this version.</summary>
    public static List<(PointCell Cell, PointValue Value)> Of(PointBatch batch, ulong version, ShardPlacement placement)
    {
        var (values, series, shapes) = (new List<(PointCell, PointValue)>(), new List<(ulong Measurement, ulong Id)>(), new List<ulong[]>());
        var reader = new PointReader(batch.Bytes);
        while (reader.MoveNext())
        {
            if (!reader.NewSeries.IsEmpty)
            {
                series.Add((Hash64.Of(SeriesKey.MeasurementOf(reader.NewSeries)), SeriesKey.IdOf(reader.NewSeries)));
            }

            if (!reader.NewShape.IsEmpty)
            {
                shapes.Add(Names(reader.NewShape));
            }

            var (measurement, id) = series[reader.Series];
            var shard = placement.ShardOf(measurement, id, reader.Time);
            for (var field = 0; field < shapes[reader.Shape].Length; field++)
            {
                var number = BinaryPrimitives.ReadInt64LittleEndian(reader.Values[(sizeof(long) * field)..]);
                values.Add((new PointCell(shard, id, reader.Time, shapes[reader.Shape][field]), new PointValue(version, number)));
            }
        }

        return values;
    }

    /// <summary>All values of a <see cref="GroupBatch"/>.</summary>
    public static List<(PointCell Cell, PointValue Value)> OfGroups(
        ReadOnlyMemory<byte> batch, ShardPlacement placement)
    {
        var (values, reader) = (new List<(PointCell, PointValue)>(), new GroupBatchReader());
        for (reader.Open(batch); reader.MoveNext();)
        {
            var (id, times) = (SeriesKey.IdOf(reader.Key), reader.Rows.Times.ToArray());
            var shard = placement.ShardOf(Hash64.Of(SeriesKey.MeasurementOf(reader.Key)), id, times[0]);
            values.AddRange(
                from column in reader.Rows.Columns
                from row in Enumerable.Range(0, times.Length).Where(column.Has)
                let cell = new PointCell(shard, id, times[row], Hash64.Of(column.Field.Utf8))
                select (cell, new PointValue(column.VersionAt(row), (long)column.Values[row])));
        }

        return values;
    }

    /// <summary>Every value that a query would see, as write numbers.</summary>
    public static Dictionary<PointCell, long> In(TimeSeriesStore store)
    {
        var values = new Dictionary<PointCell, long>();
        using var reader = store.Read();
        foreach (var measurement in reader.Measurements(reader.Find(SimulatedPoints.Database)!.Default!))
        {
            foreach (var series in reader.Select(measurement))
            {
                foreach (var field in measurement.Fields)
                {
                    var name = Hash64.Of(field.Utf8);
                    using var cursor = reader.Open(series, field, long.MinValue, long.MaxValue);
                    while (cursor.MoveNext())
                    {
                        for (var i = 0; i < cursor.Count; i++)
                        {
                            values.Add(new PointCell(series.Shard, series.Id, cursor.Times[i], name), cursor.Integers[i]);
                        }
                    }
                }
            }
        }

        return values;
    }

    private static ulong[] Names(ReadOnlySpan<byte> shape)
    {
        var names = new List<ulong>();
        var fields = new FieldsReader(shape);
        while (fields.MoveNext())
        {
            names.Add(Hash64.Of(fields.Name));
        }

        return [.. names];
    }
}
