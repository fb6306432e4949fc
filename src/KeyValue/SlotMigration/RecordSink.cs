using System.Buffers.Binary;
using System.Numerics;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Slices;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.SlotMigration;

/// <summary>Turns the slices of a slot into the framed records of a <see cref="SlotCopy"/>.</summary>
internal sealed class RecordSink(SlotCopy copy, int slot, ByteWriter frames) : ISlotSink
{
    private int _offset;

    /// <summary>If true, a large string is one record, as backups store it, so a slice may end within a frame.
    /// Otherwise it is created at full length and then filled by many records.</summary>
    public bool KeepsStringsWhole { get; init; }

    /// <summary>Appends the reader's next slice. Returns whether there is more.</summary>
    public bool Write(SlotReader reader)
    {
        var more = reader.Read(this);
        copy.Close(frames);
        return more;
    }

    void ISlotSink.Write(KeyEntry entry) => copy.Write(slot, entry, frames);

    void ISlotSink.Begin(ValueHead head)
    {
        if (head.Type != EntryType.String)
        {
            return;
        }

        if (KeepsStringsWhole)
        {
            BeginWhole(head);
            return;
        }

        // Adding the expiry afterwards would copy the string.
        if (head.ExpireAtMs != Entry.NoExpiry)
        {
            var record = Effect(EffectKind.SetString, head, 0);
            record.Number(head.ExpireAtMs);
            record.Bytes(default);
        }

        WriteRange(head, head.Count, default);
        _offset = 0;
    }

    void ISlotSink.Add(ValueHead head, ReadOnlySpan<byte> element, ReadOnlySpan<byte> value, long expireAtMs)
    {
        var bytes = element.Length + value.Length;
        switch (head.Type)
        {
            case EntryType.String when KeepsStringsWhole:
                frames.Raw(element);
                break;
            case EntryType.String:
                WriteRange(head, _offset, element);
                _offset += element.Length;
                break;
            case EntryType.Hash:
                Effect(EffectWriter.KindOfField(expireAtMs), head, bytes).Field(element, value, expireAtMs);
                break;
            case EntryType.Stream:
                Effect((EffectKind)value[0], head, bytes).Bytes(element);
                break;
            case EntryType.SortedSet:
                var record = Effect(EffectKind.SetScore, head, bytes);
                record.Number(BinaryPrimitives.ReadInt64LittleEndian(value));
                record.Bytes(element);
                break;
            default:
                var kind = head.Type == EntryType.List ? EffectKind.PushTail : EffectKind.AddMember;
                Effect(kind, head, bytes).Bytes(element);
                break;
        }
    }

    void ISlotSink.End(ValueHead head)
    {
        if (head.Type != EntryType.String && head.ExpireAtMs != Entry.NoExpiry)
        {
            Effect(EffectKind.SetExpiry, head, 0).Number(head.ExpireAtMs);
        }
    }

    private EffectWriter Effect(EffectKind kind, ValueHead head, int bytes) =>
        copy.Piece(slot, kind, head.Key, bytes, frames);

    private void WriteRange(ValueHead head, int offset, ReadOnlySpan<byte> bytes)
    {
        var record = Effect(EffectKind.WriteRange, head, bytes.Length);
        record.Number(offset);
        record.Bytes(bytes);
    }

    /// <summary>Writes the frame of the string's record, up to the string's first byte.</summary>
    private void BeginWhole(ValueHead head)
    {
        copy.Close(frames);
        var record = Effect(EffectKind.SetString, head, 0);
        record.Number(head.ExpireAtMs);
        var varintBytes = (BitOperations.Log2((uint)head.Count) / 7) + 1;
        frames.UInt32((uint)(record.Length + varintBytes + head.Count));
        frames.Raw(record.Written);
        frames.Varint((ulong)head.Count);
        record.Clear();
    }
}
