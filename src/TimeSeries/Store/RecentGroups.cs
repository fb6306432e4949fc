using Trefoil.TimeSeries.Blocks;

namespace Trefoil.TimeSeries.Store;

/// <summary>Caches the decoded group that the late points of each series fell into last. One thread.</summary>
/// <remarks>
/// An archive repeats a refilled node's points in one batch for each version. Without this cache, a standby would read
/// and decode a whole group for every one of its rows.
/// </remarks>
internal sealed class RecentGroups
{
    private const long MaxBytes = 8 << 20;

    // Estimates for the objects of a column, and for those that a column of texts has in addition.
    private const int ColumnBytes = 512;
    private const int TextTableBytes = 2048;

    private readonly Dictionary<int, RowGroup> _groups = []; // by series number
    private long _bytes;
    private long _writes;

    /// <summary>Empties the cache if blocks were written since the last call. Call it before taking a
    /// snapshot.</summary>
    public void Follow(BlockStore blocks)
    {
        if (blocks.Writes is var writes && writes != _writes)
        {
            Clear();
            _writes = writes;
        }
    }

    /// <summary>The group of a series that spans a time; null if it is not cached.</summary>
    public RowGroup? Find(Series series, long timeNs) =>
        _groups.TryGetValue(series.Number, out var rows) && timeNs >= rows.Times[0] && timeNs <= rows.Times[^1]
            ? rows
            : null;

    /// <summary>The caller must not change the rows afterwards.</summary>
    public void Keep(Series series, RowGroup rows)
    {
        var bytes = BytesOf(rows);
        if (_bytes + bytes > MaxBytes)
        {
            Clear();
        }

        _bytes += bytes - (_groups.TryGetValue(series.Number, out var replaced) ? BytesOf(replaced) : 0);
        _groups[series.Number] = rows;
    }

    /// <summary>Counts the times as a column, and a value and a version for each row.</summary>
    private static long BytesOf(RowGroup rows)
    {
        var columns = (rows.Columns.Count + 1L) * (ColumnBytes + (rows.Count * 2 * sizeof(ulong)));
        var textTables = (long)TextTableBytes * rows.Columns.Count(column => column.Texts is not null);
        return columns + textTables + rows.TextBytes(0, rows.Count);
    }

    private void Clear()
    {
        _groups.Clear();
        _bytes = 0;
    }
}
