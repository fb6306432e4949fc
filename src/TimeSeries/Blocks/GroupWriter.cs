using Trefoil.Primitives;
using Trefoil.Storage.Ordered;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>Puts groups of rows into a batch for the ordered store, and takes them away.</summary>
/// <param name="changes">Of the flush.</param>
/// <param name="batch">Where to.</param>
/// <param name="versions">Where the versions of a group go.</param>
/// <param name="atRest">May write the batch and clear it: called where groups do not overlap and none is there in part.</param>
internal sealed class GroupWriter(
    BlockChanges changes, OrderedBatch batch, VersionPlace versions, Action? atRest = null)
{
    private readonly ByteWriter _block = new(1 << 16);
    private readonly long[] _scratch = new long[StoredBlock.MaxRows];
    private readonly long[] _rows = new long[StoredBlock.MaxRows];
    private readonly long[] _times = new long[StoredBlock.MaxRows];
    private readonly ulong[] _values = new ulong[StoredBlock.MaxRows];
    private readonly VersionBlock _versions = new();
    private readonly ByteWriter _versionBlock = new();

    public BlockChanges Changes => changes;

    public bool KeepsVersions => versions != VersionPlace.None;

    /// <summary>Writes the rows from <paramref name="start"/> to <paramref name="end"/>, that not included: at least one, at most <see cref="StoredBlock.MaxRows"/>.</summary>
    public void Put(StoredSeries series, RowGroup rows, int start, int end)
    {
        Span<byte> key = stackalloc byte[BlockKeys.Size];
        var times = rows.Times[start..end];
        var inlinesVersions = versions == VersionPlace.InlineIfFew && times.Length <= VersionBlock.MaxInlineRows;
        if (KeepsVersions)
        {
            _versions.Write(_versionBlock, rows, start, end);
        }

        BlockKeys.Write(key, series.Number, BlockKeys.Times, times[0]);
        StoredBlock.WriteTimes(_block, key, times, inlinesVersions ? _versionBlock.Written : [], _scratch);
        changes.Put(batch, series.Policy, key, _block.Written);
        foreach (var column in rows.Columns)
        {
            var count = column.CountIn(start, end);
            if (count == 0)
            {
                continue;
            }

            BlockKeys.Write(key, series.Number, column.Field.Number + 1, times[0]);
            if (count == times.Length)
            {
                var encoded = column.Encoded.Find(start, end);
                StoredBlock.WriteValues(_block, key, column, column.Values[start..end], times, default, _scratch, encoded);
            }
            else
            {
                Gather(column, rows, start, end);
                StoredBlock.WriteValues(_block, key, column, _values.AsSpan(0, count), _times.AsSpan(0, count), _rows.AsSpan(0, count), _scratch);
            }

            changes.Put(batch, series.Policy, key, _block.Written);
        }

        if (KeepsVersions && !inlinesVersions)
        {
            BlockKeys.WriteVersions(key, series.Number, times[0]);
            StoredBlock.Close(_versionBlock, key);
            changes.Put(batch, series.Policy, key, _versionBlock.Written);
        }
    }

    /// <summary>Takes a group away, whichever of the measurement's fields it has.</summary>
    /// <remarks><paramref name="hasInlineVersions"/> saves one deletion, where the caller has read the group.</remarks>
    public void Delete(StoredSeries series, int fields, long startNs, bool hasInlineVersions = false)
    {
        Span<byte> key = stackalloc byte[BlockKeys.Size];
        for (var column = 0; column <= fields; column++)
        {
            BlockKeys.Write(key, series.Number, column, startNs);
            changes.Delete(batch, series.Policy, key);
        }

        if (KeepsVersions && !hasInlineVersions)
        {
            BlockKeys.WriteVersions(key, series.Number, startNs);
            changes.Delete(batch, series.Policy, key);
        }
    }

    /// <summary>What was put and taken away so far leaves the series whole.</summary>
    public void Rest() => atRest?.Invoke();

    private void Gather(RowColumn column, RowGroup rows, int start, int end)
    {
        var count = 0;
        for (var row = start; row < end; row++)
        {
            if (column.Has(row))
            {
                (_rows[count], _times[count], _values[count]) = (row - start, rows.Times[row], column.Values[row]);
                count++;
            }
        }
    }
}
