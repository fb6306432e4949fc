using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Renames, moves and copies. Only the two keys are logged; replay sees the same contents.</summary>
internal sealed partial class SlotTable
{
    /// <summary>Renames a key, overwriting the destination; false if the source does not exist.</summary>
    /// <remarks>A large value is not copied, so its size is irrelevant. The keys must differ.</remarks>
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
        var entry = TakeAs(found, to);
        var hash = KeyHash.Of(to);
        Put(hash, _index.Find(hash, to), entry);
        entry.Clock = clock;
        Readers?.Renamed(key, to);
        return true;
    }

    /// <summary>Hands a key's value to another table, overwriting the destination; false if there is no such key.</summary>
    /// <remarks>The caller logs it (<see cref="SlotLocks.RecordMove"/>). Nothing expires.</remarks>
    internal bool MoveTo(ReadOnlySpan<byte> key, SlotTable target, ReadOnlySpan<byte> name)
    {
        var found = _index.Find(key);
        if (!found.Found)
        {
            return false;
        }

        Changed(key);
        target.Changed(name);
        var clock = found.Entry.Clock;
        var entry = Readers?.MustKeep(key) == true ? TakeCopyAs(found, name) : TakeAs(found, name);
        target.Put(entry);
        entry.Clock = clock;
        Readers?.Moved(key, target, name);
        return true;
    }

    /// <summary>Copies a key's value, overwriting the destination; false if the source does not exist.</summary>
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

    /// <summary>Removes a key, and returns its value under another name. The caller owns that entry.</summary>
    private Entry TakeAs(HashIndex.Location found, ReadOnlySpan<byte> name)
    {
        if (found.Entry.CanRename(name))
        {
            return Detach(found).Rename(name);
        }

        var entry = Rewrap(found.Entry, name, found.Entry.ExpireAtMs);
        Take(found);
        return entry;
    }

    private Entry TakeCopyAs(HashIndex.Location found, ReadOnlySpan<byte> name)
    {
        var copy = KeyedValue.Copy(found.Entry, name);
        Take(found);
        return copy;
    }
}
