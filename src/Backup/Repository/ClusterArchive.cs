using System.Runtime.CompilerServices;
using Trefoil.Backup.Stores;

namespace Trefoil.Backup.Repository;

/// <summary>The segments of one cluster. Each cluster has its own, so that histories are never mixed.</summary>
internal sealed class ClusterArchive(BackupRepository repository, string cluster)
{
    /// <summary>
    /// A restore reads so many segments from before its backup. They may hold writes that were in a log, but not yet
    /// acknowledged, when the backup began.
    /// </summary>
    public const int LeadSegments = 30;

    /// <summary>How many damaged segments in a row are passed in the search for a header.</summary>
    private const int MaxSkipped = 100;

    /// <summary>The clusters that have an archive.</summary>
    public static async Task<List<string>> ClustersAsync(BackupRepository repository, CancellationToken cancellation) =>
    [
        .. (await repository.ListAsync(Layout.Index, cancellation))
            .Select(stored => Layout.MarkerOf(stored.Name)?.Cluster).OfType<string>().Distinct(),
    ];

    public static long FirstNeeded(long newest) => Math.Max(1, newest - LeadSegments);

    /// <summary>A segment that existed when a backup began; 0 if none is known to have.</summary>
    public static long SeenBy(BackupSummary? backup) => backup?.FirstSegment > 1 ? backup.FirstSegment + LeadSegments : 0;

    /// <summary>The newest segment's number, or 0. It takes two short listings, unless the markers are lost.</summary>
    public async Task<long> NewestAsync(CancellationToken cancellation) => NumberOf(await FindNewestAsync(cancellation));

    /// <summary>The newest intact header at or before a segment, and its checksum. Damage on the way is noted.</summary>
    public Task<(SegmentHeader? Header, string? Checksum)> HeaderAsync(
        long sequence, List<string> problems, CancellationToken cancellation) =>
        HeaderAsync(sequence, Faults.IsDamage, problems, cancellation);

    /// <summary>The newest header, and the gaps and terms that end after a time. It reads one segment for each.</summary>
    public async Task<ArchiveHistory> HistoryAsync(long sinceMs, CancellationToken cancellation)
    {
        List<string> problems = [];
        List<(string, TrackGap)> gaps = [];
        var newest = await FindNewestAsync(cancellation);
        var head = await ReadAsync(NumberOf(newest));
        foreach (var track in head?.Tracks ?? [])
        {
            for (var (gap, before) = (track.Gap, long.MaxValue); gap is not null && gap.Sequence < before;)
            {
                gaps.Add((track.Model, gap));
                before = gap.Sequence;
                gap = gap.ToMs <= sinceMs || gap.FromMs == 0 ? null
                    : (await ReadAsync(before - 1))?.TrackOf(track.Model)?.Gap;
            }
        }

        List<Term> terms = [];
        for (var term = head?.Term; term is not null && term.Sequence < (terms.LastOrDefault()?.Sequence ?? long.MaxValue);)
        {
            terms.Add(term);
            term = term.FromMs <= sinceMs ? null : (await ReadAsync(term.Sequence - 1))?.Term;
        }

        return new(NumberOf(newest), head, gaps, [.. problems.Distinct()]) { Terms = terms, StoredAt = newest.Modified };

        // An old segment that cannot be read stops only the restores that need it.
        async Task<SegmentHeader?> ReadAsync(long sequence) =>
            (await HeaderAsync(sequence, failure => !Faults.IsOutage(failure), problems, cancellation)).Header;
    }

    /// <summary>Reads and checks segments in order, and that each continues the one before. It leaves out the damaged.</summary>
    public async IAsyncEnumerable<(Segment Segment, int Bytes)> ScanAsync(
        IEnumerable<long> sequences, Action<string, BackupFailure> damaged,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        (long Sequence, string? Checksum) last = default;
        var reads = ReadAhead.Over(
            sequences, BackupRepository.Parallelism,
            (sequence, stop) => repository.ReadAsync(Layout.Segment(cluster, sequence), stop), cancellation);
        await foreach (var (sequence, read) in reads)
        {
            var name = Layout.Segment(cluster, sequence);
            Segment segment;
            byte[] stored;
            try
            {
                stored = await read;
                segment = repository.OpenSegment(cluster, sequence, stored);
            }
            catch (BackupFailure failure) when (!Faults.IsOutage(failure))
            {
                damaged(name, failure);
                continue;
            }

            if (last.Sequence == sequence - 1 && last.Checksum is not null && segment.Header.Previous is { } previous
                && previous != last.Checksum)
            {
                damaged(name, Faults.Damaged(repository.Where(name), "it does not continue the segment before it"));
            }

            last = (sequence, Envelope.ChecksumOf(stored));
            yield return (segment, stored.Length);
        }
    }

    /// <summary>One model's records in a segment.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> ChangesIn(Segment segment, string model) =>
        Records.Split(segment.ChangesOf(model), repository.Where(Layout.Segment(cluster, segment.Header.Sequence)));

    private static long NumberOf(StoredObject segment) => Layout.SegmentOf(segment.Name ?? "")?.Number ?? 0;

    private async Task<(SegmentHeader? Header, string? Checksum)> HeaderAsync(
        long sequence, Func<BackupFailure, bool> isPassed, List<string> problems, CancellationToken cancellation)
    {
        for (var at = sequence; at > Math.Max(0, sequence - MaxSkipped); at--)
        {
            try
            {
                var stored = await repository.ReadAsync(Layout.Segment(cluster, at), cancellation);
                return (repository.OpenSegment(cluster, at, stored).Header, Envelope.ChecksumOf(stored));
            }
            catch (BackupFailure failure) when (isPassed(failure))
            {
                problems.Add(failure.Message);
            }
        }

        return default;
    }

    private async Task<StoredObject> FindNewestAsync(CancellationToken cancellation)
    {
        var markers = await repository.ListAsync($"{Layout.Index}{cluster}/", cancellation);
        var block = markers.Max(stored => Layout.MarkerOf(stored.Name)?.Number);
        var newest = block is null ? default : await NewestInAsync(Layout.Block(cluster, block.Value), cancellation);
        return NumberOf(newest) == 0 || (NumberOf(newest) + 1) % Layout.BlockSegments == 0
            ? await NewestInAsync($"{Layout.Archive}{cluster}/", cancellation)
            : newest;
    }

    private async Task<StoredObject> NewestInAsync(string folder, CancellationToken cancellation) =>
        (await repository.ListAsync(folder, cancellation)).Prepend(default).MaxBy(NumberOf);
}
