using Trefoil.KeyValue.Backup;
using Trefoil.KeyValue.Effects;
using Trefoil.KeyValue.Store;
using Trefoil.Node.Context;
using Trefoil.Primitives;

namespace Trefoil.Node.Backup;

/// <summary>A WAL record of a standby's source.</summary>
internal readonly record struct SourceRecord(ulong Epoch, ulong Lsn, ReadOnlyMemory<byte> Bytes);

/// <summary>Reads and checks a <see cref="ChangeRecord"/> for a standby, which follows one shard with all
/// slots.</summary>
internal static class SourceLog
{
    /// <summary>The records of <paramref name="followed"/>. Another shard must have none that stores a key.</summary>
    public static List<SourceRecord> Read(ReadOnlyMemory<byte> change, NodeId followed)
    {
        var reader = new ByteReader(change.Span);
        KeyCalls.Require(reader.Byte() == ChangeRecord.Version);
        var (isFollowed, epoch, lsn) = (reader.Node() == followed, reader.Varint(), reader.Varint());
        List<SourceRecord> records = [];
        while (reader is { Remaining: > 0, Failed: false })
        {
            if (NextRecord(ref reader, isFollowed) is { IsEmpty: false } record)
            {
                KeyCalls.Require(SourceReplay.IsReadable(record));
                RequireStandalone(isFollowed || !HasKeys(record));
                epoch = EpochRecord.TryRead(record, out _, out var begun) && begun > 0 ? begun : epoch;
                records.Add(new(epoch, ++lsn, change[^(reader.Remaining + record.Length)..^reader.Remaining]));
            }
        }

        KeyCalls.Require(reader.Ended);
        return isFollowed ? records : [];
    }

    /// <summary>Empty for an entry of another kind.</summary>
    private static ReadOnlySpan<byte> NextRecord(scoped ref ByteReader reader, bool isFollowed)
    {
        switch ((ChangeEntry)reader.Byte())
        {
            case ChangeEntry.Record:
                var record = reader.Bytes(int.MaxValue);
                KeyCalls.Require(!record.IsEmpty);
                return record;
            case ChangeEntry.Time:
                reader.Varint();
                break;
            case ChangeEntry.Slots:
                reader.Varint();
                var ownsAll = OwnsAll(new(reader.Bytes(int.MaxValue)));
                RequireStandalone(ownsAll || !isFollowed);
                break;
            case ChangeEntry.Unknown:
                _ = (reader.Varint(), reader.Varint());
                break;
            default:
                reader.Fail();
                break;
        }

        return default;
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
            throw BackupRefusal.Malformed("the source's keys have become sharded, and a standby cannot follow those");
        }
    }
}
