using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Effects;

/// <summary>Reads the effects that <see cref="EffectWriter"/> wrote. It never throws.</summary>
/// <remarks>Records are checksummed, so bad data means another format version. It sets <see cref="Failed"/>.</remarks>
internal ref struct EffectReader
{
    private ByteReader _bytes;

    public EffectReader(ReadOnlySpan<byte> record)
    {
        _bytes = new ByteReader(RecordNote.Strip(record));
        var slot = _bytes.UInt16();
        IsClearAll = slot == ushort.MaxValue && _bytes.Remaining == 0;
        Slot = slot;
        Failed = _bytes.Failed || (!IsClearAll && slot >= Tables.Count);
    }

    /// <summary>The record clears every slot and has no effects to read.</summary>
    public bool IsClearAll { get; }

    public int Slot { get; }

    public EffectKind Kind { get; private set; }

    /// <summary>The key of the effect; valid as long as the record.</summary>
    public ReadOnlySpan<byte> Key { get; private set; }

    /// <summary>True after malformed data was found.</summary>
    public bool Failed { get; private set; }

    /// <summary>Describes where reading stopped, for an error message.</summary>
    public readonly string Place => Kind == default ? $"record type {Slot}" : $"effect kind {(byte)Kind}";

    /// <summary>Advances once the current effect's arguments are read. False at the end or after a failure.</summary>
    public bool Next()
    {
        Failed |= _bytes.Failed;
        if (Failed || _bytes.Remaining == 0)
        {
            return false;
        }

        Kind = (EffectKind)_bytes.Byte();
        if (_bytes.Varint() is var length and > 0)
        {
            Key = _bytes.Raw((int)Math.Min(length - 1, int.MaxValue));
        }

        Failed |= _bytes.Failed;
        return !Failed;
    }

    /// <summary>Reads all arguments of the current effect and returns their encoding. An unknown kind fails.</summary>
    public ReadOnlySpan<byte> Arguments()
    {
        var start = _bytes;
        var (numbers, strings) = ShapeOf(Kind);
        Failed |= !Enum.IsDefined(Kind);
        _bytes.Raw(numbers * sizeof(long));
        for (; strings > 0; strings--)
        {
            Bytes();
        }

        Failed |= _bytes.Failed;
        return Failed ? default : start.Raw(start.Remaining - _bytes.Remaining);
    }

    public long Number() => (long)_bytes.UInt64();

    public ReadOnlySpan<byte> Bytes() => _bytes.Bytes(int.MaxValue);

    /// <summary>An effect's numbers come before its byte strings.</summary>
    private static (int Numbers, int Strings) ShapeOf(EffectKind kind) => kind switch
    {
        EffectKind.Remove or EffectKind.ClearSlot => (0, 0),
        EffectKind.SetExpiry => (1, 0),
        EffectKind.SetInteger or EffectKind.RemoveElements or EffectKind.RemoveRanks => (2, 0),
        EffectKind.SetString or EffectKind.WriteRange or EffectKind.Restore or EffectKind.SetFieldExpiry
            or EffectKind.SetElement or EffectKind.InsertElement or EffectKind.SetScore or EffectKind.Move => (1, 1),
        EffectKind.SetField => (0, 2),
        EffectKind.SetExpiringField => (1, 2),
        _ => (0, 1),
    };
}
