using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Export;

/// <summary>Turns a <see cref="GroupBatch"/> into the batches that its values came in, without a catalog.</summary>
internal static class GroupPoints
{
    /// <summary>In the order of their versions. Each batch is valid until the next is taken.</summary>
    public static IEnumerable<(ulong Version, PointBatch Batch)> Of(ReadOnlyMemory<byte> groups)
    {
        var batch = new PointBatch();
        foreach (var version in ValuesIn(groups).GroupBy(value => value.Version).OrderBy(version => version.Key))
        {
            var values = version.ToList();
            for (var next = 0; next < values.Count;)
            {
                var point = values[next].Point;
                batch.BeginOf(point.Key);
                for (; next < values.Count && values[next].Point == point; next++)
                {
                    batch.Add(values[next].Field, values[next].Bits, values[next].Text);
                }

                batch.End(point.TimeNs);
            }

            yield return (version.Key, batch);
            batch.Clear();
        }
    }

    private static List<Value> ValuesIn(ReadOnlyMemory<byte> groups)
    {
        var (group, values) = (new GroupBatchReader(), new List<Value>());
        for (group.Open(groups); group.MoveNext();)
        {
            var (key, rows) = (group.Key.ToArray(), group.Rows);
            for (var row = 0; row < rows.Count; row++)
            {
                foreach (var column in rows.Columns)
                {
                    if (column.Has(row))
                    {
                        var bits = column.Values[row];
                        var text = column.Texts is { } texts ? texts[(int)bits].ToArray() : null;
                        values.Add(new((key, rows.Times[row]), column.VersionAt(row), column.Field, bits, text));
                    }
                }
            }
        }

        return values;
    }

    private readonly record struct Value(
        (byte[] Key, long TimeNs) Point, ulong Version, Field Field, ulong Bits, byte[]? Text);
}
