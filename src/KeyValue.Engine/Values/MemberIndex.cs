using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Engine.Values;

/// <summary>The large form of a hash, set or sorted set: an index that owns its entries.</summary>
/// <remarks>A mutable struct, embedded in its owner.</remarks>
internal struct MemberIndex
{
    /// <summary>Callers must not modify it directly: the methods here maintain <see cref="Bytes"/>.</summary>
    public HashIndex Index;

    private long _entryBytes;

    public readonly int Count => Index.Count;

    public readonly long Bytes => Index.Bytes + _entryBytes;

    /// <summary>Sets a member's value; true if the member is new.</summary>
    public bool Set(ReadOnlySpan<byte> member, ReadOnlySpan<byte> value)
    {
        var hash = KeyHash.Of(member);
        var found = Index.Find(hash, member);
        Set(hash, found, member, value, Entry.NoExpiry);
        return !found.Found;
    }

    /// <summary>Sets a member that was looked up, and returns its entry. The value may be the member's own.</summary>
    public Entry Set(
        uint hash, HashIndex.Location found, ReadOnlySpan<byte> member, ReadOnlySpan<byte> value, long expireAtMs)
    {
        var old = found.Found ? found.Entry : default;
        if (old.Exists && old.TryOverwrite(value, expireAtMs))
        {
            return old;
        }

        var entry = Entry.Create(member, value, expireAtMs);
        if (old.Exists)
        {
            found.Entry = entry;
            _entryBytes += entry.Bytes - old.Bytes;
            old.Free();
        }
        else
        {
            Add(hash, entry);
        }

        return entry;
    }

    /// <summary>Adds an entry for a new member and takes ownership of it.</summary>
    public void Add(uint hash, Entry entry)
    {
        Index.Insert(hash, entry);
        _entryBytes += entry.Bytes;
    }

    /// <summary>Frees the entry; false if none was found.</summary>
    public bool Remove(HashIndex.Location found)
    {
        if (found.Found)
        {
            var entry = found.Entry;
            _entryBytes -= entry.Bytes;
            Index.Remove(found);
            entry.Free();
        }

        return found.Found;
    }

    /// <summary>As <see cref="HashIndex.Collect"/>, with a copy of each entry, and cursor 0 at the end.</summary>
    public readonly ulong Scan<T>(ulong cursor, int count, List<T> found, Func<Entry, T> copy)
    {
        List<Entry> entries = [];
        var next = Index.Collect(cursor, count, entries);
        found.AddRange(entries.Select(copy));
        return next % HashIndex.End;
    }

    /// <inheritdoc cref="KeyedValue.Defragment"/>
    public ulong Defragment(ulong cursor) =>
        Index.Defragment(cursor, static entry => entry.Defragment()) % HashIndex.End;

    public void Free()
    {
        foreach (var entry in Index)
        {
            entry.Free();
        }

        Index.Free();
    }
}
