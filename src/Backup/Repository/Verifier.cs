namespace Trefoil.Backup.Repository;

/// <summary>Reads objects and checks them, and collects every problem.</summary>
internal sealed class Verifier(BackupRepository repository, Action<VerifyProgress>? progress)
{
    private long _bytes;

    public List<string> Problems { get; } = [];

    public long Chunks { get; private set; }

    public long Segments { get; private set; }

    public long Expected { get; set; }

    /// <summary>Checks one backup and the archive after it, or with no id every object.</summary>
    public static async Task<VerifyResult> VerifyAsync(
        BackupRepository repository, string? backupId, Action<VerifyProgress>? progress, CancellationToken cancellation)
    {
        await repository.RequireBackupsAsync(backupId, cancellation);
        await using var lease = await Lease.TryTakeAsync(repository, "verify", cancellation);
        var verifier = new Verifier(repository, progress);
        var ids = await repository.RequireBackupsAsync(backupId, cancellation);
        Dictionary<string, (string Newest, int Count)> users = [];
        var backups = await repository.ReadBackupsAsync(
            ids, (_, failure) => verifier.Problems.Add(failure.Message),
            manifest => manifest.Chunks().ToList().ForEach(
                hash => users[hash] = (manifest.Id, users.GetValueOrDefault(hash).Count + 1)),
            cancellation);

        // A later backup may reuse a chunk that none needs now.
        var chunks = backupId is null ? await repository.ChunkHashesAsync(cancellation) : [];
        chunks.UnionWith(users.Keys);
        var archives = (await repository.ListAsync(Layout.Archive, cancellation))
            .Select(stored => Layout.SegmentOf(stored.Name)).OfType<(string Cluster, long Number)>()
            .Where(segment => backupId is null
                || backups.Any(backup => backup.ClusterId == segment.Cluster && backup.FirstSegment <= segment.Number))
            .ToLookup(segment => segment.Cluster, segment => segment.Number);
        verifier.Expected = chunks.Count + archives.Sum(archive => archive.Count());
        await verifier.CheckChunksAsync(
            chunks.Order(StringComparer.Ordinal), hash => Consequence(users.GetValueOrDefault(hash)), cancellation);
        foreach (var cluster in archives.Select(archive => archive.Key).Union(backups.Select(backup => backup.ClusterId)))
        {
            long[] sequences = [.. archives[cluster].Order()];
            verifier.FindHoles(cluster, sequences, [.. backups.Where(backup => backup.ClusterId == cluster)]);
            await verifier.CheckSegmentsAsync(cluster, sequences, cancellation).CountAsync(cancellation);
        }

        return new(ids.Count, verifier.Chunks, verifier.Segments, verifier._bytes, [.. verifier.Problems.Distinct()]);
    }

    /// <summary>Checks chunks. <paramref name="consequence"/> gives the text that follows a chunk's problem.</summary>
    public async Task CheckChunksAsync(
        IEnumerable<string> hashes, Func<string, string> consequence, CancellationToken cancellation)
    {
        await foreach (var (hash, read) in ReadAhead.Over(hashes, BackupRepository.Parallelism, CheckChunkAsync, cancellation))
        {
            try
            {
                _bytes += await read;
            }
            catch (BackupFailure failure) when (!Faults.IsOutage(failure))
            {
                Problems.Add(failure.Message + consequence(hash));
            }

            progress?.Invoke(new(++Chunks + Segments, Expected, _bytes));
        }
    }

    /// <summary>Checks segments, and yields those that are intact.</summary>
    public IAsyncEnumerable<Segment> CheckSegmentsAsync(
        string cluster, IEnumerable<long> sequences, CancellationToken cancellation) =>
        new ClusterArchive(repository, cluster)
            .ScanAsync(sequences, failure => Problems.Add(failure.Message), cancellation)
            .Select(found =>
            {
                _bytes += found.Bytes;
                progress?.Invoke(new(Chunks + ++Segments, Expected, _bytes));
                return found.Segment;
            });

    private static string Consequence((string Newest, int Count) users) => users.Count switch
    {
        0 => " No backup needs it; a prune removes it.",
        _ => $" Backup {users.Newest} {(users.Count == 1 ? "needs" : $"and {users.Count - 1} earlier need")} it. "
            + "Replace it from a copy, or delete it and take a new backup.",
    };

    private async Task<int> CheckChunkAsync(string hash, CancellationToken cancellation)
    {
        var stored = await repository.ReadAsync(Layout.Chunk(hash), cancellation);
        repository.OpenChunk(hash, stored);
        return stored.Length;
    }

    /// <summary>Names the segments that are missing, from the first that a backup needs.</summary>
    private void FindHoles(string cluster, long[] sequences, BackupSummary[] backups)
    {
        var next = backups.Length > 0 ? backups.Min(backup => backup.FirstSegment) : sequences[0];
        var known = backups.Select(backup => backup.FirstSegment).Where(first => first > 1).DefaultIfEmpty().Max();
        foreach (var sequence in sequences.Where(sequence => sequence >= next).ToArray())
        {
            Hole(next, sequence - 1);
            next = sequence + 1;
        }

        // A backup saw the archive reach this far.
        Hole(next, known == 0 ? 0 : known + ClusterArchive.LeadSegments);

        void Hole(long first, long last)
        {
            if (first <= last)
            {
                var where = repository.Where(Layout.Segment(cluster, first));
                Problems.Add(
                    first == last ? $"{where} is missing." : $"{where} and the {last - first} after it are missing.");
            }
        }
    }
}
