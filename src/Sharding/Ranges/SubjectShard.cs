using System.Buffers.Binary;
using Trefoil.Primitives;

namespace Trefoil.Sharding.Ranges;

/// <summary>Which shard the assertions about a subject are in.</summary>
internal static class SubjectShard
{
    /// <summary>The shard (0..<paramref name="shardCount"/> − 1): jump hash of the first 8 bytes, little-endian, of the subject's BLAKE3.</summary>
    /// <exception cref="ArgumentOutOfRangeException">There is no shard.</exception>
    public static int Of(ReadOnlySpan<byte> subject, int shardCount)
    {
        Span<byte> head = stackalloc byte[sizeof(ulong)];
        Blake3.Hash(subject, head);
        return JumpHash.Of(BinaryPrimitives.ReadUInt64LittleEndian(head), shardCount);
    }
}
