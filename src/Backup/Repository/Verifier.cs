namespace Trefoil.Backup.Repository;

/// <summary>Reads objects and checks them, and collects every problem.</summary>
internal sealed class Verifier(BackupRepository repository, Action<VerifyProgress>? progress)
{
    private readonly HashSet<string> _damaged = [];
    private readonly HashSet<string> _intact = [];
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
        Dictionary<string, (string Newest, int Count)> users = [];
        var inventory = await Inventory.ReadAsync(
            repository, backupId,
            manifest => manifest.Chunks().ToList().ForEach(
                hash => users[hash] = (manifest.Id, users.GetValueOrDefault(hash).Count + 1)),
            cancellation);
        var (backups, losses) = (inventory.Backups, new RestorePoints(inventory).Losses.ToList());
        verifier.Problems.AddRange(losses.Select(backup => backup.Failure.Message));

        // A later backup may reuse a chunk that none needs now.
        var listing = await ObjectListing.ReadAsync(repository, backupId is null ? [Layout.Chunks] : [], cancellation);
        var chunks = listing.All.Select(stored => Layout.HashOf(stored.Name)).OfType<string>().ToHashSet();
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

        await verifier.NoteFindingsAsync(listing.Damaged, cancellation);
        var (count, problems) = (backups.Count + losses.Count, verifier.Problems.Distinct());
        return new(count, verifier.Chunks, verifier.Segments, verifier._bytes, [.. problems]);
    }

    /// <summary>Checks chunks. <paramref name="consequence"/> gives the text that follows a chunk's problem.</summary>
    public async Task CheckChunksAsync(
        IEnumerable<string> hashes, Func<string, string> consequence, CancellationToken cancellation)
    {
        var reads = ReadAhead.Over(hashes, BackupRepository.Parallelism, repository.CheckChunkAsync, cancellation);
        await foreach (var (hash, read) in reads)
        {
            try
            {
                _bytes += await read;
                _intact.Add(Layout.Chunk(hash));
            }
            catch (BackupFailure failure) when (!Faults.IsOutage(failure))
            {
                Note(Layout.Chunk(hash), failure, consequence(hash));
            }

            progress?.Invoke(new(++Chunks + Segments, Expected, _bytes));
        }
    }

    /// <summary>Checks segments, and yields those that are intact.</summary>
    public IAsyncEnumerable<Segment> CheckSegmentsAsync(
        string cluster, IEnumerable<long> sequences, CancellationToken cancellation) =>
        new ClusterArchive(repository, cluster)
            .ScanAsync(sequences, (name, failure) => Note(name, failure, ""), cancellation)
            .Select(found =>
            {
                _bytes += found.Bytes;
                _intact.Add(Layout.Segment(cluster, found.Segment.Header.Sequence));
                progress?.Invoke(new(Chunks + ++Segments, Expected, _bytes));
                return found.Segment;
            });

    private static string Consequence((string Newest, int Count) users) => users.Count switch
    {
        0 => " No backup needs it; a prune removes it.",
        _ => $" Backup {users.Newest} {(users.Count == 1 ? "needs" : $"and {users.Count - 1} earlier need")} it. "
            + "Replace it from a copy, or take a new backup.",
    };

    private void Note(string name, BackupFailure failure, string consequence)
    {
        Problems.Add(failure.Message + consequence);
        if (Faults.IsDamage(failure))
        {
            _damaged.Add(name);
        }
    }

    /// <summary>Tells later backups and checks, which do not read these objects.</summary>
    private async Task NoteFindingsAsync(IReadOnlySet<string> noted, CancellationToken cancellation)
    {
        try
        {
            foreach (var name in _damaged.Except(noted))
            {
                await repository.CreateAsync(Layout.Findings + name, default, cancellation);
            }

            foreach (var name in noted.Intersect(_intact).Except(_damaged))
            {
                await repository.DeleteAsync(Layout.Findings + name, cancellation);
            }
        }
        catch (BackupFailure failure)
        {
            repository.Say(
                $"The findings are not noted, so delete a damaged chunk before the next backup. {failure.Message}");
        }
    }

    /// <summary>Names the segments that are missing, from the first that a backup needs.</summary>
    private void FindHoles(string cluster, long[] sequences, BackupSummary[] backups)
    {
        var next = backups.Length > 0 ? backups.Min(backup => backup.FirstSegment) : sequences[0];
        foreach (var sequence in sequences.Where(sequence => sequence >= next).ToArray())
        {
            Hole(next, sequence - 1);
            next = sequence + 1;
        }

        Hole(next, backups.Select(ClusterArchive.SeenBy).DefaultIfEmpty().Max());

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
