using Trefoil.Backup.Stores;

namespace Trefoil.Backup.Repository;

/// <summary>Removes old backups, and the chunks and segments that no remaining backup needs.</summary>
/// <remarks>Receipts and manifests go first, so an interrupted prune leaves only objects that the next one
/// removes.</remarks>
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
        var listing = await ObjectListing.ReadAsync(repository, [Layout.Backups, Layout.Chunks], cancellation);
        var (inventory, broken) = await ReadAsync(repository, listing, cancellation);
        var now = await repository.StoreTimeAsync(cancellation);
        var retention = new Retention(inventory, options, broken);
        var kept = retention.Kept(inventory.NowAt(now).EarliestMs);
        var removed = inventory.Backups.Except(kept).ToList();
        HashSet<string> needed = [];
        foreach (var backup in kept)
        {
            needed.UnionWith((await repository.ReadManifestAsync(backup.Id, cancellation)).Chunks());
        }

        var manifests = removed.Select(backup => listing.Find(Layout.Manifest(backup.Id))).OfType<StoredObject>().ToList();
        var chunks = listing.All.Where(stored => Layout.HashOf(stored.Name) is { } hash && !needed.Contains(hash)).ToList();
        var (segments, markers) = await OldSegmentsAsync(repository, kept, now, cancellation);
        var unneeded = chunks.Concat(segments).Select(stored => stored.Name).ToList();
        if (lease is not null)
        {
            var noted = kept.Select(backup => backup.Id).Concat(retention.Missed);
            var receipts = (await Receipt.ListAsync(repository, cancellation)).ExceptBy(noted, receipt => receipt.BackupId);
            var findings = listing.Damaged.Intersect(unneeded).Select(name => Layout.Findings + name);
            var leases = (await Lease.ListAsync(repository, _ => true, cancellation))
                .Where(other => other.Left <= TimeSpan.Zero).Select(other => other.Name);
            await DeleteAsync(repository, lease, receipts.Select(receipt => receipt.Name), cancellation);
            await DeleteAsync(repository, lease, manifests.Select(stored => stored.Name), cancellation);
            await DeleteAsync(repository, lease, unneeded, cancellation);
            await DeleteAsync(repository, lease, [.. markers, .. findings, .. leases], cancellation);
            await repository.ConfirmAsync(cancellation);
        }

        var bytes = manifests.Concat(chunks).Concat(segments).Sum(stored => stored.Bytes);
        return new(kept, removed, chunks.Count, segments.Count, bytes, repository.HasKeptDeleted);
    }

    /// <summary>Also returns the ids of the backups with a chunk that looks wrong.</summary>
    private static async Task<(Inventory, HashSet<string>)> ReadAsync(
        BackupRepository repository, ObjectListing listing, CancellationToken cancellation)
    {
        HashSet<string> broken = [];
        var inventory = await Inventory.ReadAsync(
            repository, null, manifest => broken.UnionWith(listing.SuspectsOf(manifest).Take(1).Select(_ => manifest.Id)),
            cancellation);

        if (inventory.Unusable.FirstOrDefault(backup => !backup.IsLost) is { Failure: var failure })
        {
            throw new BackupFailure(
                $"{failure.Message} Nothing was removed, since what that backup needs is unknown."
                + (Faults.IsDamage(failure)
                    ? " Replace the manifest from a copy, or delete it to give the backup up."
                    : ""));
        }

        return (inventory, broken);
    }

    private static async Task<(List<StoredObject> Segments, List<string> Markers)> OldSegmentsAsync(
        BackupRepository repository, List<BackupSummary> kept, DateTimeOffset now, CancellationToken cancellation)
    {
        List<StoredObject> segments = [];
        Dictionary<string, long> firsts = [];
        var all = await repository.ListAsync(Layout.Archive, cancellation);
        foreach (var own in all.GroupBy(stored => Layout.SegmentOf(stored.Name)?.Cluster).Where(own => own.Key is not null))
        {
            var needs = kept.Where(backup => backup.ClusterId == own.Key).Select(backup => backup.FirstSegment).ToList();
            if (await new StandbyNotes(repository, own.Key!).FirstNeededAsync(now, cancellation) is { } unapplied)
            {
                needs.Add(unapplied);
            }

            var isGone = needs.Count == 0 && now - own.Max(stored => stored.Modified) > Abandoned;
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
