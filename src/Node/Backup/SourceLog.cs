using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Node.Context;
using Trefoil.Primitives;

namespace Trefoil.Node.Backup;

/// <summary>A WAL record of a standby's source.</summary>
internal readonly record struct SourceRecord(ulong Epoch, ulong Lsn, ReadOnlyMemory<byte> Bytes);

/// <summary>Reads and checks a <see cref="ChangeRecord"/> for a standby, which follows one log with all
/// slots: that of a standalone source, or the one into which the follower has merged those of a sharded source.</summary>
internal static class SourceLog
{
    /// <summary>The records of <paramref name="followed"/>. Another shard must have none that stores a key.</summary>
    public static List<SourceRecord> Read(ReadOnlyMemory<byte> change, NodeId followed)
    {
        var reader = new ChangeReader(change.Span);
        var isFollowed = reader.Shard == followed;
        List<SourceRecord> records = [];
        while (reader.Next())
        {
            if (reader.Kind == ChangeEntry.Record)
            {
                KeyCalls.Require(SourceReplay.IsReadable(reader.Bytes));
                RequireStandalone(isFollowed || !HasKeys(reader.Bytes));
                records.Add(new(reader.Epoch, reader.Lsn, reader.BytesIn(change)));
            }
            else if (reader.Kind == ChangeEntry.Slots)
            {
                RequireStandalone(!isFollowed || OwnsAll(new(reader.Bytes)));
            }
        }

        KeyCalls.Require(!reader.Failed);
        return isFollowed ? records : [];
    }

    /// <summary>Also true for a shard without slots, as it is before its cluster has assigned them.</summary>
    private static bool OwnsAll(ByteReader slots) =>
        slots.Varint() is var ranges && (ranges == 0 || (ranges, slots.Varint(), slots.Varint()) is (1, 0, HashSlot.Count - 1));

    private static bool HasKeys(ReadOnlySpan<byte> record) =>
        RecordParts.Spans(record) || (RecordParts.TableOf(record) < Tables.Catalog && record.Length > sizeof(ushort));

    private static void RequireStandalone(bool isStandalone)
    {
        if (!isStandalone)
        {
            throw BackupRefusal.Malformed(
                "the source's keys have become sharded since the standby's backup. Promote the standby, or take a "
                + "backup and start again with an empty one");
        }
    }
}
