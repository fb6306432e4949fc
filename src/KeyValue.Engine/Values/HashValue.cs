using System.Runtime.InteropServices;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Values;

/// <summary>A hash: packed in one array in insertion order while small, indexed when larger.</summary>
/// <remarks>As in Valkey, a hash within the <see cref="PackingLimits"/> keeps insertion order, which users rely on. An
/// indexed hash never becomes packed again. A field with an expiry needs the indexed form. Only members with a time
/// parameter hide expired fields. Not thread-safe: guarded by the slot's lock. Only the slot's table may mutate it,
/// because the table does the accounting.</remarks>
internal readonly struct HashValue(Entry entry) : IKeyedValue<HashValue>
{
    /// <summary>Number of fields, expired ones included.</summary>
    public int Count => IsPacked ? State.Packed.Count : Members.Count;

    public long Bytes => entry.Bytes + (IsPacked ? State.Packed.Bytes : State.Indexed.Bytes + Members.Bytes)
        + (HasExpiries ? State.Expiries.Bytes + Expiries.Bytes : 0);

    public bool HasExpiries => !IsPacked && State.Expiries.Exists;

    /// <summary>The earliest expiry of a field, or <see cref="Entry.NoExpiry"/>.</summary>
    public long NextExpiryMs => HasExpiries ? Expiries.At(0).ExpireAtMs : Entry.NoExpiry;

    /// <summary>The field that expires first; only if <see cref="HasExpiries"/>.</summary>
    public ReadOnlySpan<byte> NextToExpire => Expiries.At(0).Key;

    /// <summary>True in the packed form, which OBJECT ENCODING reports as listpack.</summary>
    public bool IsPacked => !State.Indexed.Exists;

    /// <summary>The fields of a hash that is not packed.</summary>
    public ref MemberIndex Members => ref State.Indexed.Value;

    public Entry Entry => entry;

    public ReadOnlySpan<byte> Key => entry.Key;

    private ref Header State => ref entry.Header<Header>();

    private ref FieldExpiries Expiries => ref State.Expiries.Value;

    public static HashValue? Of(Entry entry) => entry.Exists && entry.Type == EntryType.Hash ? new(entry) : null;

    /// <summary>An empty value, which the caller owns.</summary>
    public static HashValue Create(ReadOnlySpan<byte> key, long expireAtMs = Entry.NoExpiry) =>
        new(Entry.Create(EntryType.Hash, key, default(Header), expireAtMs));

    public HashValue Copy(ReadOnlySpan<byte> key)
    {
        var copy = Create(key, entry.ExpireAtMs);
        if (IsPacked)
        {
            copy.State.Packed = State.Packed.Copy();
            return copy;
        }

        copy.Unpack();
        foreach (var field in this)
        {
            copy.Set(field.Field, field.Value, field.ExpireAtMs);
        }

        return copy;
    }

    /// <summary>Number of fields that have not expired.</summary>
    public int CountAt(long nowMs) => Count - (HasExpiries ? Expiries.CountExpired(nowMs) : 0);

    /// <summary>The value of <paramref name="field"/> unless it has expired, valid until the next mutation.</summary>
    public bool TryGet(ReadOnlySpan<byte> field, long nowMs, out ReadOnlySpan<byte> value) =>
        TryGet(field, nowMs, out value, out _);

    /// <summary>Also gets the expiry, which is <c>NoExpiry</c> for a missing or expired field.</summary>
    public bool TryGet(ReadOnlySpan<byte> field, long nowMs, out ReadOnlySpan<byte> value, out long expireAtMs)
    {
        expireAtMs = Entry.NoExpiry;
        if (IsPacked)
        {
            return State.Packed.TryGet(field, out value);
        }

        if (Members.Index.Find(field) is { Found: true, Entry: var found } && found.ExpireAtMs > nowMs)
        {
            value = found.Value;
            expireAtMs = found.ExpireAtMs;
            return true;
        }

        value = default;
        return false;
    }

    /// <summary>A field's expiry, even if it has passed; <see cref="Entry.NoExpiry"/> if it has none.</summary>
    public long ExpiryOf(ReadOnlySpan<byte> field) =>
        HasExpiries && Members.Index.Find(field) is { Found: true } found
            ? found.Entry.ExpireAtMs
            : Entry.NoExpiry;

    /// <summary>Sets a field and its expiry; true if it is new. The value must not point into this hash.</summary>
    public bool Set(
        ReadOnlySpan<byte> field, ReadOnlySpan<byte> value, long expireAtMs = Entry.NoExpiry,
        PackingLimits? limits = null)
    {
        if (IsPacked)
        {
            limits ??= PackingLimits.Default;
            if (Math.Max(field.Length, value.Length) <= Math.Min(limits.HashLength, PackedPairs.MaxLength)
                && expireAtMs == Entry.NoExpiry
                && State.Packed.TrySet(field, value, PackingLimits.HasRoom(Count, limits.HashEntries), out var created))
            {
                return created;
            }

            Unpack();
        }

        var hash = KeyHash.Of(field);
        var found = Members.Index.Find(hash, field);
        Set(hash, found, field, value, expireAtMs);
        return !found.Found;
    }

    /// <summary>Sets or clears a field's expiry. Does nothing if the field does not exist.</summary>
    public void SetExpiry(ReadOnlySpan<byte> field, long expireAtMs)
    {
        if (IsPacked)
        {
            Unpack();
        }

        if (Members.Index.Find(field) is { Found: true } found)
        {
            Set(found.Hash, found, field, found.Entry.Value, expireAtMs);
        }
    }

    /// <summary>Removes a field; false if there was none.</summary>
    public bool Remove(ReadOnlySpan<byte> field)
    {
        if (IsPacked)
        {
            return State.Packed.Remove(field);
        }

        var found = Members.Index.Find(field);
        if (Unlist(found) && Expiries.Count == 0)
        {
            FreeExpiries();
        }

        return Members.Remove(found);
    }

    /// <summary>Enumerates the fields: in insertion order while packed, otherwise in unspecified order.</summary>
    public FieldEnumerator GetEnumerator() => new(this);

    /// <summary>A random unexpired field. At least one must exist.</summary>
    public HashField Random(Prng random, long nowMs)
    {
        if (IsPacked)
        {
            return State.Packed.At(random.Below(Count));
        }

        // Fields with an expiry are drawn by rank, which is quick however many have expired.
        var expired = Count - CountAt(nowMs);
        if (HasExpiries && expired + random.Below(Count - expired) is var rank && rank < Expiries.Count)
        {
            return HashField.Of(Expiries.At(rank));
        }

        while (true)
        {
            if (Members.Index.Random(random) is { ExpireAtMs: Entry.NoExpiry } lasting)
            {
                return HashField.Of(lasting);
            }
        }
    }

    /// <summary>Adds at least <paramref name="count"/> fields if available, or all of a packed hash, as in Redis.
    /// Returns the next cursor, 0 at the end. A full scan returns every field that is present throughout.</summary>
    public ulong Scan(ulong cursor, int count, List<HashField> found)
    {
        if (!IsPacked)
        {
            return Members.Scan(cursor, count, found, HashField.Of);
        }

        foreach (var field in this)
        {
            found.Add(new HashField(field.Field.ToArray(), field.Value.ToArray()));
        }

        return 0;
    }

    /// <inheritdoc cref="KeyedValue.Defragment"/>
    public ulong Defragment(ulong cursor)
    {
        if (IsPacked)
        {
            State.Packed.Defragment();
            return 0;
        }

        State.Indexed = State.Indexed.Defragment();
        if (!HasExpiries)
        {
            return Members.Defragment(cursor);
        }

        var expiries = State.Expiries = State.Expiries.Defragment();
        var next = Members.Index.Defragment(cursor, field =>
            field.ExpireAtMs == Entry.NoExpiry ? field.Defragment() : expiries.Value.Defragment(field));
        return next % HashIndex.End;
    }

    public void FreeContents()
    {
        if (IsPacked)
        {
            State.Packed.Free();
            return;
        }

        if (HasExpiries)
        {
            FreeExpiries();
        }

        Members.Free();
        State.Indexed.Free();
    }

    private void Set(
        uint hash, HashIndex.Location found, ReadOnlySpan<byte> field, ReadOnlySpan<byte> value, long expireAtMs)
    {
        var wasListed = Unlist(found);
        var set = Members.Set(hash, found, field, value, expireAtMs);
        if (expireAtMs != Entry.NoExpiry)
        {
            State.Expiries = HasExpiries ? State.Expiries : new(new FieldExpiries());
            Expiries.Add(set);
        }
        else if (wasListed && Expiries.Count == 0)
        {
            FreeExpiries();
        }
    }

    /// <summary>Removes a field from the expiry order; false if it was not there.</summary>
    private bool Unlist(HashIndex.Location found)
    {
        var isListed = found.Found && found.Entry.ExpireAtMs != Entry.NoExpiry;
        if (isListed)
        {
            Expiries.Remove(found.Entry);
        }

        return isListed;
    }

    private void FreeExpiries()
    {
        Expiries.Free();
        State.Expiries.Free();
        State.Expiries = default;
    }

    private void Unpack()
    {
        var packed = State.Packed;
        State = new Header { Indexed = new(default) };
        for (var pair = packed.First(); pair.Exists; pair = packed.Next(pair))
        {
            Members.Set(packed.FieldOf(pair), packed.ValueOf(pair));
        }

        packed.Free();
    }

    /// <summary>Enumerates the fields. Valid until the next mutation.</summary>
    public ref struct FieldEnumerator(HashValue hash)
    {
        private readonly bool _isPacked = hash.IsPacked;
        private readonly PackedPairs _packed = hash.State.Packed;
        private HashIndex.Enumerator _entries = hash.IsPacked ? default : hash.Members.Index.GetEnumerator();
        private PackedPairs.Pair _pair;

        public readonly HashFieldView Current => _isPacked
            ? new HashFieldView { Field = _packed.FieldOf(_pair), Value = _packed.ValueOf(_pair) }
            : HashFieldView.Of(_entries.Current);

        public bool MoveNext()
        {
            if (!_isPacked)
            {
                return _entries.MoveNext();
            }

            _pair = _pair.Exists ? _packed.Next(_pair) : _packed.First();
            return _pair.Exists;
        }
    }

    /// <summary>An indexed hash does not use <see cref="Packed"/>, so its expiries overlay that space.</summary>
    [StructLayout(LayoutKind.Explicit, Pack = 4)]
    private struct Header
    {
        [FieldOffset(0)]
        public Native<MemberIndex> Indexed;

        [FieldOffset(8)]
        public PackedPairs Packed;

        [FieldOffset(8)]
        public Native<FieldExpiries> Expiries;
    }
}
