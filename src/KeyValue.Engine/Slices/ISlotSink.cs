using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Engine.Slices;

/// <summary>The header that precedes the elements of a large value. <c>Count</c> is the number of elements, the bytes
/// of a string, or 1 for a stream. <c>ExpireAtMs</c> and <c>Clock</c> are as in <c>KeyEntry</c>.</summary>
internal sealed record ValueHead(byte[] Key, EntryType Type, int Count, long ExpireAtMs, uint Clock)
{
    /// <summary>The value is a hash with at least one expiring field.</summary>
    public bool HasFieldExpiries { get; init; }
}

/// <summary>Encodes what a <c>SlotReader</c> reads. It runs under the slot's lock, so it does no I/O.</summary>
/// <remarks>No other key comes between <see cref="Begin"/> and <see cref="End"/>.</remarks>
internal interface ISlotSink
{
    /// <summary>Whether a large stream is delivered as its RDB body instead of as effects.</summary>
    bool TakesRdb => false;

    /// <summary>A small value, whole.</summary>
    void Write(KeyEntry entry);

    void Begin(ValueHead head);

    /// <summary>The next element of a large value, or the next bytes of a string.</summary>
    /// <param name="head">What <see cref="Begin"/> got.</param>
    /// <param name="element">A field, member or list element, the bytes, or the arguments of a stream's effect.</param>
    /// <param name="value">A field's value, a score as a little-endian double, or an effect's kind; else empty.</param>
    /// <param name="expireAtMs">A field's expiry.</param>
    void Add(
        ValueHead head, ReadOnlySpan<byte> element, ReadOnlySpan<byte> value, long expireAtMs = Entry.NoExpiry);

    void End(ValueHead head);
}
