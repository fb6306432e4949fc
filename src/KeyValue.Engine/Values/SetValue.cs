using System.Runtime.InteropServices;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Values;

/// <summary>A set: a sorted array of integers, a packed array of a few short members, or an index.</summary>
/// <remarks>OBJECT ENCODING reports these as intset, listpack and hashtable. A set never returns to a form that it has
/// outgrown (<see cref="PackingLimits"/>). Not thread-safe: guarded by the slot's lock.</remarks>
internal readonly struct SetValue(Entry entry) : IKeyedValue<SetValue>
{
    /// <summary>No setting packs a longer member, which keeps a packed set far below the array size limit.</summary>
    public const int MaxPackedLength = 4096;

    public int Count => IsIndexed ? Members.Count : State.Integers.Count + State.Packed.Count;

    public long Bytes =>
        entry.Bytes + (IsIndexed ? State.Indexed.Bytes + Members.Bytes : State.Integers.Bytes + State.Packed.Bytes);

    /// <summary>True while all members are integers in ascending order.</summary>
    public bool IsIntegers => !IsIndexed && State.Packed.Count == 0;

    public bool IsIndexed => State.Indexed.Exists;

    /// <summary>The members of a set that is indexed.</summary>
    public ref MemberIndex Members => ref State.Indexed.Value;

    public Entry Entry => entry;

    public ReadOnlySpan<byte> Key => entry.Key;

    private ref Header State => ref entry.Header<Header>();

    public static SetValue? Of(Entry entry) => entry.Exists && entry.Type == EntryType.Set ? new(entry) : null;

    /// <summary>An empty value, which the caller owns.</summary>
    public static SetValue Create(ReadOnlySpan<byte> key, long expireAtMs = Entry.NoExpiry) =>
        new(Entry.Create(EntryType.Set, key, default(Header), expireAtMs));

    public SetValue Copy(ReadOnlySpan<byte> key)
    {
        var copy = Create(key, entry.ExpireAtMs);
        if (!IsIndexed)
        {
            copy.State = new Header { Integers = State.Integers.Copy(), Packed = State.Packed.Copy() };
            return copy;
        }

        copy.Convert(packed: false);
        foreach (var member in this)
        {
            copy.Add(member);
        }

        return copy;
    }

    public bool Contains(ReadOnlySpan<byte> member)
    {
        if (IsIndexed)
        {
            return Members.Index.Find(member).Found;
        }

        return IsIntegers ? IntegerText.TryParse(member, out var integer) && State.Integers.Contains(integer) : State.Packed.Find(member) >= 0;
    }

    /// <summary>Adds a member; false if it was there.</summary>
    public bool Add(ReadOnlySpan<byte> member, PackingLimits? limits = null)
    {
        limits ??= PackingLimits.Default;
        if (IsIntegers)
        {
            if (IntegerText.TryParse(member, out var integer) && (limits.SetIntegers > 0 || Count > 0))
            {
                var hasRoom = PackingLimits.HasRoom(Count, limits.SetIntegers);
                if (!State.Integers.Add(integer))
                {
                    return false;
                }

                if (!hasRoom)
                {
                    Convert(packed: false);
                }

                return true;
            }

            Convert(packed: MayPack(member, limits));
        }

        if (!IsIndexed)
        {
            if (State.Packed.Find(member) >= 0)
            {
                return false;
            }

            if (MayPack(member, limits))
            {
                State.Packed.Insert(State.Packed.End, member);
                return true;
            }

            Convert(packed: false);
        }

        return Members.Set(member, []);
    }

    /// <summary>Removes a member; false if there was none.</summary>
    public bool Remove(ReadOnlySpan<byte> member)
    {
        if (IsIndexed)
        {
            return Members.Remove(Members.Index.Find(member));
        }

        if (IsIntegers)
        {
            return IntegerText.TryParse(member, out var integer) && State.Integers.Remove(integer);
        }

        var offset = State.Packed.Find(member);
        if (offset >= 0)
        {
            State.Packed.Remove(offset, 1);
        }

        return offset >= 0;
    }

    /// <summary>Order: ascending for integers, insertion order while packed, otherwise unspecified.</summary>
    public Enumerator GetEnumerator() => new(this);

    /// <summary>A copy of a random member. The set must not be empty.</summary>
    public byte[] Random(Prng random)
    {
        if (IsIndexed)
        {
            return Members.Index.Random(random).Key.ToArray();
        }

        if (!IsIntegers)
        {
            return State.Packed.At(State.Packed.OffsetOf(random.Below(State.Packed.Count))).ToArray();
        }

        Span<byte> digits = stackalloc byte[IntegerText.MaxLength];
        return digits[..IntegerText.Format(State.Integers[random.Below(State.Integers.Count)], digits)].ToArray();
    }

    /// <summary>Adds at least <paramref name="count"/> members if available, or all of a small set. Returns the next
    /// cursor, 0 at the end. A full scan returns every member that is present throughout.</summary>
    public ulong Scan(ulong cursor, int count, List<byte[]> found)
    {
        if (IsIndexed)
        {
            return Members.Scan(cursor, count, found, static member => member.Key.ToArray());
        }

        foreach (var member in this)
        {
            found.Add(member.ToArray());
        }

        return 0;
    }

    /// <inheritdoc cref="KeyedValue.Defragment"/>
    public ulong Defragment(ulong cursor)
    {
        if (!IsIndexed)
        {
            State.Integers.Defragment();
            State.Packed.Defragment();
            return 0;
        }

        State.Indexed = State.Indexed.Defragment();
        return Members.Defragment(cursor);
    }

    public void FreeContents()
    {
        State.Integers.Free();
        State.Packed.Free();
        if (IsIndexed)
        {
            Members.Free();
            State.Indexed.Free();
        }
    }

    private bool MayPack(ReadOnlySpan<byte> member, PackingLimits limits) =>
        PackingLimits.HasRoom(Count, limits.SetEntries) && member.Length <= Math.Min(limits.SetLength, MaxPackedLength);

    private void Convert(bool packed)
    {
        var after = new Header { Indexed = packed ? default : new(default) };
        foreach (var member in this)
        {
            if (packed)
            {
                after.Packed.Insert(after.Packed.End, member);
            }
            else
            {
                after.Indexed.Value.Set(member, []);
            }
        }

        FreeContents();
        State = after;
    }

    /// <summary>Valid until the next mutation. <see cref="Current"/> is valid until the next step.</summary>
    public ref struct Enumerator(SetValue set)
    {
        private readonly ref Header _state = ref set.State;
        private readonly byte[]? _digits = set.IsIntegers ? new byte[IntegerText.MaxLength] : null;
        private HashIndex.Enumerator _entries = set.IsIndexed ? set.Members.Index.GetEnumerator() : default;
        private int _position = -1;
        private int _length;

        public readonly ReadOnlySpan<byte> Current => _state.Indexed.Exists ? _entries.Current.Key
            : _digits is not null ? _digits.AsSpan(0, _length)
            : _state.Packed.At(_position);

        public bool MoveNext()
        {
            if (_state.Indexed.Exists)
            {
                return _entries.MoveNext();
            }

            if (_digits is null)
            {
                _position = _position < 0 ? 0 : _state.Packed.Next(_position);
                return _position < _state.Packed.End;
            }

            if (++_position >= _state.Integers.Count)
            {
                return false;
            }

            _length = IntegerText.Format(_state.Integers[_position], _digits);
            return true;
        }
    }

    [StructLayout(LayoutKind.Sequential, Pack = 4)]
    private struct Header
    {
        public Native<MemberIndex> Indexed;
        public IntegerSet Integers;
        public PackedStrings Packed;
    }
}
