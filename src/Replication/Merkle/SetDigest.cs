using System.Buffers.Binary;
using Trefoil.Primitives;

namespace Trefoil.Replication.Merkle;

/// <summary>The digest of a set: the sum of its items' hashes, lane by lane. An item is added or taken out in constant time, in any order.</summary>
/// <remarks>Sets that differ by chance differ here. Somebody who may choose items at will can find some whose hashes cancel: see decision 0023.</remarks>
internal readonly record struct SetDigest(ulong A, ulong B, ulong C, ulong D)
{
    /// <summary>Length on the wire, in bytes.</summary>
    public const int Size = Blake3.HashSize;

    /// <summary>What an item is listed as, and what the nodes of a tree add up: enough to find a difference, while the root says whether there is one.</summary>
    public ulong Short => A;

    /// <summary>The digest of the set that has this item only: key and state, as bytes.</summary>
    public static SetDigest Of(ReadOnlySpan<byte> item)
    {
        Span<byte> hash = stackalloc byte[Size];
        Blake3.Hash(item, hash);
        return Read(hash);
    }

    /// <summary>Reads the first <see cref="Size"/> bytes.</summary>
    public static SetDigest Read(ReadOnlySpan<byte> bytes) => new(
        BinaryPrimitives.ReadUInt64LittleEndian(bytes),
        BinaryPrimitives.ReadUInt64LittleEndian(bytes[8..]),
        BinaryPrimitives.ReadUInt64LittleEndian(bytes[16..]),
        BinaryPrimitives.ReadUInt64LittleEndian(bytes[24..]));

    /// <summary><see cref="Size"/> bytes.</summary>
    public byte[] ToArray()
    {
        var bytes = new byte[Size];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, A);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(8), B);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(16), C);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(24), D);
        return bytes;
    }

    /// <summary>Of two sets without a common item: the digest of both together.</summary>
    public static SetDigest operator +(SetDigest left, SetDigest right) =>
        new(left.A + right.A, left.B + right.B, left.C + right.C, left.D + right.D);

    /// <summary>Of a set and a part of it: the digest of the rest.</summary>
    public static SetDigest operator -(SetDigest left, SetDigest right) =>
        new(left.A - right.A, left.B - right.B, left.C - right.C, left.D - right.D);
}
