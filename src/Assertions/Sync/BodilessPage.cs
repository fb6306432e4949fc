using System.Buffers.Binary;
using Trefoil.Replication.Merkle;

namespace Trefoil.Assertions.Sync;

/// <summary>Reads one page of the set <see cref="RangeTrees.Bodiless"/>. A position is the number of a leaf.</summary>
/// <remarks>Its records have no index, so the tree tells which leaves have any.</remarks>
internal sealed class BodilessPage(RangeTrees ranges, LeafScan scan)
{
    private readonly List<ReadOnlyMemory<byte>> _records = [];
    private int _bytes;

    private bool IsFull => _records.Count >= RangePage.MaxRecords || _bytes >= SyncLimits.AnswerBytes;

    /// <param name="from">The position, or empty. Any bytes will do.</param>
    public SyncAnswer Read(ReadOnlySpan<byte> from)
    {
        var first = from.Length < sizeof(ushort) ? 0 : BinaryPrimitives.ReadUInt16BigEndian(from);
        List<ushort> leaves = [];
        var refusal = ranges.Ask(
            RangeTrees.Bodiless, tree => leaves.AddRange(tree.OccupiedLeaves(first).Take(RangePage.MaxRecords + 1)));
        if (refusal is not null)
        {
            return new SyncAnswer.Refused(refusal);
        }

        foreach (var (index, leaf) in leaves.Index())
        {
            if (IsFull || index == RangePage.MaxRecords)
            {
                return new SyncAnswer.Scanned(_records, new[] { (byte)(leaf >> 8), (byte)leaf });
            }

            AddLeaf(leaf);
        }

        return new SyncAnswer.Scanned(_records, default);
    }

    /// <summary>Records that no longer fit into the message are left to the comparison that follows the scan.</summary>
    private void AddLeaf(ushort leaf)
    {
        foreach (var (_, key, _) in scan.List(leaf))
        {
            if (_records.Count == SyncLimits.RecordsPerRequest || _bytes >= SyncLimits.AnswerBytes)
            {
                return;
            }

            if (scan.Read(key) is { } record && _bytes + record.Length <= CallLimits.MostMessageBytes)
            {
                _records.Add(record);
                _bytes += record.Length;
            }
        }
    }
}
