using System.Buffers.Binary;
using Trefoil.Primitives;

namespace Trefoil.Storage.Files;

/// <summary>How a segment is made to end at a given record.</summary>
/// <remarks>Between two groups the file is truncated. A group cannot be shortened in place, because a crash could then
/// tear the records that stay, so a synced copy takes the segment's place.</remarks>
/// <param name="Length">The bytes that the segment then has.</param>
/// <param name="NextNumber">The number of the group that follows them.</param>
/// <param name="Previous">The header checksum of the last group.</param>
/// <param name="IsCopied">The copy <see cref="Name"/> has been made.</param>
internal sealed record WalCut(long Length, ulong NextNumber, uint Previous, bool IsCopied)
{
    /// <summary>The copy's name in the log's directory. After a crash it may be left over, and means nothing.</summary>
    public const string Name = "cut.tmp";

    private const int CopyBytes = 1 << 20;

    /// <summary>Prepares the cut after <paramref name="lsn"/>. The segment must contain the next record.</summary>
    /// <exception cref="IOException">The segment is damaged, or the copy cannot be written.</exception>
    public static WalCut Prepare(IDiskFile segment, Func<IDiskFile> openCopy, uint salt, ulong lsn)
    {
        var reader = new WalReader(segment);
        var (offset, group) = FindGroup(reader, salt, lsn + 1);
        if (group.First > lsn)
        {
            return new WalCut(offset, group.Number, group.Previous, IsCopied: false);
        }

        using var copy = openCopy();
        copy.Truncate(0);
        for (long at = 0; at < offset; at += CopyBytes)
        {
            copy.Write(at, reader.Peek(at, (int)Math.Min(CopyBytes, offset - at)));
        }

        var body = reader.Peek(offset + GroupHeader.Size, group.BodyLength);
        if (Crc32C.Of(body, salt) != group.BodyCrc)
        {
            throw new IOException($"the WAL is damaged at record {group.First}");
        }

        var count = (int)(lsn - group.First) + 1;
        body = body[..LengthOf(body, count)];
        Span<byte> header = stackalloc byte[GroupHeader.Size];
        var crc = (group with { Count = count, BodyLength = body.Length, BodyCrc = Crc32C.Of(body, salt) }).Write(header, salt);
        copy.Write(offset, header);
        copy.Write(offset + GroupHeader.Size, body);
        copy.Sync();
        return new WalCut(offset + GroupHeader.Size + body.Length, group.Number + 1, crc, IsCopied: true);
    }

    private static int LengthOf(ReadOnlySpan<byte> body, int records)
    {
        var length = 0;
        for (; records > 0; records--)
        {
            length += sizeof(uint) + BinaryPrimitives.ReadInt32LittleEndian(body[length..]);
        }

        return length;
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
