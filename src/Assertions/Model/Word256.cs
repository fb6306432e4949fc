using System.Buffers;
using System.Buffers.Binary;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Model;

/// <summary>32 bytes held by value and ordered as bytes: what ids and keys of agents are made of.</summary>
internal readonly record struct Word256(ulong A, ulong B, ulong C, ulong D) : IComparable<Word256>
{
    public const int Size = 32;

    /// <summary>Reads the first <see cref="Size"/> bytes.</summary>
    public static Word256 Read(ReadOnlySpan<byte> bytes) => new(
        BinaryPrimitives.ReadUInt64BigEndian(bytes),
        BinaryPrimitives.ReadUInt64BigEndian(bytes[8..]),
        BinaryPrimitives.ReadUInt64BigEndian(bytes[16..]),
        BinaryPrimitives.ReadUInt64BigEndian(bytes[24..]));

    /// <summary>Reads <see cref="Size"/> bytes; zero, and the reader failed, if there are fewer.</summary>
    public static Word256 Read(ref ByteReader reader) => reader.Raw(Size) is { Length: Size } bytes ? Read(bytes) : default;

    /// <summary>Parses 64 hex digits of either case; false, and zero, when malformed.</summary>
    public static bool TryParse(ReadOnlySpan<char> hex, out Word256 word)
    {
        Span<byte> bytes = stackalloc byte[Size];
        return Made(hex.Length == 2 * Size && Convert.FromHexString(hex, bytes, out _, out _) == OperationStatus.Done, bytes, out word);
    }

    /// <summary>Parses 64 hex digits of either case, as ASCII; false, and zero, when malformed.</summary>
    public static bool TryParse(ReadOnlySpan<byte> hex, out Word256 word)
    {
        Span<byte> bytes = stackalloc byte[Size];
        return Made(hex.Length == 2 * Size && Convert.FromHexString(hex, bytes, out _, out _) == OperationStatus.Done, bytes, out word);
    }

    /// <summary>Parses text that is known to be good; throws <see cref="FormatException"/> otherwise.</summary>
    public static Word256 Parse(string hex) =>
        TryParse(hex.AsSpan(), out var word) ? word : throw new FormatException($"'{hex}' is not {2 * Size} hex digits");

    public void Write(Span<byte> destination)
    {
        BinaryPrimitives.WriteUInt64BigEndian(destination, A);
        BinaryPrimitives.WriteUInt64BigEndian(destination[8..], B);
        BinaryPrimitives.WriteUInt64BigEndian(destination[16..], C);
        BinaryPrimitives.WriteUInt64BigEndian(destination[24..], D);
    }

    /// <summary>Appends <see cref="Size"/> bytes.</summary>
    public void Write(ByteWriter writer)
    {
        Span<byte> bytes = stackalloc byte[Size];
        Write(bytes);
        writer.Raw(bytes);
    }

    public byte[] ToArray()
    {
        var bytes = new byte[Size];
        Write(bytes);
        return bytes;
    }

    public int CompareTo(Word256 other) =>
        A != other.A ? A.CompareTo(other.A)
        : B != other.B ? B.CompareTo(other.B)
        : C != other.C ? C.CompareTo(other.C)
        : D.CompareTo(other.D);

    /// <summary>The first 32 bits: ids are hashes already, and the value must not depend on the process.</summary>
    public override int GetHashCode() => (int)(A ^ (A >> 32));

    public override string ToString()
    {
        Span<byte> bytes = stackalloc byte[Size];
        Write(bytes);
        return Convert.ToHexStringLower(bytes);
    }

    private static bool Made(bool isHex, ReadOnlySpan<byte> bytes, out Word256 word)
    {
        word = isHex ? Read(bytes) : default;
        return isHex;
    }
}
