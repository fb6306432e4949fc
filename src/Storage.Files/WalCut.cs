using System.Buffers.Binary;
using Trefoil.Primitives;

namespace Trefoil.Storage;

/// <summary>A synced copy of a segment that ends at a given record, ready to take the segment's place.</summary>
/// <remarks>A group cannot be shortened in place, because a crash could then tear the records that stay.</remarks>
/// <param name="Length">The copy's bytes.</param>
/// <param name="NextNumber">The number of the group that follows it.</param>
/// <param name="Previous">The header checksum of its last group.</param>
internal sealed record WalCut(long Length, ulong NextNumber, uint Previous)
{
    /// <summary>The copy's name in the log's directory. After a crash it may be left over, and means nothing.</summary>
    public const string Name = "cut.tmp";

    private const int CopyBytes = 1 << 20;

    /// <summary>Copies the segment up to record <paramref name="lsn"/>. It must contain the record after that.</summary>
    /// <exception cref="IOException">The segment is damaged, or the copy cannot be written.</exception>
    public static WalCut Make(IDiskFile segment, IDiskFile copy, uint salt, ulong lsn)
    {
        var reader = new WalReader(segment);
        var (offset, group) = FindGroup(reader, salt, lsn + 1);
        copy.Truncate(0);
        for (long at = 0; at < offset; at += CopyBytes)
        {
            copy.Write(at, reader.Peek(at, (int)Math.Min(CopyBytes, offset - at)));
        }

        var cut = group.First > lsn
            ? new WalCut(offset, group.Number, group.Previous)
            : Shorten(reader.Peek(offset + GroupHeader.Size, group.BodyLength), group);
        copy.Sync();
        return cut;

        WalCut Shorten(ReadOnlySpan<byte> body, GroupHeader whole)
        {
            if (Crc32C.Of(body, salt) != whole.BodyCrc)
            {
                throw new IOException($"the WAL is damaged at record {whole.First}");
            }

            var (count, length) = ((int)(lsn - whole.First) + 1, 0);
            for (var kept = 0; kept < count; kept++)
            {
                length += sizeof(uint) + BinaryPrimitives.ReadInt32LittleEndian(body[length..]);
            }

            Span<byte> header = stackalloc byte[GroupHeader.Size];
            var shorter = whole with { Count = count, BodyLength = length, BodyCrc = Crc32C.Of(body[..length], salt) };
            var crc = shorter.Write(header, salt);
            copy.Write(offset, header);
            copy.Write(offset + GroupHeader.Size, body[..length]);
            return new WalCut(offset + GroupHeader.Size + length, whole.Number + 1, crc);
        }
    }

    private static (long Offset, GroupHeader Group) FindGroup(WalReader reader, uint salt, ulong lsn)
    {
        long offset = SegmentHeader.Size;
        while (GroupHeader.TryRead(reader.Peek(offset, GroupHeader.Size), salt, out var group, out _))
        {
            if (group.First <= lsn && lsn < group.First + (ulong)group.Count)
            {
                return (offset, group);
            }

            offset += GroupHeader.Size + group.BodyLength;
        }

        throw new IOException($"the WAL is damaged before record {lsn}");
    }
}
