using System.Buffers.Binary;
using Trefoil.Primitives;

namespace Trefoil.Storage.Files;

/// <summary>What <see cref="AtomicFile.Read"/> found.</summary>
internal abstract record AtomicFileResult
{
    private AtomicFileResult()
    {
    }

    /// <summary>There is no such file.</summary>
    public sealed record Missing : AtomicFileResult;

    /// <summary>The content, as it was written.</summary>
    public sealed record Found(ReadOnlyMemory<byte> Content) : AtomicFileResult;

    /// <summary>The file is there and is not what was written; the text names it and what to do.</summary>
    public sealed record Corrupt(string Refusal) : AtomicFileResult;
}

/// <summary>A small file that is replaced as a whole: after a crash it holds the old content or the new, never a mixture.</summary>
/// <remarks>Write a temporary file, sync it, rename it, sync the directory (Pillai et al., "All File Systems Are Not Created Equal", 2014).</remarks>
internal static class AtomicFile
{
    internal const int HeaderSize = 16;
    private const uint Magic = 0x31464154; // "TAF1"

    /// <summary>Replaces the file at <paramref name="path"/>; durable on return. Its directory must exist.</summary>
    public static void Write(IDisk disk, string path, ReadOnlySpan<byte> content)
    {
        var temporary = path + ".tmp";
        var bytes = new byte[HeaderSize + content.Length];
        Header(content.Length, Crc32C.Of(content)).CopyTo(bytes, 0);
        content.CopyTo(bytes.AsSpan(HeaderSize));

        using (var file = disk.Open(temporary, create: true))
        {
            file.Truncate(0); // a crash may have left a longer one
            file.Write(0, bytes);
            file.Sync();
        }

        disk.Rename(temporary, path);
        disk.SyncDirectory(Path.GetDirectoryName(path) ?? "");
    }

    /// <summary>Reads the file back and checks it.</summary>
    /// <exception cref="InvalidOperationException">A newer release wrote it.</exception>
    public static AtomicFileResult Read(IDisk disk, string path)
    {
        if (!disk.Exists(path))
        {
            return new AtomicFileResult.Missing();
        }

        using var file = disk.Open(path, create: false);
        var bytes = new byte[Math.Min(file.Length, Array.MaxLength)];
        var count = file.Read(0, bytes);
        var start = Math.Min(count, HeaderSize);
        var content = bytes.AsMemory(start..count);
        return Check(path, bytes.AsSpan(0, start), count, Crc32C.Of(content.Span)) is { } refusal
            ? new AtomicFileResult.Corrupt(refusal)
            : new AtomicFileResult.Found(content);
    }

    /// <summary>What precedes content of this length and checksum.</summary>
    internal static byte[] Header(long length, uint checksum)
    {
        var header = new byte[HeaderSize];
        BinaryPrimitives.WriteUInt32LittleEndian(header, Magic);
        BinaryPrimitives.WriteInt64LittleEndian(header.AsSpan(8), length);
        BinaryPrimitives.WriteUInt32LittleEndian(
            header.AsSpan(4), Crc32C.Concatenate(Crc32C.Of(header.AsSpan(8)), checksum, length));
        return header;
    }

    /// <summary>A refusal, unless the header fits the file's length and the checksum of its content.</summary>
    internal static string? Check(string path, ReadOnlySpan<byte> header, long fileLength, uint checksum)
    {
        if (FormatTag.Newer(header, "TAF1"u8) is { } tag)
        {
            throw new UnknownFormat($"The file '{path}' has format {tag}");
        }

        return header.SequenceEqual(Header(fileLength - HeaderSize, checksum))
            ? null
            : $"The file '{path}' is corrupt ({fileLength} bytes; its length or checksum is wrong). "
                + "It is replaced atomically, so no crash explains this: suspect the disk.";
    }
}
