using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Strings whose encoding differs from the one SET would choose. Only OBJECT ENCODING shows it, and neither
/// the log nor Redis persists it.</summary>
internal sealed partial class SlotTable
{
    /// <summary>Like <see cref="SetString"/>, but never encodes the value as an integer (INCRBYFLOAT).</summary>
    internal void SetText(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs)
    {
        Record(EffectKind.SetString, key, expireAtMs, value);
        var hash = KeyHash.Of(key);
        Put(hash, _index.Find(hash, key), Entry.Create(key, value, expireAtMs));
    }

    /// <summary>Like <see cref="SetText"/>, for binary data (BITOP).</summary>
    internal void SetRaw(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs)
    {
        Record(EffectKind.SetString, key, expireAtMs, value);
        var hash = KeyHash.Of(key);
        var entry = Entry.CreateZeroed(key, value.Length, expireAtMs, grows: false);
        value.CopyTo(entry.Value);
        Put(hash, _index.Find(hash, key), entry);
    }

    /// <summary>Switches an existing string to the raw encoding without changing its value.</summary>
    internal void MakeRaw(ReadOnlySpan<byte> key, long nowMs)
    {
        var hash = KeyHash.Of(key);
        var found = Locate(hash, key, nowMs);
        if (!found.Found || found.Entry is not { Type: EntryType.String } entry)
        {
            return;
        }

        if (entry.IsInteger)
        {
            Span<byte> digits = stackalloc byte[IntegerText.MaxLength];
            var text = new KeyEntry(entry).Text(digits);
            entry = Entry.Create(key, text, entry.ExpireAtMs);
            Put(hash, found, entry);
        }

        entry.MarkInParts();
    }
}
