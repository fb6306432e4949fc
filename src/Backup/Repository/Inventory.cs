namespace Trefoil.Backup.Repository;

/// <summary>What a repository has, as far as its manifests, its listings and a few segments tell.</summary>
/// <param name="Location">For messages.</param>
/// <param name="Backups">Those that can be read, oldest first.</param>
/// <param name="Unusable">The backups that were completed, but whose manifests are missing or cannot be read.</param>
/// <param name="Archives">By cluster id.</param>
/// <param name="Promotions">By the id of the cluster that was replaced.</param>
internal sealed record Inventory(
    string Location, IReadOnlyList<BackupSummary> Backups, IReadOnlyList<UnusableBackup> Unusable,
    IReadOnlyDictionary<string, ArchiveHistory> Archives, IReadOnlyDictionary<string, Promotion> Promotions)
{
    /// <summary>The time of the object that was stored last: by its cluster's clocks, and by the store's.</summary>
    private (long ClusterMs, DateTimeOffset StoredAt) LastWrite { get; init; }

    /// <summary>The clusters that have or had a backup here.</summary>
    public IEnumerable<string> Clusters => Backups.Select(backup => backup.ClusterId)
        .Union(Unusable.Select(backup => backup.Receipt?.ClusterId).OfType<string>());

    /// <param name="repository">What is read.</param>
    /// <param name="only">The one backup to read; null for all.</param>
    /// <param name="each">Sees each manifest.</param>
    /// <param name="cancellation">Ends the reads.</param>
    public static async Task<Inventory> ReadAsync(
        BackupRepository repository, string? only, Action<Manifest>? each, CancellationToken cancellation)
    {
        // A receipt follows its manifest, so it is listed first.
        var receipts = await Receipt.ListAsync(repository, cancellation);
        var listed = await repository.ListAsync(Layout.Backups, cancellation);
        var ids = listed.Select(stored => Layout.IdOf(stored.Name)).OfType<string>().ToHashSet();
        List<BackupSummary> backups = [];
        List<UnusableBackup> unusable = [];
        foreach (var id in only is null ? [.. ids.Union(receipts.Select(receipt => receipt.BackupId))] : new[] { only })
        {
            try
            {
                var manifest = await repository.ReadManifestAsync(id, cancellation);
                each?.Invoke(manifest);
                backups.Add(manifest.Summary());
            }
            catch (BackupFailure failure) when (!Faults.IsOutage(failure))
            {
                unusable.Add(new(id, receipts.FindLast(receipt => receipt.BackupId == id), !ids.Contains(id), failure));
            }
        }

        Dictionary<string, ArchiveHistory> archives = [];
        Dictionary<string, Promotion> promotions = [];
        var others = only is not null ? []
            : (await ClusterArchive.ClustersAsync(repository, cancellation)).Union(receipts.Select(each => each.ClusterId));
        foreach (var cluster in backups.Select(backup => backup.ClusterId).Union(others))
        {
            var sinceMs = backups.Where(backup => backup.ClusterId == cluster).Min(backup => (long?)backup.BeginMs);
            archives[cluster] =
                await new ClusterArchive(repository, cluster).HistoryAsync(sinceMs ?? long.MaxValue, cancellation);
            if (only is null && await new StandbyNotes(repository, cluster).PromotedAsync(cancellation) is { } promotion)
            {
                promotions[cluster] = promotion;
            }
        }

        var writes = archives.Values.Where(history => history.Head is not null)
            .Select(history => (ClusterMs: history.Head!.WrittenMs, history.StoredAt))
            .Concat(backups.Join(listed, backup => Layout.Manifest(backup.Id), stored => stored.Name, WriteOf));
        return new(repository.Location, InOrder(backups), [.. unusable.OrderBy(backup => backup.Id)], archives, promotions)
        {
            LastWrite = writes.DefaultIfEmpty().MaxBy(write => write.StoredAt),
        };

        static (long ClusterMs, DateTimeOffset StoredAt) WriteOf(BackupSummary backup, Stores.StoredObject manifest) =>
            (backup.EndMs, manifest.Modified);
    }

    public IEnumerable<BackupSummary> BackupsOf(string cluster) => Backups.Where(backup => backup.ClusterId == cluster);

    public ArchiveHistory ArchiveOf(string cluster) => Archives.GetValueOrDefault(cluster, ArchiveHistory.None);

    /// <summary>Bounds of the present Unix time, for ages.</summary>
    /// <remarks>One is the store's time. The other adds the age of the last object to the time that its cluster gave it,
    /// which holds if the store's clock is wrong, but not if the repository was copied since.</remarks>
    public (long EarliestMs, long LatestMs) NowAt(DateTimeOffset storeTime)
    {
        var storeMs = storeTime.ToUnixTimeMilliseconds();
        var clusterMs = LastWrite.ClusterMs + storeMs - LastWrite.StoredAt.ToUnixTimeMilliseconds();
        return LastWrite == default ? (storeMs, storeMs) : (Math.Min(storeMs, clusterMs), Math.Max(storeMs, clusterMs));
    }

    /// <summary>A backup without an order follows the last one that did not see it.</summary>
    private static List<BackupSummary> InOrder(List<BackupSummary> backups)
    {
        var ordered = backups.OrderBy(OrderOf).ThenBy(backup => backup.BeginMs);
        return [.. ordered.ThenBy(backup => backup.Id, StringComparer.Ordinal)];

        long OrderOf(BackupSummary backup) => backup.Order > 0 ? backup.Order
            : backups.Where(other => string.CompareOrdinal(other.After, backup.Id) < 0).Max(other => other.Order);
    }
}

/// <param name="Id">The backup.</param>
/// <param name="Receipt">Null for a backup of a release up to 0.5.</param>
/// <param name="IsLost">Only its receipt is left.</param>
/// <param name="Failure">Why its manifest cannot be read.</param>
internal sealed record UnusableBackup(string Id, Receipt? Receipt, bool IsLost, BackupFailure Failure)
{
    /// <summary>Whether it may be a later backup of the same cluster.</summary>
    public bool MayFollow(BackupSummary? backup) => backup is null || (Receipt is null
        ? string.CompareOrdinal(Id, backup.Id) > 0
        : Receipt.ClusterId == backup.ClusterId && Receipt.Order >= backup.Order);
}
