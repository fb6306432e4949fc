using Trefoil.KeyValue.Effects;
using Trefoil.KeyValue.Encodings;
using Trefoil.KeyValue.Values;

namespace Trefoil.KeyValue.Store;

/// <summary>Whole values under another key of the slot. The record names the two keys, not the contents: a replay finds them as they were.</summary>
public sealed partial class SlotTable
{
    /// <summary>Gives what <paramref name="key"/> holds another key, in the place of whatever that held; false if there is no such key.</summary>
    /// <remarks>A collection's contents are not copied, so its size does not matter. The two keys differ.</remarks>
    internal bool Rename(ReadOnlySpan<byte> key, ReadOnlySpan<byte> to, long nowMs)
    {
        var found = Locate(KeyHash.Of(key), key, nowMs);
        if (!found.Found)
        {
            return false;
        }

        Record(EffectKind.Rename, key, to);
        Changed(to);
        var clock = found.Entry.Clock;
        var entry = Rewrap(found.Entry, to, found.Entry.ExpireAtMs);
        Take(found);
        var hash = KeyHash.Of(to);
        Put(hash, _index.Find(hash, to), entry);
        entry.Clock = clock;
        Readers?.Renamed(key, to);
        return true;
    }

    /// <summary>Makes <paramref name="to"/> hold a copy of what <paramref name="key"/> holds, whatever it held; false if there is no such key.</summary>
    internal bool Copy(ReadOnlySpan<byte> key, ReadOnlySpan<byte> to, long nowMs)
    {
        var found = Locate(KeyHash.Of(key), key, nowMs);
        if (!found.Found)
        {
            return false;
        }

        Record(EffectKind.Copy, to, key);
        var copy = KeyedValue.Copy(found.Entry, to);
        var hash = KeyHash.Of(to);
        Put(hash, _index.Find(hash, to), copy);
        return true;
    }
}
