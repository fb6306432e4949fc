using ZstdSharp;

namespace Trefoil.Backup.Repository;

/// <summary>A stored chunk or segment: the format (one byte, 1), a zstd frame, and the BLAKE3 hash of both.</summary>
/// <remarks>Every later format keeps the first byte and the hash, so that damage is never taken for a new format.</remarks>
internal static class Envelope
{
    private const byte Format = 1;
    private const int Level = 3;
    private const int Blake3Size = Primitives.Blake3.HashSize;
    private const int MaxContentBytes = 1 << 30;

    public static ReadOnlyMemory<byte> Seal(ReadOnlySpan<byte> content)
    {
        var stored = GC.AllocateUninitializedArray<byte>(1 + Compressor.GetCompressBound(content.Length) + Blake3Size);
        stored[0] = Format;
        using var compressor = new Compressor(Level);
        var length = 1 + compressor.Wrap(content, stored.AsSpan(1));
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

        try
        {
            var frame = stored[1..^Blake3Size];
            var length = Decompressor.GetDecompressedSize(frame);
            var content = new byte[length <= MaxContentBytes ? length : 0];
            using var decompressor = new Decompressor();
            return decompressor.Unwrap(frame, content) == content.Length ? content
                : throw Faults.Damaged(where, "its length is wrong");
        }
        catch (ZstdException)
        {
            throw Faults.Damaged(where, "it cannot be decompressed");
        }
    }

    public static bool IsIntact(ReadOnlySpan<byte> stored) =>
        stored.Length > Blake3Size && HashOf(stored[..^Blake3Size]) == ChecksumOf(stored);

    public static string ChecksumOf(ReadOnlySpan<byte> stored) => Convert.ToHexStringLower(stored[^Blake3Size..]);

    public static string HashOf(ReadOnlySpan<byte> bytes) => Convert.ToHexStringLower(Primitives.Blake3.Hash(bytes));
}
