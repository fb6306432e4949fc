using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Slices;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Encodes values as RDB for DUMP, MIGRATE and snapshots; decodes them for RESTORE, the WAL and
/// snapshots.</summary>
/// <remarks>Writes only the plain encodings, which every Redis since 4.0 reads, but reads all encodings. The type byte
/// is separate from the body: it precedes the body in a payload, but the key in a file.</remarks>
internal static class ValueCodec
{
    /// <summary>The type byte under which <see cref="WriteBody"/> writes this value.</summary>
    public static byte TypeOf(KeyEntry entry) =>
        entry.Hash is { HasExpiries: true } ? RdbType.HashExpiring : TypeOf(entry.Type);

    public static byte TypeOf(ValueHead head) => head.HasFieldExpiries ? RdbType.HashExpiring : TypeOf(head.Type);

    public static byte TypeOf(EntryType type) => type switch
    {
        EntryType.String => RdbType.String,
        EntryType.Hash => RdbType.Hash,
        EntryType.List => RdbType.List,
        EntryType.Set => RdbType.Set,
        EntryType.SortedSet => RdbType.SortedSet,
        EntryType.Stream => RdbStream.Type,
        _ => throw new InvalidOperationException($"No RDB form for {type}."),
    };

    /// <summary>The lowest <see cref="RdbVersion"/> that can hold this value.</summary>
    public static int VersionOf(Entry entry) => RdbVersion.OfType(TypeOf(new KeyEntry(entry)));

    /// <summary>Writes the value without its type, key and expiry.</summary>
    public static void WriteBody(RdbWriter writer, KeyEntry entry)
    {
        switch (entry.Type)
        {
            case EntryType.String:
                WriteString(writer, entry);
                break;
            case EntryType.Hash:
                WriteHash(writer, entry.Hash!.Value);
                break;
            case EntryType.List:
                WriteList(writer, entry.List!.Value);
                break;
            case EntryType.Set:
                WriteSet(writer, entry.Set!.Value);
                break;
            case EntryType.Stream:
                RdbStreamWriter.Write(writer, entry.Stream!.Value);
                break;
            default:
                WriteSortedSet(writer, entry.SortedSet!.Value);
                break;
        }
    }

    /// <summary>Writes the expiry that follows each value of a <see cref="RdbType.HashExpiring"/>.</summary>
    public static void WriteFieldExpiry(RdbWriter writer, long expireAtMs) =>
        writer.UInt64(expireAtMs == Entry.NoExpiry ? ulong.MaxValue : (ulong)expireAtMs);

    /// <summary>The type and the body, for <see cref="Read"/>.</summary>
    public static byte[] Encode(KeyEntry entry)
    {
        using var value = new RdbWriter();
        value.Byte(TypeOf(entry));
        WriteBody(value, entry);
        return value.Written.ToArray();
    }

    /// <summary>Writes a DUMP payload: type, body, version and checksum.</summary>
    public static void WritePayload(RdbWriter writer, KeyEntry entry)
    {
        writer.Byte(TypeOf(entry));
        WriteBody(writer, entry);
        DumpPayload.Seal(writer);
    }

    /// <summary>Reads a body into a new entry for <see cref="SlotTable.Restore"/>, with the given key and expiry
    /// (<see cref="Entry.NoExpiry"/> for none). The caller owns the entry. Returns null and sets the reader's failure
    /// if the body is malformed, is empty, contains duplicates or has an unsupported type.</summary>
    /// <exception cref="InsufficientMemoryException">The heap is full and <paramref name="needsRoom"/> is set. It is
    /// set for client payloads; logs and snapshots have their own limit.</exception>
    public static Entry? ReadBody(
        scoped ref RdbReader reader, byte type, ReadOnlySpan<byte> key, long expireAtMs, bool needsRoom = false,
        PackingLimits? limits = null)
    {
        // Streams are not read element by element.
        RdbKind? kind = !RdbStream.IsStream(type, reader.Dialect) && reader.TryBegin(type, out var begun) ? begun : null;
        if (reader.Failure is not null)
        {
            return null;
        }

        if (kind == RdbKind.String)
        {
            return ReadString(ref reader, key, expireAtMs);
        }

        var entry = kind switch
        {
            null => StreamValue.Create(key, expireAtMs).Entry,
            RdbKind.Hash => HashValue.Create(key, expireAtMs).Entry,
            RdbKind.List => ListValue.Create(key, expireAtMs).Entry,
            RdbKind.Set => SetValue.Create(key, expireAtMs).Entry,
            _ => SortedSetValue.Create(key, expireAtMs).Entry,
        };
        try
        {
            _ = kind switch
            {
                null => ReadStream(ref reader, type, new(entry), needsRoom),
                RdbKind.Hash => ReadHash(ref reader, new(entry), needsRoom, limits),
                RdbKind.List => ReadList(ref reader, new(entry), needsRoom, limits),
                RdbKind.Set => ReadSet(ref reader, new(entry), needsRoom, limits),
                _ => ReadSortedSet(ref reader, new(entry), needsRoom, limits),
            };
        }
        catch (Exception failure) when (failure is IOException or InsufficientMemoryException)
        {
            Garbage.Retire(entry);
            throw;
        }

        if (reader.Failure is not null)
        {
            Garbage.Retire(entry);
            return null;
        }

        return entry;
    }

