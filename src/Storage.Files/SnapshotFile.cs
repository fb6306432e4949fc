using Trefoil.Primitives;

namespace Trefoil.Storage.Files;

/// <summary>The layout of a Raft snapshot inside its <see cref="AtomicFile"/>.</summary>
internal static class SnapshotFile
{
    private const int MaxPrefixBytes = 8 << 10;

    public static void Write(IDisk disk, string path, StoredSnapshot snapshot)
    {
        var writer = new ByteWriter(snapshot.Data.Length + snapshot.Configuration.Length + 64);
        WriteHead(writer, snapshot);
        writer.Bytes(snapshot.Data.Span);
        AtomicFile.Write(disk, path, writer.Written);
    }

    /// <summary>The snapshot, null if there is none, or the text of a refusal.</summary>
    public static (StoredSnapshot? Snapshot, string? Refusal) Read(IDisk disk, string path)
    {
        switch (AtomicFile.Read(disk, path))
        {
            case AtomicFileResult.Corrupt corrupt:
                return (null, corrupt.Refusal);
            case AtomicFileResult.Found found:
                var reader = new ByteReader(found.Content.Span);
                var snapshot = ReadHead(ref reader) with { Data = reader.Bytes(int.MaxValue).ToArray() };
                return reader.Ended ? (snapshot, null) : (null, OtherLayout(path));
            default:
                return (null, null);
        }
    }

    /// <summary>All that precedes the data in a file. Its size does not depend on the data.</summary>
    public static byte[] Prefix(StoredSnapshot head, long dataLength, uint dataChecksum)
    {
        const int lastShift = 49;
        var writer = new ByteWriter();
        WriteHead(writer, head);

        // A varint that is padded to eight bytes, which every release reads.
        for (var shift = 0; shift <= lastShift; shift += 7)
        {
            writer.Byte((byte)(((dataLength >> shift) & 0x7F) | (shift < lastShift ? 0x80L : 0)));
        }

        var checksum = Crc32C.Concatenate(Crc32C.Of(writer.Written), dataChecksum, dataLength);
        return [.. AtomicFile.Header(writer.Length + dataLength, checksum), .. writer.Written];
    }

    /// <summary>As <see cref="Read"/>, but the data is only checked, and stays in the file.</summary>
    public static (StoredSnapshot? Snapshot, string? Refusal) Open(SnapshotFolder.Handle file)
    {
        var fileLength = file.Content.Length;
        Span<byte> prefix = new byte[Math.Min(fileLength, MaxPrefixBytes)];
        file.Content.Read(0, prefix);
        var reader = new ByteReader(prefix);
        var header = reader.Raw(AtomicFile.HeaderSize);
        var head = ReadHead(ref reader);
        var length = (long)reader.Varint();
        var start = prefix.Length - reader.Remaining;

        List<uint> sums = [0];
        Span<byte> block = new byte[Math.Min(fileLength, SnapshotData.BlockBytes)];
        for (long offset = start; offset < fileLength; offset += block.Length)
        {
            sums.Add(Crc32C.Of(block[..file.Content.Read(offset, block)], sums[^1]));
        }

        var checksum = Crc32C.Concatenate(Crc32C.Of(prefix[header.Length..start]), sums[^1], fileLength - start);
        if (AtomicFile.Check(file.Path, header, fileLength, checksum) is { } refusal)
        {
            return (null, refusal);
        }

        return reader.Failed || length != fileLength - start
            ? (null, OtherLayout(file.Path))
            : (head with { File = new(file, start, length, sums) }, null);
    }

    private static void WriteHead(ByteWriter writer, StoredSnapshot snapshot)
    {
        writer.UInt64(snapshot.Index);
        writer.UInt64(snapshot.Term);
        writer.Bytes(snapshot.Configuration.Span);
    }

    private static StoredSnapshot ReadHead(ref ByteReader reader) =>
        new(reader.UInt64(), reader.UInt64(), reader.Bytes(int.MaxValue).ToArray(), default);

    private static string OtherLayout(string path) =>
        UnknownFormat.Refusal($"The snapshot '{path}' has the layout of another version");
}
