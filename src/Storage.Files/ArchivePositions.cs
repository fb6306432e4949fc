using Trefoil.Primitives;

namespace Trefoil.Storage.Files;

/// <summary>An archive has stored a log up to an LSN. Its archiver last said so at a Unix time.</summary>
internal readonly record struct ArchivePosition(ulong Archive, ulong Lsn, long ReportedMs);

/// <summary>How far each archive has stored one log. Immutable.</summary>
/// <remarks>Stored as the byte 1, <paramref name="SinceMs"/>, and the fields of each position, all as u64.</remarks>
/// <param name="SinceMs">The Unix time since which the log has been held without interruption.</param>
/// <param name="All">One for each archive.</param>
internal sealed record ArchivePositions(long SinceMs, IReadOnlyList<ArchivePosition> All)
{
    /// <summary>A further archive replaces the one that has been silent for longest.</summary>
    public const int MaxArchives = 16;

    private const byte Format = 1;

    public static ArchivePositions None { get; } = new(0, []);

    /// <summary>Every archive has the records up to this LSN.</summary>
    public ulong StoredLsn => All.Count == 0 ? ulong.MaxValue : All.Min(position => position.Lsn);

    /// <summary>Null if the bytes are of another format.</summary>
    public static ArchivePositions? TryRead(ReadOnlySpan<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var (format, sinceMs, all) = (reader.Byte(), (long)reader.UInt64(), new List<ArchivePosition>());
        while (reader is { Remaining: > 0, Failed: false })
        {
            all.Add(new(reader.UInt64(), reader.UInt64(), (long)reader.UInt64()));
        }

        return format == Format && reader.Ended ? new(sinceMs, all) : null;
    }

    public byte[] Encode()
    {
        var writer = new ByteWriter();
        writer.Byte(Format);
        writer.UInt64((ulong)SinceMs);
        foreach (var (archive, lsn, reportedMs) in All)
        {
            writer.UInt64(archive);
            writer.UInt64(lsn);
            writer.UInt64((ulong)reportedMs);
        }

        return writer.ToArray();
    }

    public ArchivePositions With(ArchivePosition position) => new(
        All.Count == 0 ? position.ReportedMs : SinceMs,
        [position, .. All.Where(other => other.Archive != position.Archive).Take(MaxArchives - 1)]);

    public ArchivePositions Select(Func<ArchivePosition, ArchivePosition> change) =>
        this with { All = [.. All.Select(change)] };

    public ArchivePositions ReportedSince(long ms) =>
        this with { All = [.. All.Where(position => position.ReportedMs >= ms)] };

    /// <summary>Whether these name the same archives as the others, and keep all that those need.</summary>
    public bool Covers(ArchivePositions others) => All.Count == others.All.Count
        && others.All.All(other => All.Any(own => own.Archive == other.Archive && own.Lsn <= other.Lsn));
}
