using Trefoil.Backup.Stores;

namespace Trefoil.Backup.Repository;

/// <summary>Removes old backups, and the chunks and segments that no remaining backup needs.</summary>
/// <remarks>Manifests go first, so an interrupted prune leaves only objects that the next one removes.</remarks>
internal static class Pruner
{
    /// <summary>An archive without a backup that was not written for so long belongs to a cluster that is gone.</summary>
    private static readonly TimeSpan Abandoned = TimeSpan.FromDays(1);

    public static async Task<PruneResult> PruneAsync(
        BackupRepository repository, PruneOptions options, CancellationToken cancellation)
    {
        if (options is { Keep: null, KeepWithin: null } or { Keep: < 1 } || options.KeepWithin <= TimeSpan.Zero)
        {
            throw new BackupFailure("Say what to keep: --keep with 1 or more, --keep-within with a duration, or both.");
        }

        // Taking the lease would make a repository at a mistyped path.
        if ((await repository.ListAsync(Layout.Chunks, cancellation)).Count == 0)
        {
            await repository.RequireBackupsAsync(null, cancellation);
        }

        await using var lease = options.IsDryRun ? null : await Lease.TakeAsync(repository, Lease.Prune, cancellation);
        var manifests = await repository.ListAsync(Layout.Backups, cancellation);
        var backups = await ReadAllAsync(
            repository, manifests.Select(stored => Layout.IdOf(stored.Name)).OfType<string>(), null, cancellation);
        var kept = await ChooseAsync(repository, backups, options, cancellation);
        var removed = backups.Except(kept).ToList();
        HashSet<string> needed = [];
        await ReadAllAsync(
            repository, kept.Select(backup => backup.Id), manifest => needed.UnionWith(manifest.Chunks()), cancellation);
        manifests.RemoveAll(stored => !removed.Any(backup => stored.Name == Layout.Manifest(backup.Id)));
        var chunks = await repository.ListAsync(Layout.Chunks, cancellation);
        chunks.RemoveAll(stored => Layout.HashOf(stored.Name) is not { } hash || needed.Contains(hash));
        var (segments, markers) = await OldSegmentsAsync(repository, kept, cancellation);
        if (lease is not null)
        {
            var leases = (await Lease.ListAsync(repository, cancellation)).Where(
                other => other.ExpiryMs <= repository.NowMs);
            await DeleteAsync(repository, lease, manifests.Select(stored => stored.Name), cancellation);
            await DeleteAsync(repository, lease, chunks.Concat(segments).Select(stored => stored.Name), cancellation);
            await DeleteAsync(repository, lease, [.. markers, .. leases.Select(other => other.Name)], cancellation);
        }

        var bytes = manifests.Concat(chunks).Concat(segments).Sum(stored => stored.Bytes);
        return new(kept, removed, chunks.Count, segments.Count, bytes);
    }

    private static Task<List<BackupSummary>> ReadAllAsync(
        BackupRepository repository, IEnumerable<string> ids, Action<Manifest>? each, CancellationToken cancellation) =>
        repository.ReadBackupsAsync(
            ids.Order(StringComparer.Ordinal),
            (_, failure) => throw new BackupFailure(
                $"{failure.Message} Nothing was removed, since what that backup needs is unknown."
                + (Faults.IsDamage(failure) ? " Replace the manifest from a copy, or delete it to give the backup up." : "")),
            each, cancellation);

    private static async Task<List<BackupSummary>> ChooseAsync(
        BackupRepository repository, List<BackupSummary> backups, PruneOptions options, CancellationToken cancellation)
    {
        var kept = backups.TakeLast(options.Keep ?? 1).ToHashSet();
        if (options.KeepWithin is { } within)
        {
            var since = repository.NowMs - (long)within.TotalMilliseconds;
            kept.UnionWith(backups.Where(backup => backup.EndMs >= since));
            var clusters = backups.Where(backup => backup.EndMs < since).GroupBy(backup => backup.ClusterId);
            foreach (var before in clusters.Select(own => own.Last()))
            {
                var history = await new ClusterArchive(repository, before.ClusterId).HistoryAsync(
                    before.BeginMs, cancellation);
                if (history.Problems.Count > 0
                    || before.Models.Any(model => history.ReachMs(before, [model.Name]) >= since))
                {
                    kept.Add(before);
                }
            }
        }

        return backups.FindAll(kept.Contains);
    }

    private static async Task<(List<StoredObject> Segments, List<string> Markers)> OldSegmentsAsync(
        BackupRepository repository, List<BackupSummary> kept, CancellationToken cancellation)
    {
        List<StoredObject> segments = [];
        Dictionary<string, long> firsts = [];
        var all = await repository.ListAsync(Layout.Archive, cancellation);
        foreach (var own in all.GroupBy(stored => Layout.SegmentOf(stored.Name)?.Cluster).Where(own => own.Key is not null))
        {
            var needs = kept.Where(backup => backup.ClusterId == own.Key).Select(backup => backup.FirstSegment).ToList();
            if (await new StandbyNotes(repository, own.Key!).FirstNeededAsync(cancellation) is { } unapplied)
            {
                needs.Add(unapplied);
            }

            var isGone = needs.Count == 0 && repository.Time.GetUtcNow() - own.Max(stored => stored.Modified) > Abandoned;
            var first = firsts[own.Key!] = isGone
                ? long.MaxValue : needs.Append(ClusterArchive.FirstNeeded(own.Max(SequenceOf))).Min();
            segments.AddRange(own.Where(stored => SequenceOf(stored) < first).OrderBy(SequenceOf));
        }

        var markers = (await repository.ListAsync(Layout.Index, cancellation)).Select(stored => stored.Name).Where(name =>
            Layout.MarkerOf(name) is var (cluster, block)
                && block < firsts.GetValueOrDefault(cluster) / Layout.BlockSegments);
        return (segments, [.. markers]);

        static long SequenceOf(StoredObject stored) => Layout.SegmentOf(stored.Name)!.Value.Number;
    }

    private static Task DeleteAsync(
        BackupRepository repository, Lease lease, IEnumerable<string> names, CancellationToken cancellation) =>
        Parallel.ForEachAsync(
            names,
            new ParallelOptions { MaxDegreeOfParallelism = BackupRepository.Parallelism, CancellationToken = cancellation },
            async (name, stop) =>
            {
                // A delete must not be repeated past the lease, when a backup may count on the object again.
                var remaining = lease.Remaining;
                using var expiry = new CancellationTokenSource(
                    remaining > TimeSpan.Zero ? remaining : throw Lapsed(), repository.Time);
                using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, expiry.Token);
                try
                {
                    await repository.DeleteAsync(name, either.Token);
                }
                catch (OperationCanceledException) when (!stop.IsCancellationRequested)
                {
                    throw Lapsed();
                }
            });

    private static BackupFailure Lapsed() =>
        new("The prune could not renew its lease, and stopped. The kept backups are whole; prune again to remove the rest.");
}
