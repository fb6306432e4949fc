using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Blocks;

namespace Trefoil.TimeSeries.Store;

/// <summary>Deletes the cold index and the partitions of dropped policies, one step at the end of a flush.</summary>
/// <remarks>Nothing reads them, so the drop itself need not. The partitions go last, and show after a restart that work
/// is left. The stored catalog must lack the policy, because replaying earlier writes to it needs its index.</remarks>
internal sealed class DroppedPolicies(BlockStore blocks, int batchBytes)
{
    private const int BatchesPerStep = 16;

    /// <summary>Deleting a key reads its value, of which a step takes so many times the size of a batch.</summary>
    private const int ReadPerStep = 256;

    private readonly ColdKeys _keys = new();
    private (uint Policy, byte[] Key) _reached; // A scan from the start would step over all that was deleted.

    /// <summary>The first policy that has partitions but does not exist; null if there is none.</summary>
    public uint? Next(Func<uint, bool> exists) => blocks.Layout is { IsMigrated: true } layout
        ? layout.Partitions.Keys.Where(policy => !exists(policy)).Min(policy => (uint?)policy)
        : null;

    public void Step(uint policy, BlockChanges changes, OrderedBatch batch)
    {
        var (batches, bytes) = (0, 0L);
        _reached = _reached.Policy == policy ? _reached : (policy, []);
        foreach (var (partition, cursor) in PairsOf(policy, changes))
        {
            if (batches == BatchesPerStep || bytes > (long)ReadPerStep * batchBytes)
            {
                _reached.Key = cursor.Key.ToArray();
                break;
            }

            batch.Delete(cursor.Key);
            if (cursor.Key[0] == ColdKeys.Names)
            {
                batch.Delete(_keys.Row(ColdKeys.NumberOf(cursor.Value)));
            }

            bytes += cursor.Value.Length;
            changes.NoteRemoval(partition, partition.IsNone ? BlockChanges.DeletedWorth * cursor.Key.Length : 0);
            if (batch.Bytes >= batchBytes)
            {
                changes.Write(batch);
                batches++;
            }
        }

        changes.Write(batch);
    }

    /// <summary>Gives a cursor at each pair that is left, in the order of their keys.</summary>
    private IEnumerable<(Partition Partition, OrderedCursor Cursor)> PairsOf(uint policy, BlockChanges changes)
    {
        var index = _keys.PrefixesOf(policy).Select(prefix => (Partition.None, Prefix: prefix));
        var points = blocks.Layout.Of(policy).Select(partition => (partition, Prefix: partition.KeyOf([])))
            .OrderBy(each => Convert.ToHexString(each.Prefix), StringComparer.Ordinal);
        using var snapshot = blocks.Ordered.Snapshot();
        foreach (var (partition, prefix) in index.Concat(points))
        {
            changes.NoteRemoval(partition, 0);
            var isBegun = _reached.Key.AsSpan().StartsWith(prefix);
            var isDone = !isBegun && _reached.Key.AsSpan().SequenceCompareTo(prefix) > 0;
            using var cursor = snapshot.ScanOnce(isBegun ? _reached.Key : prefix, ColdKeys.Above(prefix));
            while (!isDone && cursor.MoveNext())
            {
                yield return (partition, cursor);
            }
        }
    }
}
