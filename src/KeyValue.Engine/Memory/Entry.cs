using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Trefoil.KeyValue.Engine.Encodings;

namespace Trefoil.KeyValue.Engine.Memory;

/// <summary>A pointer to one allocation with a key, its value and its expiry. Collection members use it too.</summary>
/// <remarks>
/// <code>
/// [type and flags 1][key length 1][value length 1][clock 3]
/// [if wide: key length 4, value length 4, room for the value 4][if it expires or is large: time 8][key][value]
/// </code>
/// The value of a string is its bytes or a 64-bit integer. The value of a collection is its header struct.
/// A large entry has spare bytes before it, so that its key can change while its value stays in place.
/// </remarks>
internal readonly unsafe struct Entry(byte* address)
{
    public const long NoExpiry = long.MaxValue;

    private const byte TypeMask = 15;
    private const byte IntegerFlag = 16;
    private const byte ExpiresFlag = 32;
    private const byte InPartsFlag = 64;
    private const byte WideFlag = 128;
    private const int HeadSize = 6;
    private const int WideSize = 12;

    /// <summary>A growing string doubles its capacity up to this many bytes.</summary>
    private const int SlackLimit = 1 << 20;

    /// <summary>A large one grows by this fraction. Fixed steps would copy it in quadratic time.</summary>
    private const int SlackShare = 8;

    /// <summary>A value with this much room always has an expiry field, so that it need not move to gain one.</summary>
    private const int LargeBytes = 64 << 10;

    /// <summary>The least that the key of a large entry and the spare bytes before it take together.</summary>
    private const int KeyRoom = 256;

    public byte* Address => address;

    /// <summary>Differs between all entries that exist at one time; 0 for none.</summary>
    public nint Identity => (nint)address;

    public bool Exists => address != null;

    public EntryType Type => (EntryType)(Flags & TypeMask);

    public ReadOnlySpan<byte> Key => new(KeyStart, KeyLength);

    /// <summary>The value's bytes. Not valid for an integer-encoded string.</summary>
    public Span<byte> Value
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => new(KeyStart + KeyLength, IsWide ? Lengths[1] : address[2]);
    }

    public bool IsInteger => (Flags & IntegerFlag) != 0;

    /// <summary>Only if <see cref="IsInteger"/>.</summary>
    public ref long Integer => ref Header<long>();

    /// <summary>Unix milliseconds, or <see cref="NoExpiry"/>.</summary>
    public long ExpireAtMs => (Flags & ExpiresFlag) == 0 ? NoExpiry : ((long*)KeyStart)[-1];

    /// <summary>24 bits of LRU or LFU data (<see cref="Store.AccessClock"/>).</summary>
    public uint Clock
    {
        get => *(uint*)(address + 2) >> 8;
        set => *(uint*)(address + 2) = (value << 8) | address[2];
    }

    /// <summary>True for what OBJECT ENCODING calls raw: a long string, or one written in parts.</summary>
    /// <remarks>Valkey embeds a string if it fits 128 bytes with its headers, key and expiry.</remarks>
    public bool IsRaw => (Flags & InPartsFlag) != 0
        || (long)KeyLength + Value.Length > 113 - (KeyLength < 32 ? 0 : 2) - ((Flags & ExpiresFlag) == 0 ? 0 : 8);

    /// <summary>Bytes allocated, without a collection's contents.</summary>
    public long Bytes => SlabHeap.RoundUp(Size);

    private byte Flags
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get
        {
            if (HeapChecks.IsOn)
            {
                HeapChecks.Require((*address & TypeMask) is > 0 and < 13, "an entry was used after it was freed");
            }

            return *address;
        }
    }

    private bool IsWide => (Flags & WideFlag) != 0;

    private int* Lengths => (int*)(address + HeadSize);

    private int KeyLength => IsWide ? Lengths[0] : address[1];

    private int Room => IsWide ? Lengths[2] : address[2];

    private byte* KeyStart => address + KeyOffset(Flags);

    private int Lead => LeadOf(KeyLength, Room);

    private long Size
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => (long)Lead + KeyOffset(Flags) + KeyLength + Room;
    }

    public static Entry Create(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs = NoExpiry)
    {
        var entry = Allocate((byte)EntryType.String, key, value.Length, value.Length, expireAtMs);
        value.CopyTo(entry.Value);
        return entry;
    }

    public static Entry Create(ReadOnlySpan<byte> key, long value, long expireAtMs = NoExpiry)
    {
        var entry = Allocate((byte)EntryType.String | IntegerFlag, key, sizeof(long), sizeof(long), expireAtMs);
        entry.Integer = value;
        return entry;
    }

    public static Entry Create<T>(EntryType type, ReadOnlySpan<byte> key, T header, long expireAtMs)
        where T : unmanaged
    {
        var entry = Allocate((byte)type, key, sizeof(T), sizeof(T), expireAtMs);
        entry.Header<T>() = header;
        return entry;
    }

    /// <summary>A zero-filled string to be written in parts. A growing one gets up to double the capacity.</summary>
    public static Entry CreateZeroed(ReadOnlySpan<byte> key, int length, long expireAtMs, bool grows)
    {
        var slack = Math.Max(Math.Min(length, SlackLimit), length / SlackShare);
        var room = grows ? (int)Math.Min((long)length + slack, int.MaxValue) : length;
        var entry = Allocate((byte)EntryType.String | InPartsFlag, key, length, room, expireAtMs);
        entry.Value.Clear();
        return entry;
    }

    /// <summary>The value as the struct that it was created with.</summary>
    public ref T Header<T>()
        where T : unmanaged => ref MemoryMarshal.AsRef<T>(Value);

    public bool Is(Entry? other) => other is { } that && that.Address == address;

    /// <summary>Starts loading the first bytes into the processor's cache. The entry need not exist.</summary>
    public void Prefetch()
    {
        Memory.Prefetch.Line(address);
        Memory.Prefetch.Line(address + 64);
    }

    public void MarkInParts() => *address |= InPartsFlag;

    /// <summary>Overwrites a string and its expiry in place, if they fit the allocation exactly.</summary>
    public bool TryOverwrite(ReadOnlySpan<byte> value, long expireAtMs = NoExpiry)
    {
        if ((Flags & ~(WideFlag | ExpiresFlag)) != (byte)EntryType.String || Value.Length != value.Length
            || !TrySetExpiry(expireAtMs))
        {
            return false;
        }

        value.CopyTo(Value);
        return true;
    }

    /// <summary>False if the entry would have to gain or lose its expiry field.</summary>
    public bool TrySetExpiry(long expireAtMs)
    {
        var hasField = (Flags & ExpiresFlag) != 0;
        if (hasField != NeedsExpiryField(Room, expireAtMs))
        {
            return false;
        }

        if (hasField)
        {
            ((long*)KeyStart)[-1] = expireAtMs;
        }

        return true;
    }

    /// <summary>Zero-pads a string to this length (at least its current one), if capacity allows.</summary>
    public bool TryGrow(int length)
    {
        var before = Value.Length;
        if (length > before && length <= Room)
        {
            Lengths[1] = length;
            Value[before..].Clear();
        }

        return length <= Room;
    }

    /// <summary>A new entry with the same value. For a collection, both headers point to the same contents.</summary>
    public Entry With(ReadOnlySpan<byte> key, long expireAtMs)
    {
        var copy = Allocate((byte)(Flags & ~(WideFlag | ExpiresFlag)), key, Value.Length, Room, expireAtMs);
        Value.CopyTo(copy.Value);
        if (Type == EntryType.String && !IsInteger && IsRaw && !copy.IsRaw)
        {
            copy.MarkInParts(); // As in Valkey, a shorter key does not make a raw string embedded again.
        }

        return copy;
    }

    public bool CanRename(ReadOnlySpan<byte> key) => Room >= LargeBytes && Math.Max(KeyLength, key.Length) <= KeyRoom;

    /// <summary>Changes the key in place, if <see cref="CanRename"/>. This pointer is invalid afterwards.</summary>
    public Entry Rename(ReadOnlySpan<byte> key)
    {
        var (renamed, head) = (new Entry(address + KeyLength - key.Length), KeyOffset(Flags));
        Buffer.MemoryCopy(address, renamed.Address, head, head);
        renamed.Lengths[0] = key.Length;
        key.CopyTo(new Span<byte>(renamed.KeyStart, key.Length));
        return renamed;
    }

    /// <summary>Gives up ownership of a collection's contents, after <see cref="With"/>.</summary>
    public void Disown() => *address = (byte)((Flags & ~TypeMask) | (byte)EntryType.String);

    /// <summary>Frees only this allocation. <c>KeyedValue.Free</c> also frees collection contents.</summary>
    public void Free() => SlabHeap.Free(address - Lead, Size);

    /// <summary>The same entry, perhaps at a new address. This pointer is invalid afterwards.</summary>
    public Entry Defragment()
    {
        var lead = Lead;
        return new(SlabHeap.Defragment(address - lead, Size) + lead);
    }

    private static int KeyOffset(byte flags) => HeadSize + ((flags >> 7) * WideSize) + ((flags & ExpiresFlag) >> 2);

    private static int LeadOf(int keyLength, int room) => room >= LargeBytes ? Math.Max(0, KeyRoom - keyLength) : 0;

    private static bool NeedsExpiryField(int room, long expireAtMs) => expireAtMs != NoExpiry || room >= LargeBytes;

    private static Entry Allocate(byte flags, ReadOnlySpan<byte> key, int length, int room, long expireAtMs)
    {
        var isWide = (key.Length | room) > byte.MaxValue || room != length;
        flags |= (byte)((isWide ? WideFlag : 0) | (NeedsExpiryField(room, expireAtMs) ? ExpiresFlag : 0));
        var lead = LeadOf(key.Length, room);
        var block = SlabHeap.Allocate((long)lead + KeyOffset(flags) + key.Length + room) + lead;
        (block[0], block[1], *(uint*)(block + 2)) = (flags, (byte)key.Length, (byte)length);
        var entry = new Entry(block);
        if (isWide)
        {
            (entry.Lengths[0], entry.Lengths[1], entry.Lengths[2]) = (key.Length, length, room);
        }

        _ = entry.TrySetExpiry(expireAtMs);
        key.CopyTo(new Span<byte>(entry.KeyStart, key.Length));
        return entry;
    }
}
