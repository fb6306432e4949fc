using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>Converts the <see cref="GroupBatch"/> of a restore, whose groups have every field in every row.</summary>
internal static class DenseGroups
{
    /// <summary>A batch of this size fits into a message between nodes, also as points.</summary>
    public const int MaxBytes = 1 << 20;

    [ThreadStatic]
    private static GroupBatchReader? _reader;

    [ThreadStatic]
    private static GroupBatchWriter? _writer;

    /// <summary>The last point of each group, which stands for it in routing and in checks. Null if it is malformed.</summary>
    public static PointBatch? LastPoints(ReadOnlyMemory<byte> groups) =>
        groups.Length <= MaxBytes ? Read(groups, rowsOfEach: 1) : null;

    /// <summary>All points of a batch that is known to be well-formed.</summary>
    public static PointBatch Points(ReadOnlyMemory<byte> groups) => Read(groups, StoredBlock.MaxRows)!;

    /// <summary>The groups at some ascending places, or all for null, with a new version unless that is null.</summary>
    public static byte[] Stamped(ReadOnlyMemory<byte> groups, List<int>? places, ulong? version)
    {
        var (group, writer) = (_reader ??= new(), _writer ??= new());
        group.Open(groups);
        writer.Clear();
        for (var place = 0; group.MoveNext(); place++)
        {
            if (places?.BinarySearch(place) < 0)
            {
                continue;
            }

            if (version is null)
            {
                writer.Copy(group);
                continue;
            }

            foreach (var column in group.Rows.Columns)
            {
                column.Stamp(group.Rows.Count, version.Value);
            }

            writer.Add(group.Key, group.Rows, 0, group.Rows.Count);
        }

        return writer.Bytes.ToArray();
    }

    private static PointBatch? Read(ReadOnlyMemory<byte> groups, int rowsOfEach)
    {
        var (group, points) = (_reader ??= new(), new PointBatch());
        for (group.Open(groups); group.MoveNext();)
        {
            if (!group.Rows.IsDense)
            {
                return null;
            }

            for (var row = Math.Max(0, group.Rows.Count - rowsOfEach); row < group.Rows.Count; row++)
            {
                AddRow(group, row, points);
            }
        }

        return group.Failed ? null : points;
    }

    private static void AddRow(GroupBatchReader group, int row, PointBatch points)
    {
        points.BeginOf(group.Key);
        foreach (var column in group.Rows.Columns)
        {
            var bits = column.Values[row];
            points.Add(column.Field, bits, column.Texts is { } texts ? texts[(int)bits] : []);
        }

        points.End(group.Rows.Times[row]);
    }
}
