using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Blocks;

namespace Trefoil.TimeSeries.Store;

/// <summary>Moves the blocks of an older store into partitions, one step at the start of a flush.</summary>
/// <remarks>Blocks move unchanged, in the order of their keys. Each batch raises the watermark with the blocks that it
/// moves, so after a crash every block is where the watermark says.</remarks>
internal sealed class PartitionMigration(BlockStore blocks, TimeSeriesOptions options, IStoreHost host)
{
    private const int BatchesPerStep = 16;

    /// <summary>The migration waits while this share of the store is moved but not yet freed.</summary>
    private const int UnfreedShare = 8;

    private long _unfreedBytes;
    private long _mostUnfreedBytes;

    /// <summary>The next flush should take a step. Ask only while none runs.</summary>
    public bool IsDue => !blocks.Layout.IsMigrated && host.MayMigrate
        && (_unfreedBytes <= _mostUnfreedBytes || !host.IsReclaiming);

    /// <summary>Returns the ranges that it has emptied.</summary>
    public List<Garbage> Step(BlockChanges changes)
    {
        _unfreedBytes = host.IsReclaiming ? _unfreedBytes : 0;
        _mostUnfreedBytes = blocks.Ordered.ApproximateBytes([BlockKeys.Table], []) / UnfreedShare;
        var (batch, emptied) = (new OrderedBatch(), new List<Garbage>());
        if (blocks.Layout.Watermark.Length == 0)
        {
            CatalogTables.MarkPartitioned(blocks.Ordered, batch);
        }

        for (var batches = 0; batches < BatchesPerStep && !blocks.Layout.IsMigrated; batches++)
        {
            var (moved, watermark) = Next();
            changes.RaiseWatermark(batch, watermark);
            foreach (var series in moved.GroupBy(block => BlockKeys.SeriesOf(block.Key)))
            {
                var policy = CatalogTables.PolicyOf(blocks.Ordered, series.Key);
                foreach (var (key, value) in series)
                {
                    batch.Delete(key);
                    changes.Put(batch, policy, key, value);
                }
            }

            _unfreedBytes += batch.Bytes;
            changes.Write(batch);
            emptied.AddRange(moved.TakeLast(1).Select(last => new Garbage([last.Key[0], 0], last.Key, Garbage.Everything)));
        }

        return emptied;
    }

    /// <summary>The blocks of one batch, all from one table, and the watermark after them.</summary>
    private (List<(byte[] Key, byte[] Value)> Blocks, byte[] Watermark) Next()
    {
        var from = blocks.Layout.Watermark is [_, ..] watermark ? watermark : [BlockKeys.Table];
        var found = new List<(byte[], byte[])>();
        using var snapshot = blocks.Ordered.Snapshot();
        using var cursor = snapshot.ScanOnce(from, [(byte)(from[0] + 1)]);
        for (var bytes = 0; cursor.MoveNext(); bytes += Partition.KeyRoom + BlockKeys.Size + cursor.Value.Length)
        {
            var key = cursor.Key.Length == BlockKeys.Size ? cursor.Key.ToArray() : throw StoredBlock.Damaged(cursor.Key);
            if (bytes > options.SealBatchBytes)
            {
                return (found, key);
            }

            found.Add((key, cursor.Value.ToArray()));
        }

        return (found, [from[0] == BlockKeys.Table ? BlockKeys.VersionTable : BlockLayout.AboveAll]);
    }
}
