using System.Buffers.Binary;
using Trefoil.Primitives;

namespace Trefoil.Storage;

/// <summary>Reads the files of a log that is never truncated, on any thread, while its owner writes and trims it.</summary>
internal static class WalFiles
{
    /// <summary>Visits about so many bytes of records from <paramref name="next"/> up to <paramref name="last"/>.</summary>
    /// <returns>The LSN to go on at; <paramref name="next"/> itself if that record is trimmed or unreadable.</returns>
    public static ulong Read(
        IDisk disk, string directory, ulong next, ulong last, int bytes, Action<ulong, ReadOnlySpan<byte>> visitor)
    {
        foreach (var name in disk.List(directory).Where(name => WalSegment.TryParse(name, out _)).Reverse())
        {
            try
            {
                using var file = disk.Open($"{directory}/{name}", create: false);
                var reader = new WalReader(file);
                if (SegmentHeader.TryRead(reader.Peek(0, SegmentHeader.Size), out var header) && header.NextLsn <= next)
                {
                    return Read(reader, header.Salt, next, last, bytes, visitor);
                }
            }
            catch (FileNotFoundException)
            {
                break;
            }
        }

        return next;
    }

    private static ulong Read(
        WalReader reader, uint salt, ulong next, ulong last, int bytes, Action<ulong, ReadOnlySpan<byte>> visitor)
    {
        for (long offset = SegmentHeader.Size; next <= last && bytes > 0
            && GroupHeader.TryRead(reader.Peek(offset, GroupHeader.Size), salt, out var group, out _)
            && group.First <= next;)
        {
            var body = offset + GroupHeader.Size;
            offset = body + group.BodyLength;
            if (group.First + (ulong)group.Count <= next)
            {
                continue;
            }

            var records = reader.Peek(body, group.BodyLength);
            if (records.Length != group.BodyLength || Crc32C.Of(records, salt) != group.BodyCrc)
            {
                break;
            }

            for (var lsn = group.First; !records.IsEmpty && lsn <= last && bytes > 0; lsn++)
            {
                var length = BinaryPrimitives.ReadInt32LittleEndian(records);
                if (lsn == next)
                {
                    visitor(next++, records.Slice(sizeof(uint), length));
                    bytes -= length;
                }

                records = records[(sizeof(uint) + length)..];
            }
        }

        return next;
    }
}
