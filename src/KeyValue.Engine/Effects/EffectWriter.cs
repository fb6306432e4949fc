using System.Runtime.CompilerServices;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Effects;

/// <summary>Writes one record: what one command changed in one slot.</summary>
/// <remarks>
/// <code>
/// record = [slot 2, or 65535: every slot lost its keys][effect] ...
/// effect = [kind 1][key: 0 the same as before, else varint length + 1, bytes][arguments]
/// </code>
/// Arguments are numbers (8 bytes) and bytes (varint length first), as <see cref="EffectKind"/> lists them. The key is written once per run
/// of effects on it, so HSET of a hundred fields repeats nothing.
/// </remarks>
internal sealed class EffectWriter
{
    private const int KeptBytes = 1 << 20;

    /// <summary>A command that spans tables needs a writer for each. Only one may keep a large buffer.</summary>
    private const int MostSpares = 128, SpareBytes = 4 << 10;

    [ThreadStatic]
    private static EffectWriter? _spare;

    private EffectWriter? _nextSpare;
    private int _sparesBelow;
    private int _longest;
    private ByteWriter _bytes = new(512);
    private int _slot;
    private (int At, int Length) _key;

    /// <summary>The record that clears every slot.</summary>
    public static ReadOnlySpan<byte> ClearAll => [0xff, 0xff];

    public bool IsEmpty => _bytes.Length == 0;

    public int Length => _bytes.Length;

    /// <summary>The record; valid until the next write.</summary>
    public ReadOnlySpan<byte> Written => _bytes.Written;

    /// <summary>An empty writer, usually the one that this thread used last.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static EffectWriter Rent()
    {
        ref var spare = ref _spare;
        var writer = spare ?? new EffectWriter();
        (spare, writer._nextSpare) = (writer._nextSpare, null);
        return writer;
    }

    /// <summary>The effect that sets a field with this expiry.</summary>
    public static EffectKind KindOfField(long expireAtMs) =>
        expireAtMs == Entry.NoExpiry ? EffectKind.SetField : EffectKind.SetExpiringField;

    /// <summary>Begins an effect; its arguments follow.</summary>
    public void Begin(int slot, EffectKind kind, ReadOnlySpan<byte> key)
    {
        if (IsEmpty)
        {
            _slot = slot;
            _bytes.UInt16((ushort)slot);
        }
        else if (slot != _slot)
        {
            throw new InvalidOperationException($"A record of slot {_slot} cannot take an effect in slot {slot}.");
        }

        _bytes.Byte((byte)kind);
        if (_key.Length > 0 && _bytes.Written.Slice(_key.At, _key.Length).SequenceEqual(key))
        {
            _bytes.Byte(0);
            return;
        }

        _bytes.Varint((ulong)key.Length + 1);
        _key = (_bytes.Length, key.Length);
        _bytes.Raw(key);
    }

    public void Number(long value) => _bytes.UInt64((ulong)value);

    public void Bytes(ReadOnlySpan<byte> value) => _bytes.Bytes(value);

    /// <summary>All arguments of an effect, as <see cref="EffectReader.Arguments"/> gives them.</summary>
    public void Arguments(ReadOnlySpan<byte> encoded) => _bytes.Raw(encoded);

    /// <summary>The arguments of the effect that <see cref="KindOfField"/> names.</summary>
    public void Field(ReadOnlySpan<byte> field, ReadOnlySpan<byte> value, long expireAtMs)
    {
        if (expireAtMs != Entry.NoExpiry)
        {
            Number(expireAtMs);
        }

        Bytes(field);
        Bytes(value);
    }

    /// <summary>Clears the writer and pools it for this thread's next record.</summary>
    public void Return()
    {
        _longest = Math.Max(_longest, Length);
        Clear();
        ref var spare = ref _spare;
        if (spare is not null && (_longest > SpareBytes || spare._sparesBelow == MostSpares))
        {
            return;
        }

        (_nextSpare, _sparesBelow) = (spare, spare is null ? 0 : spare._sparesBelow + 1);
        spare = this;
    }

    public void Clear()
    {
        if (_bytes.Length > KeptBytes)
        {
            _bytes = new ByteWriter(512);
        }

        _bytes.Clear();
        _key = default;
    }
}
