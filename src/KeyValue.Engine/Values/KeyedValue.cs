using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Engine.Values;

/// <summary>A handle to a collection: its <see cref="Memory.Entry"/>, valid while the entry is.</summary>
internal interface IKeyedValue<TSelf>
    where TSelf : struct, IKeyedValue<TSelf>
{
    /// <summary>Null if there is no entry, or it has another type.</summary>
    static abstract TSelf? Of(Entry entry);

    Entry Entry { get; }

    /// <summary>Bytes allocated for the entry and the contents.</summary>
    long Bytes { get; }
}

/// <summary>Operations on a key's entry and its contents, for any value type.</summary>
internal static class KeyedValue
{
    public static long BytesOf(Entry entry) => entry.Type switch
    {
        EntryType.Hash => new HashValue(entry).Bytes,
        EntryType.List => new ListValue(entry).Bytes,
        EntryType.Set => new SetValue(entry).Bytes,
        EntryType.SortedSet => new SortedSetValue(entry).Bytes,
        EntryType.Stream => new StreamValue(entry).Bytes,
        _ => entry.Bytes,
    };

    /// <summary>The same contents, encoding and expiry under another key. The two share nothing.</summary>
    public static Entry Copy(Entry entry, ReadOnlySpan<byte> key) => entry.Type switch
    {
        EntryType.Hash => new HashValue(entry).Copy(key).Entry,
        EntryType.List => new ListValue(entry).Copy(key).Entry,
        EntryType.Set => new SetValue(entry).Copy(key).Entry,
        EntryType.SortedSet => new SortedSetValue(entry).Copy(key).Entry,
        EntryType.Stream => new StreamValue(entry).Copy(key).Entry,
        _ => entry.With(key, entry.ExpireAtMs),
    };

    /// <summary>Frees the entry and its contents now. <see cref="Garbage"/> decides when that is safe.</summary>
    public static void Free(Entry entry)
    {
        HashValue.Of(entry)?.FreeContents();
        ListValue.Of(entry)?.FreeContents();
        SetValue.Of(entry)?.FreeContents();
        SortedSetValue.Of(entry)?.FreeContents();
        StreamValue.Of(entry)?.FreeContents();
        entry.Free();
    }

    /// <summary>Defragments a few elements, starting at a cursor. Returns the next cursor, 0 at the end.</summary>
    public static ulong Defragment(Entry entry, ulong cursor) => entry.Type switch
    {
        EntryType.Hash => new HashValue(entry).Defragment(cursor),
        EntryType.List => new ListValue(entry).Defragment(cursor),
        EntryType.Set => new SetValue(entry).Defragment(cursor),
        EntryType.SortedSet => new SortedSetValue(entry).Defragment(cursor),
        EntryType.Stream => new StreamValue(entry).Defragment(cursor),
        _ => 0,
    };
}
