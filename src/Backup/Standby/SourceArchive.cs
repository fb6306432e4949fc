using Trefoil.Backup.Repository;
using Trefoil.Sharding;

namespace Trefoil.Backup.Standby;

/// <summary>A segment that was read and checked, with the checksum that the next one names.</summary>
internal sealed record CheckedSegment(Segment Segment, string Checksum)
{
    public long Sequence => Segment.Header.Sequence;
}

/// <summary>Reads the segments that a standby needs next. It stops before a gap, and before a damaged or missing
/// one.</summary>
internal sealed class SourceArchive(BackupRepository repository, string source)
{
    private const int MaxBytes = 16 << 20;
    private const int MaxSegments = 256;

    /// <summary>How often a listing tells a segment that is missing from one that is not written yet.</summary>
    private static readonly TimeSpan ListInterval = TimeSpan.FromSeconds(5);

    private long? _listedAt;

    /// <summary>Empty if there is no further segment yet. A fault comes only once those before it are applied.</summary>
    public async Task<List<CheckedSegment>> NextAsync(ClusterRole role, CancellationToken cancellation)
    {
        if ((await TryReadAsync(role.Segment + 1, cancellation) ?? await FindAsync(role, cancellation)) is not { } first)
        {
            return [];
        }

        List<CheckedSegment> segments = [Require(first, role.Checksum, role)];
        try
        {
            // A standby that is current finds nothing more, with one request. One that is behind reads ahead.
            var width = 1;
            while (HasRoom(segments) && await TryAddAsync(segments, width, role, cancellation))
            {
                width = Math.Min(2 * width, BackupRepository.Parallelism);
            }
        }
        catch (BackupFailure failure) when (!Faults.IsOutage(failure))
        {
            // The next call begins with that segment.
        }

        return segments;
    }

    public async Task<CheckedSegment> ReadAsync(long sequence, CancellationToken cancellation) =>
        await TryReadAsync(sequence, cancellation) ?? throw Faults.Missing(Where(sequence));

    private static bool HasRoom(List<CheckedSegment> segments) =>
        segments.Count < MaxSegments && segments.Sum(each => each.Segment.Changes.Sum(run => (long)run.Length)) < MaxBytes;

    private string Where(long sequence) => repository.Where(Layout.Segment(source, sequence));

    private async Task<bool> TryAddAsync(
        List<CheckedSegment> segments, int count, ClusterRole role, CancellationToken cancellation)
    {
        var sequences = Enumerable.Range(1, count).Select(ahead => segments[^1].Sequence + ahead).ToList();
        await foreach (var (_, read) in ReadAhead.Over(sequences, count, TryReadAsync, cancellation))
        {
            if (await read is not { } segment)
            {
                return false;
            }

            segments.Add(Require(segment, segments[^1].Checksum, role));
        }

        return true;
    }

    private async Task<CheckedSegment?> TryReadAsync(long sequence, CancellationToken cancellation) =>
        await repository.TryReadAsync(Layout.Segment(source, sequence), cancellation) is { } stored
            ? new(repository.OpenSegment(source, sequence, stored), Envelope.ChecksumOf(stored))
            : null;

    private async Task<CheckedSegment?> FindAsync(ClusterRole role, CancellationToken cancellation)
    {
        if (_listedAt is { } at && repository.Time.GetElapsedTime(at) < ListInterval)
        {
            return null;
        }

        var newest = await new ClusterArchive(repository, source).NewestAsync(cancellation);
        if (newest < role.Segment)
        {
            throw Faults.Misconfigured(
                $"{repository.Location} does not have the archive of the source {source} up to its segment "
                + $"{role.Segment}, which the standby has applied. Check the path.");
        }

        var found = newest > role.Segment ? await ReadAsync(role.Segment + 1, cancellation) : null;
        _listedAt = repository.Time.GetTimestamp();
        return found;
    }

    private CheckedSegment Require(CheckedSegment next, string previous, ClusterRole role)
    {
        var header = next.Segment.Header;
        if (previous.Length > 0 && header.Previous is { } named && named != previous)
        {
            throw Faults.Damaged(Where(next.Sequence), "it does not continue the segment before it");
        }

        var broken = header.Tracks.FirstOrDefault(
            track => track is { IsOn: true, Gap: { } gap } && gap.Sequence == next.Sequence && gap.ToMs > role.CoveredMs);
        return broken is null ? next : throw Faults.Gap(
            $"A standby cannot cross a gap, and {broken.Gap!.Describe(broken.Model)}. It can still be promoted. "
            + "To follow again, start with an empty cluster.");
    }
}
