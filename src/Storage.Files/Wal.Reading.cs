using System.Buffers.Binary;
using Trefoil.Primitives;

namespace Trefoil.Storage;

/// <summary>Reading back what was written, for an owner that keeps little of it in memory.</summary>
public sealed partial class Wal
{
    /// <summary>Gives written records from an LSN on to a visitor, in order, until they are about so many bytes; at least one, if there is one. Returns the LSN to go on at.</summary>
    /// <remarks>Only for a log that is never truncated. It reads the segment up to the place: keep segments short where this is called often.</remarks>
    /// <exception cref="DiskFailure">What was written cannot be read, or is damaged.</exception>
    public ulong Read(ulong from, int bytes, Action<ulong, ReadOnlySpan<byte>> visitor)
    {
        ArgumentNullException.ThrowIfNull(visitor);
        ThrowIfFailed();
        var next = Math.Max(from, FirstLsn);
        foreach (var segment in _segments)
        {
            if (segment.LiveLast >= next && bytes > 0)
            {
                using var file = _disk.Open(PathOf(segment.Name), create: false);
                next = Read(segment, new WalReader(file), next, ref bytes, visitor);
            }
        }

        return next;
    }

    private ulong Read(WalSegment segment, WalReader reader, ulong next, ref int bytes, Action<ulong, ReadOnlySpan<byte>> visitor)
    {
        var end = segment == _segments[^1] ? _end : reader.Length;
        for (long offset = SegmentHeader.Size; offset < end && bytes > 0;)
        {
            if (!GroupHeader.TryRead(reader.Peek(offset, GroupHeader.Size), _salt, out var header, out _))
            {
                throw Damaged(segment, offset);
            }

            var body = offset + GroupHeader.Size;
            offset = body + header.BodyLength;
            if (header.First + (ulong)header.Count <= next)
            {
                continue;
            }

            var records = reader.Peek(body, header.BodyLength);
            if (records.Length != header.BodyLength || Crc32C.Of(records, _salt) != header.BodyCrc)
            {
                throw Damaged(segment, body);
            }

            for (var lsn = header.First; !records.IsEmpty && bytes > 0; lsn++)
            {
                var length = BinaryPrimitives.ReadInt32LittleEndian(records);
                if (lsn >= next)
                {
                    visitor(lsn, records.Slice(sizeof(uint), length));
                    (next, bytes) = (lsn + 1, bytes - length);
                }

                records = records[(sizeof(uint) + length)..];
            }
        }

        return next;
    }

    private DiskFailure Damaged(WalSegment segment, long offset) =>
        Fail(new DiskFailure($"The log file '{PathOf(segment.Name)}' is damaged at offset {offset}, where it was whole when it was written: suspect the disk."));
}
