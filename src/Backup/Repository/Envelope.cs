using System.Diagnostics;
using System.IO.Compression;

namespace Trefoil.Backup.Repository;

/// <summary>A stored chunk or segment: the format (one byte, 1), a zstd frame, and the BLAKE3 hash of both.</summary>
/// <remarks>Every later format keeps the first byte and the hash, so that damage is never taken for a new format.</remarks>
internal static class Envelope
{
    private const byte Format = 1;
    private const int Blake3Size = Primitives.Blake3.HashSize;
    private const int MaxContentBytes = 1 << 30;

    public static ReadOnlyMemory<byte> Seal(ReadOnlySpan<byte> content)
    {
        var room = checked((int)ZstandardEncoder.GetMaxCompressedLength(content.Length));
        var stored = GC.AllocateUninitializedArray<byte>(1 + room + Blake3Size);
        stored[0] = Format;
        var length = ZstandardEncoder.TryCompress(content, stored.AsSpan(1, room), out var written)
            ? 1 + written
            : throw new UnreachableException("the frame exceeds its largest possible length");
        Primitives.Blake3.Hash(stored.AsSpan(0, length), stored.AsSpan(length, Blake3Size));
        return stored.AsMemory(0, length + Blake3Size);
    }

    public static byte[] Open(ReadOnlySpan<byte> stored, string where)
    {
        if (!IsIntact(stored))
        {
            throw Faults.Damaged(where, "its checksum does not match");
        }

        if (stored[0] != Format)
        {
            throw Faults.Newer(where, stored[0]);
        }

        var frame = stored[1..^Blake3Size];
        if (!ZstandardDecoder.TryGetMaxDecompressedLength(frame, out var length) || length > MaxContentBytes)
        {
            throw Faults.Damaged(where, "its length is wrong");
        }

        var content = new byte[length];
        return ZstandardDecoder.TryDecompress(frame, content, out var written) && written == length ? content
            : throw Faults.Damaged(where, "it cannot be decompressed");
    }

    public static bool IsIntact(ReadOnlySpan<byte> stored) =>
        stored.Length > Blake3Size && HashOf(stored[..^Blake3Size]) == ChecksumOf(stored);

    public static string ChecksumOf(ReadOnlySpan<byte> stored) => Convert.ToHexStringLower(stored[^Blake3Size..]);

    public static string HashOf(ReadOnlySpan<byte> bytes) => Convert.ToHexStringLower(Primitives.Blake3.Hash(bytes));
}