    /// <summary>Reads a payload without its footer: a type and body that fill <paramref name="bytes"/> exactly. Returns
    /// null as <see cref="ReadBody"/> does.</summary>
    public static Entry? Read(
        ReadOnlySpan<byte> bytes, ReadOnlySpan<byte> key, long expireAtMs, bool needsRoom = false, PackingLimits? limits = null)
    {
        var reader = new RdbReader(bytes);
        return reader.TryByte(out var type) ? ReadRest(ref reader, type, key, expireAtMs, needsRoom, limits) : null;
    }

    /// <summary>As <see cref="ReadBody"/>, for a body that must end where the reader does.</summary>
    public static Entry? ReadRest(
        scoped ref RdbReader reader, byte type, ReadOnlySpan<byte> key, long expireAtMs, bool needsRoom,
        PackingLimits? limits = null)
    {
        var entry = ReadBody(ref reader, type, key, expireAtMs, needsRoom, limits);
        if (entry is not null && reader.Remaining > 0)
        {
            Garbage.Retire(entry.Value);
            return null;
        }

        return entry;
    }

    private static void WriteString(RdbWriter writer, KeyEntry entry)
    {
        if (entry.IsInteger)
        {
            writer.Integer(entry.Integer);
        }
        else
        {
            writer.String(entry.Text(default));
        }
    }

    private static void WriteHash(RdbWriter writer, HashValue hash)
    {
        writer.Count((ulong)hash.Count);
        foreach (var field in hash)
        {
            writer.String(field.Field);
            writer.String(field.Value);
            if (hash.HasExpiries)
            {
                WriteFieldExpiry(writer, field.ExpireAtMs);
            }
        }
    }

    private static void WriteList(RdbWriter writer, ListValue list)
    {
        writer.Count((ulong)list.Count);
        foreach (var element in list)
        {
            writer.String(element);
        }
    }

    private static void WriteSet(RdbWriter writer, SetValue set)
    {
        writer.Count((ulong)set.Count);
        foreach (var member in set)
        {
            writer.String(member);
        }
    }

    /// <summary>Writes in descending order, as Redis does, so its skip list always inserts at the head.</summary>
    private static void WriteSortedSet(RdbWriter writer, SortedSetValue set)
    {
        writer.Count((ulong)set.Count);
        var members = set.Range(set.Count - 1, set.Count, reverse: true);
        while (members.MoveNext())
        {
            writer.String(members.Current.Member);
            writer.Double(members.Current.Score);
        }
    }

    /// <summary>Compressed elements can be a hundred times the size of their payload.</summary>
    private static void RequireRoom(bool needsRoom)
    {
        if (needsRoom)
        {
            SlabHeap.RequireRoom();
        }
    }

    private static Entry? ReadString(scoped ref RdbReader reader, ReadOnlySpan<byte> key, long expireAtMs)
    {
        if (!reader.TryNext(out var text))
        {
            return null;
        }

        return IntegerText.TryParse(text, out var integer)
            ? Entry.Create(key, integer, expireAtMs)
            : Entry.Create(key, text, expireAtMs);
    }

    private static Entry ReadStream(scoped ref RdbReader reader, byte type, StreamValue stream, bool needsRoom)
    {
        RdbStream.Read(ref reader, type, new StreamLoader(stream, needsRoom ? reader.Remaining : null));
        return stream.Entry;
    }

    private static Entry ReadHash(scoped ref RdbReader reader, HashValue hash, bool needsRoom, PackingLimits? limits)
    {
        while (reader.TryNextField(out var field, out var value, out var expireAtMs))
        {
            RequireRoom(needsRoom);
            if (!hash.Set(field, value, expireAtMs, limits))
            {
                reader.Fail("a field that appears twice in a hash");
            }
        }

        if (hash.Count == 0)
        {
            reader.Fail("a hash without fields");
        }

        return hash.Entry;
    }

    private static Entry ReadList(scoped ref RdbReader reader, ListValue list, bool needsRoom, PackingLimits? limits)
    {
        while (reader.TryNext(out var element))
        {
            RequireRoom(needsRoom);
            list.Insert(list.Count, element, limits);
        }

        if (list.Count == 0)
        {
            reader.Fail("a list without elements");
        }

        return list.Entry;
    }

    private static Entry ReadSet(scoped ref RdbReader reader, SetValue set, bool needsRoom, PackingLimits? limits)
    {
        while (reader.TryNext(out var member))
        {
            RequireRoom(needsRoom);
            if (!set.Add(member, limits))
            {
                reader.Fail("a member that appears twice in a set");
            }
        }

        if (set.Count == 0)
        {
            reader.Fail("a set without members");
        }

        return set.Entry;
    }

    private static Entry ReadSortedSet(scoped ref RdbReader reader, SortedSetValue set, bool needsRoom, PackingLimits? limits)
    {
        while (reader.TryNextMember(out var member, out var score))
        {
            RequireRoom(needsRoom);
            if (!set.Set(member, score, limits))
            {
                reader.Fail("a member that appears twice in a sorted set");
            }
        }

        if (set.Count == 0)
        {
            reader.Fail("a sorted set without members");
        }

        return set.Entry;
    }
}
