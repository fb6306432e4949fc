using System.Buffers.Binary;
using Trefoil.Primitives;

namespace Trefoil.Storage.Files;

/// <summary>Reading back what was written, for an owner that keeps little of it in memory.</summary>
internal sealed partial class Wal
{
    private byte[] _window = []; // kept between reads, because it may be a large object

    /// <summary>Gives written records from an LSN on to a visitor, in order, until they are about so many bytes; at least one, if there is one. Returns the LSN to go on at.</summary>
    /// <remarks>Only for a log that is never truncated. It reads the segment up to the place: keep segments short where this is called often.</remarks>
    /// <exception cref="DiskFailure">What was written cannot be read, or is damaged.</exception>
    public ulong Read(ulong from, int bytes, Action<ulong, ReadOnlySpan<byte>> visitor)
    {
        ThrowIfFailed();
        var next = Math.Max(from, FirstLsn);
        foreach (var segment in _segments)
        {
            if (segment.LiveLast >= next && bytes > 0)
            {
                using var file = _disk.Open(PathOf(segment.Name), create: false);
                next = Read(segment, new WalReader(file), SegmentHeader.Size, next, ulong.MaxValue, ref bytes, visitor);
            }
        }

        return next;
    }

    /// <summary>Reads from one segment of a log that may have been truncated, up to <paramref name="last"/>.</summary>
    internal void ReadValid(ulong from, ulong last, int bytes, Action<ulong, ReadOnlySpan<byte>> visitor)
    {
        ThrowIfFailed();
        if (from < FirstLsn || _segments.Find(each => each.LiveLast >= from) is not { } segment)
        {
            return;
        }

        using var file = _disk.Open(PathOf(segment.Name), create: false);
        var reader = new WalReader(file, _window, WalIndex.Spacing);
        foreach (var (header, _) in Groups(segment, reader, segment.Index.End))
        {
            segment.Index.Add(header);
        }

        var (start, valid) = segment.Index.Find(from);
        Read(segment, reader, start, from, Math.Min(Math.Min(last, valid), segment.LiveLast), ref bytes, visitor);
        _window = reader.Window;
    }

    private IEnumerable<(GroupHeader Header, long Offset)> Groups(WalSegment segment, WalReader reader, long offset)
    {
        for (var end = segment == _segments[^1] ? _end : reader.Length; offset < end;)
        {
            if (!GroupHeader.TryRead(reader.Peek(offset, GroupHeader.Size), _salt, out var header, out _))
            {
                throw Damaged(segment, offset);
            }

            yield return (header, offset);
            offset += GroupHeader.Size + header.BodyLength;
        }
    }

    private ulong Read(
        WalSegment segment, WalReader reader, long start, ulong next, ulong last, ref int bytes,
        Action<ulong, ReadOnlySpan<byte>> visitor)
    {
        foreach (var (header, offset) in Groups(segment, reader, start))
        {
            if (header.First + (ulong)header.Count <= next)
            {
                continue;
            }

            var body = offset + GroupHeader.Size;
            var records = reader.Peek(body, header.BodyLength);
            if (records.Length != header.BodyLength || Crc32C.Of(records, _salt) != header.BodyCrc)
            {
                throw Damaged(segment, body);
            }

            for (var lsn = header.First; !records.IsEmpty && bytes > 0 && lsn <= last; lsn++)
            {
                var length = BinaryPrimitives.ReadInt32LittleEndian(records);
                if (lsn >= next)
                {
                    visitor(lsn, records.Slice(sizeof(uint), length));
                    (next, bytes) = (lsn + 1, bytes - length);
                }

                records = records[(sizeof(uint) + length)..];
            }

            if (bytes <= 0 || next > last)
            {
                break;
            }
        }

        return next;
    }

    private DiskFailure Damaged(WalSegment segment, long offset) =>
        Fail(new DiskFailure($"The log file '{PathOf(segment.Name)}' is damaged at offset {offset}, where it was whole when it was written: suspect the disk."));
}
