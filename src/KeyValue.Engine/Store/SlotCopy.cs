using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Primitives;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Encodes a slot's contents as records that rebuild it in an empty slot. Not thread-safe.</summary>
/// <remarks>Records batch many keys to cut overhead, but stay near <see cref="RecordBytes"/> so that applying one
/// blocks the slot only briefly. A larger value is split into the commands that could have built it. An element or
/// member is never split, and a string only by a <c>RecordSink</c>. LRU and LFU data is not copied.</remarks>
internal sealed class SlotCopy : IDisposable
{
    /// <summary>A record is closed once it reaches this length.</summary>
    public const int RecordBytes = 64 << 10;

    private readonly EffectWriter _record = new();
    private readonly RdbWriter _value = new();
    private readonly List<Entry> _entries = [];

    /// <summary>Writes every collection element by element, whatever its size. Backups store this form.</summary>
    public bool IsPlain { get; init; }

    /// <summary>Keys, and the elements of unordered collections, are sorted: equal data gives equal bytes.</summary>
    public bool IsSorted { get; init; }

    /// <summary>Appends the whole slot as <c>[u32 length][record]</c> frames. The caller holds its lock.</summary>
    public void Write(SlotTable table, ByteWriter target)
    {
        table.Collect(0, int.MaxValue, _entries);
        if (IsSorted)
        {
            _entries.Sort(static (left, right) => left.Key.SequenceCompareTo(right.Key));
        }

        foreach (var entry in _entries)
        {
            Write(table.Slot, new KeyEntry(entry), target);
        }

        _entries.Clear();
        Close(target);
    }

    /// <summary>Appends a framed record that empties the slot.</summary>
    public void WriteEmpty(int slot, ByteWriter target)
    {
        _record.Begin(slot, EffectKind.ClearSlot, default);
        Close(target);
    }

    public void Dispose() => _value.Dispose();

    /// <summary>Appends one key; its last record stays open until <see cref="Close"/>.</summary>
    public void Write(int slot, KeyEntry entry, ByteWriter target)
    {
        if (entry.IsString && entry.IsInteger)
        {
            _record.Begin(slot, EffectKind.SetInteger, entry.Key);
            _record.Number(entry.ExpireAtMs);
            _record.Number(entry.Integer);
        }
        else if (entry.IsString)
        {
            var text = entry.Text(default);
            Room(text.Length, target);
            _record.Begin(slot, EffectKind.SetString, entry.Key);
            _record.Number(entry.ExpireAtMs);
            _record.Bytes(text);
        }
        else if (!IsPlain && KeyedValue.BytesOf(entry.Entry) <= RecordBytes)
        {
            WriteWhole(slot, entry, target);
        }
        else
        {
            if (entry.Stream is { } stream)
            {
                WritePieces(slot, stream, target);
            }
            else
            {
                WritePieces(slot, entry, target);
            }

            WriteExpiry(slot, entry);
        }

        Room(0, target);
    }

    private void WriteWhole(int slot, KeyEntry entry, ByteWriter target)
    {
        _value.Clear();
        _value.Byte(ValueCodec.TypeOf(entry));
        ValueCodec.WriteBody(_value, entry);
        Room(_value.Length, target);
        _record.Begin(slot, EffectKind.Restore, entry.Key);
        _record.Number(entry.ExpireAtMs);
        _record.Bytes(_value.Written);
    }

    private void WritePieces(int slot, StreamValue stream, ByteWriter target)
    {
        foreach (var (kind, arguments) in StreamPieces.Of(stream))
        {
            Piece(slot, kind, stream.Key, arguments.Length, target).Bytes(arguments.Span);
        }
    }

    /// <summary>Writes a value element by element.</summary>
    private void WritePieces(int slot, KeyEntry entry, ByteWriter target)
    {
        switch (entry.Type)
        {
            case EntryType.Hash when IsSorted && !entry.Hash!.Value.IsPacked:
                var fields = new List<HashField>(entry.Hash.Value.Count);
                entry.Hash.Value.Scan(0, int.MaxValue, fields);
                fields.Sort(static (left, right) => left.Field.AsSpan().SequenceCompareTo(right.Field));
                foreach (var field in fields)
                {
                    var bytes = field.Field.Length + field.Value.Length;
                    Piece(slot, EffectWriter.KindOfField(field.ExpireAtMs), entry.Key, bytes, target)
                        .Field(field.Field, field.Value, field.ExpireAtMs);
                }

                break;
            case EntryType.Set when IsSorted && !entry.Set!.Value.IsIntegers:
                var members = new List<byte[]>(entry.Set.Value.Count);
                entry.Set.Value.Scan(0, int.MaxValue, members);
                members.Sort(static (left, right) => left.AsSpan().SequenceCompareTo(right));
                foreach (var member in members)
                {
                    Piece(slot, EffectKind.AddMember, entry.Key, member.Length, target);
                    _record.Bytes(member);
                }

                break;
            case EntryType.Hash:
                foreach (var field in entry.Hash!)
                {
                    var bytes = field.Field.Length + field.Value.Length;
                    Piece(slot, EffectWriter.KindOfField(field.ExpireAtMs), entry.Key, bytes, target)
                        .Field(field.Field, field.Value, field.ExpireAtMs);
                }

                break;
            case EntryType.List:
                foreach (var element in entry.List!)
                {
                    Piece(slot, EffectKind.PushTail, entry.Key, element.Length, target);
                    _record.Bytes(element);
                }

                break;
            case EntryType.Set:
                foreach (var member in entry.Set!)
                {
                    Piece(slot, EffectKind.AddMember, entry.Key, member.Length, target);
                    _record.Bytes(member);
                }

                break;
            default:
                foreach (var member in entry.SortedSet!)
                {
                    Piece(slot, EffectKind.SetScore, entry.Key, member.Member.Length, target);
                    _record.Number(BitConverter.DoubleToInt64Bits(member.Score));
                    _record.Bytes(member.Member);
                }

                break;
        }
    }

    private void WriteExpiry(int slot, KeyEntry entry)
    {
        if (entry.ExpireAtMs != Entry.NoExpiry)
        {
            _record.Begin(slot, EffectKind.SetExpiry, entry.Key);
            _record.Number(entry.ExpireAtMs);
        }
    }

    /// <summary>Begins an effect with about this many bytes of arguments and returns their writer.</summary>
    public EffectWriter Piece(int slot, EffectKind kind, ReadOnlySpan<byte> key, int bytes, ByteWriter target)
    {
        Room(bytes, target);
        _record.Begin(slot, kind, key);
        return _record;
    }

    /// <summary>Closes the record if this many more bytes would make it too long.</summary>
    private void Room(int bytes, ByteWriter target)
    {
        if (_record.Length > 0 && _record.Length + bytes >= RecordBytes)
        {
            Close(target);
        }
    }

    /// <summary>Appends the open record, if there is one.</summary>
    public void Close(ByteWriter target)
    {
        if (!_record.IsEmpty)
        {
            target.UInt32((uint)_record.Length);
            target.Raw(_record.Written);
            _record.Clear();
        }
    }
}
