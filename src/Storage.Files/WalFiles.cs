using System.Buffers.Binary;
using Trefoil.Primitives;

namespace Trefoil.Storage.Files;

/// <summary>Reads the files of a log without truncating groups, on any one thread, while its owner writes and trims it.</summary>
/// <remarks>It remembers where it stopped, so reading on from there does not search the segment again. It also reads
/// the segments of a <see cref="WalHold"/>.</remarks>
internal sealed class WalFiles(IDisk disk, string directory)
{
    private (string Name, long Offset, ulong First) _group = ("", 0, 0);

    /// <summary>Visits about so many bytes of records from <paramref name="next"/> up to <paramref name="last"/>.</summary>
    /// <returns>The LSN to go on at; <paramref name="next"/> itself if that record is trimmed or unreadable.</returns>
    public ulong Read(ulong next, ulong last, int bytes, Action<ulong, ReadOnlySpan<byte>> visitor)
    {
        var live = disk.List(directory).Where(name => WalSegment.TryParse(name, out _)).Reverse();

        // The held ones are listed later, so a segment that is renamed meanwhile is found under one of its names.
        return ReadFirstOf(live, next, last, bytes, visitor)
            ?? ReadFirstOf(HeldWith(next), next, last, bytes, visitor)
            ?? next;
    }

    /// <summary>Visits the records from <paramref name="next"/> up to <paramref name="last"/>; false if one is
    /// missing.</summary>
    public bool TryReadAll(ulong next, ulong last, Action<ulong, ReadOnlySpan<byte>> visitor)
    {
        while (next <= last && Read(next, last, int.MaxValue, visitor) is var reached && reached > next)
        {
            next = reached;
        }

        return next > last;
    }

    private IEnumerable<string> HeldWith(ulong lsn) =>
        HeldSegment.In(disk, directory).Where(segment => segment.Has(lsn)).Select(segment => segment.Name);

    /// <summary>Null if none of the files begins at or before <paramref name="next"/>.</summary>
    private ulong? ReadFirstOf(
        IEnumerable<string> names, ulong next, ulong last, int bytes, Action<ulong, ReadOnlySpan<byte>> visitor)
    {
        foreach (var name in names)
        {
            try
            {
                using var file = disk.Open($"{directory}/{name}", create: false);
                Span<byte> first = new byte[SegmentHeader.Size];
                if (SegmentHeader.TryRead(first[..file.Read(0, first)], out var header) && header.NextLsn <= next)
                {
                    _group = _group.Name == name && _group.First <= next ? _group : (name, SegmentHeader.Size, 0);
                    return Read(new WalReader(file), header.Salt, next, last, bytes, visitor);
                }
            }
            catch (FileNotFoundException)
            {
                break;
            }
        }

        return null;
    }

    private ulong Read(
        WalReader reader, uint salt, ulong next, ulong last, int bytes, Action<ulong, ReadOnlySpan<byte>> visitor)
    {
        for (var offset = _group.Offset; next <= last && bytes > 0
            && GroupHeader.TryRead(reader.Peek(offset, GroupHeader.Size), salt, out var group, out _)
            && group.First <= next;)
        {
            _group = (_group.Name, offset, group.First);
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
