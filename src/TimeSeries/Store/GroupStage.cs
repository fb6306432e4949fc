using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>Merges a <see cref="GroupBatch"/> into the memtable. The WAL gets only the values that count.
/// Reused.</summary>
/// <remarks>
/// Limits on series, tag values and fields do not apply: the cluster has acknowledged these points, and an owner
/// without them would be no copy.
/// </remarks>
internal sealed class GroupStage(Catalog catalog)
{
    /// <summary>The keys of blocks number their columns with 16 bits, and the times take one.</summary>
    public const int MaxFields = ushort.MaxValue - 1;

    private readonly GroupBatchReader _group = new();
    private readonly GroupBatchWriter _taken = new();
    private readonly RowGroup _occupied = new(keepsVersions: true);
    private readonly GroupBatchWriter _repacker = new();
    private readonly GroupBatchReader _repacked = new();
    private readonly KnownValues _known = new(catalog);
    private readonly DroppedPoints _dropped = new();

    /// <summary>What the last <see cref="Take"/> added, for the WAL; empty if nothing was new.</summary>
    public ReadOnlySpan<byte> Taken => _taken.Bytes;

    /// <summary>Counts values, not points. Null if the batch is malformed; the groups before the flaw are
    /// taken.</summary>
    /// <param name="intake">Its version is the highest that the batch may have.</param>
    /// <param name="batch">From another node.</param>
    /// <param name="stored">The store with everything that is staged.</param>
    public WriteResult.Stored? Take(in Intake intake, ReadOnlyMemory<byte> batch, Lazy<SeriesRows> stored)
    {
        var (written, refused, expired) = (0, 0, 0);
        _taken.Clear();
        for (_group.Open(batch); _group.MoveNext();)
        {
            var id = SeriesKey.IdOf(_group.Key);
            if (_group.Highest > intake.Version || ShardOfGroup(id) is not { } shard)
            {
                return null;
            }

            var offered = CountValues();
            if (_group.Rows.Times[0] < intake.Policy.CutoffNs)
            {
                _group.Rows.Remove(long.MinValue, intake.Policy.CutoffNs - 1);
                expired += offered - CountValues();
            }

            RemoveUnfit(intake.Policy);
            var fit = CountValues();
            (written, refused) = (written + fit, refused + offered - fit);
            _dropped.Remove(catalog.Agreed!, intake.Policy, _group.Key, _group.Rows);
            if (CountValues() > 0 && catalog.FindSeries(intake.Policy, _group.Key, id, shard, intake.Lsn) is { } series)
            {
                _known.RemoveFrom(_group.Rows, series, stored);
            }

            if (CountValues() is > 0 and var left)
            {
                _taken.Copy(Add(intake.Policy, intake.Memtable, intake.Lsn, isWhole: left == offered));
            }
        }

        PointRefusal[] reason = refused > 0 && refused == expired ? [new(0, RefusalKind.TooOld, "expired")] : [];
        return _group.Failed ? null : new WriteResult.Stored(written, refused, reason);
    }

    /// <summary>Takes a batch of the WAL in again; false if it is malformed.</summary>
    public bool TryReplay(Policy policy, ReadOnlyMemory<byte> batch, Memtable memtable, ulong lsn)
    {
        for (_group.Open(batch); _group.MoveNext();)
        {
            Add(policy, memtable, lsn, isWhole: true);
        }

        return !_group.Failed;
    }

    /// <summary>Adds the current group still compressed, and creates its series if it is new. Returns what it added.</summary>
    private GroupBatchReader Add(Policy policy, Memtable memtable, ulong lsn, bool isWhole)
    {
        var rows = _group.Rows;
        var hasNoEmptyRow = rows.IsDense || Enumerable.Range(0, rows.Count).All(rows.IsOccupied);
        var group = isWhole && hasNoEmptyRow ? _group : Repack();
        var (id, times) = (SeriesKey.IdOf(group.Key), new TimeBounds(group.Rows.Times[0], group.Rows.Times[^1]));
        var shard = catalog.ShardOf(group.Key, id, times.FirstNs);
        var series = catalog.FindSeries(policy, group.Key, id, shard, lsn)
            ?? catalog.Create(policy, group.Key, id, shard, lsn);
        catalog.Reach(group.Highest);
        catalog.Written.Add(group.Highest, times);
        catalog.FrontOf(series).Cover(group.Highest, times.LastNs);
        memtable.Add(series, group, lsn);
        return group;
    }

    /// <summary>What is left of the current group. It weighs no more, so it is one group too.</summary>
    private GroupBatchReader Repack()
    {
        _occupied.CopyOccupied(_group.Rows);
        _repacker.Clear();
        _repacker.Add(_group.Key, _occupied, 0, _occupied.Count);
        _repacked.Open(_repacker.Bytes.ToArray());
        _repacked.MoveNext();
        return _repacked;
    }

    /// <summary>Null if the rows belong to several shards.</summary>
    private int? ShardOfGroup(ulong id)
    {
        var times = _group.Rows.Times;
        var shard = catalog.ShardOf(_group.Key, id, times[0]);
        foreach (var time in catalog.SplitsSeries ? times : [])
        {
            if (catalog.ShardOf(_group.Key, id, time) != shard)
            {
                return null;
            }
        }

        return shard;
    }

    private int CountValues()
    {
        var count = 0;
        foreach (var column in _group.Rows.Columns)
        {
            count += column.CountIn(0, _group.Rows.Count);
        }

        return count;
    }

    /// <summary>Removes values of another type than their field has here.</summary>
    private void RemoveUnfit(Policy policy)
    {
        var rows = _group.Rows;
        var measurement = policy.Find(SeriesKey.MeasurementOf(_group.Key));
        var fields = measurement?.ByNumber.Length ?? 0;
        foreach (var column in rows.Columns)
        {
            var known = measurement?.Find(column.Field.Utf8)?.Type;
            var fits = known is null ? ++fields <= MaxFields : known == column.Field.Type;
            if (!fits)
            {
                column.Begin(column.Field, rows.Count);
            }
        }
    }
}
