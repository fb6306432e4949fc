using System.Runtime.InteropServices;
using Trefoil.KeyValue.Memory;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Values;

/// <summary>A hash: small ones packed in one array in insertion order, larger ones indexed.</summary>
/// <remarks>
/// The limits are Redis' (hash-max-listpack-entries, hash-max-listpack-value), and so is what they imply: a small hash keeps the order in
/// which its fields came, which users have come to rely on; a hash that outgrew the packed form never returns to it.
/// Not thread-safe: the slot's lock covers it. Mutated only by the slot's table, which keeps the accounts.
/// </remarks>
internal readonly struct HashValue(Entry entry) : IKeyedValue<HashValue>
{
    /// <summary>Fields at most in the packed form.</summary>
    public const int PackedFields = 512;

    /// <summary>Bytes at most of a field or value in the packed form.</summary>
    public const int PackedLength = 64;

    /// <summary>Number of fields.</summary>
    public int Count => IsPacked ? State.Packed.Count : Members.Count;

    public long Bytes => entry.Bytes + (IsPacked ? State.Packed.Bytes : State.Indexed.Bytes + Members.Bytes);

    /// <summary>True while the packed form holds (OBJECT ENCODING says listpack).</summary>
    public bool IsPacked => !State.Indexed.Exists;

    /// <summary>The fields of a hash that is not packed.</summary>
    public ref MemberIndex Members => ref State.Indexed.Value;

    public Entry Entry => entry;

    public ReadOnlySpan<byte> Key => entry.Key;

    private ref Header State => ref entry.Header<Header>();

    public static HashValue? Of(Entry entry) => entry.Exists && entry.Type == EntryType.Hash ? new(entry) : null;

    /// <summary>An empty value, which the caller owns.</summary>
    public static HashValue Create(ReadOnlySpan<byte> key, long expireAtMs = KeyedValue.NoExpiry) =>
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
            copy.Set(field.Field, field.Value);
        }

        return copy;
    }

    /// <summary>The value of <paramref name="field"/>, valid until the next mutation.</summary>
    public bool TryGet(ReadOnlySpan<byte> field, out ReadOnlySpan<byte> value)
    {
        if (IsPacked)
        {
            return State.Packed.TryGet(field, out value);
        }

        var found = Members.Index.Find(field);
        value = found.Found ? found.Entry.Value : default;
        return found.Found;
    }

    /// <summary>Sets a field; true if it is new. The value may not lie in this hash.</summary>
    public bool Set(ReadOnlySpan<byte> field, ReadOnlySpan<byte> value)
    {
        if (IsPacked)
        {
            if (field.Length <= PackedLength && value.Length <= PackedLength
                && State.Packed.TrySet(field, value, PackedFields, out var created))
            {
                return created;
            }

            Unpack();
        }

        return Members.Set(field, value);
    }

    /// <summary>Removes a field; false if there was none.</summary>
    public bool Remove(ReadOnlySpan<byte> field) =>
        IsPacked ? State.Packed.Remove(field) : Members.Remove(Members.Index.Find(field));

    /// <summary>All fields with their values: in insertion order while packed, else in no order that means anything.</summary>
    public FieldEnumerator GetEnumerator() => new(this);

    /// <summary>A field at random, for HRANDFIELD; the hash is not empty.</summary>
    public HashField Random(Prng random) =>
        IsPacked ? State.Packed.At(random.Below(Count)) : HashField.Of(Members.Index.Random(random));

    /// <summary>
    /// Fields from <paramref name="cursor"/> on, at least <paramref name="count"/> if there are so many; a packed hash is returned whole, as
    /// Redis does. Returns the next cursor, 0 at the end. Every field present from the first call to the last is returned.
    /// </summary>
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
        return Members.Defragment(cursor);
    }

    public void FreeContents()
    {
        State.Packed.Free();
        if (!IsPacked)
        {
            Members.Free();
            State.Indexed.Free();
        }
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

    /// <summary>Walks the fields; valid until the next mutation.</summary>
    public ref struct FieldEnumerator(HashValue hash)
    {
        private readonly bool _isPacked = hash.IsPacked;
        private readonly PackedPairs _packed = hash.State.Packed;
        private HashIndex.Enumerator _entries = hash.IsPacked ? default : hash.Members.Index.GetEnumerator();
        private PackedPairs.Pair _pair;

        /// <summary>The field under the enumerator.</summary>
        public readonly HashFieldView Current => _isPacked
            ? new HashFieldView { Field = _packed.FieldOf(_pair), Value = _packed.ValueOf(_pair) }
            : HashFieldView.Of(_entries.Current);

        /// <summary>Steps to the next field; false at the end.</summary>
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

    [StructLayout(LayoutKind.Sequential, Pack = 4)]
    private struct Header
    {
        public Native<MemberIndex> Indexed;
        public PackedPairs Packed;
    }
}
