using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Engine.Backup;

/// <summary>Reads a record of a plain <c>SlotMigration.SlotCopy</c>, and fails at any other effect.</summary>
internal ref struct CopyReader(ReadOnlySpan<byte> record)
{
    private EffectReader _effect = new(record);
    private bool _isForeign;

    public readonly int Slot => _effect.Slot;

    public readonly EffectKind Kind => _effect.Kind;

    public readonly ReadOnlySpan<byte> Key => _effect.Key;

    public readonly bool Failed => _isForeign || _effect.Failed || _effect.IsClearAll;

    /// <summary>The value type that the effect creates; none for an expiry or for clearing the slot.</summary>
    public readonly EntryType Type => Kind switch
    {
        EffectKind.SetString or EffectKind.SetInteger => EntryType.String,
        EffectKind.SetField or EffectKind.SetExpiringField => EntryType.Hash,
        EffectKind.PushTail => EntryType.List,
        EffectKind.AddMember => EntryType.Set,
        EffectKind.SetScore => EntryType.SortedSet,
        EffectKind.AddEntry or EffectKind.SetStreamIds or EffectKind.SetGroup or EffectKind.SetConsumer =>
            EntryType.Stream,
        _ => EntryType.None,
    };

    public long ExpireAtMs { get; private set; }

    /// <summary>The integer, or the bits of the score.</summary>
    public long Number { get; private set; }

    /// <summary>The string, field, element or member, or the arguments of an effect on a stream.</summary>
    public ReadOnlySpan<byte> Bytes { get; private set; }

    public ReadOnlySpan<byte> Value { get; private set; }

    public long FieldExpireAtMs { get; private set; }

    public bool Next()
    {
        if (Failed || !_effect.Next())
        {
            return false;
        }

        var (kind, type) = (Kind, Type);
        ExpireAtMs = type == EntryType.String || kind == EffectKind.SetExpiry ? _effect.Number() : Entry.NoExpiry;
        FieldExpireAtMs = kind == EffectKind.SetExpiringField ? _effect.Number() : Entry.NoExpiry;
        Number = kind is EffectKind.SetInteger or EffectKind.SetScore ? _effect.Number() : 0;
        Bytes = type != EntryType.None && kind != EffectKind.SetInteger ? _effect.Bytes() : default;
        Value = type == EntryType.Hash ? _effect.Bytes() : default;
        _isForeign = type == EntryType.None ? kind is not (EffectKind.SetExpiry or EffectKind.ClearSlot)
            : type == EntryType.Stream ? !StreamEffects.IsValid(kind, Bytes)
            : kind == EffectKind.SetScore && double.IsNaN(BitConverter.Int64BitsToDouble(Number));
        return !_isForeign;
    }
}
