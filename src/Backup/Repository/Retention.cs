namespace Trefoil.Backup.Repository;

/// <summary>Decides which backups a prune keeps. Pure.</summary>
/// <remarks>The rules apply to each line of clusters on its own, so no other cluster's backups displace those of the
/// active one. A line begins with the clusters that its last one has replaced, once that has a backup from since.</remarks>
/// <param name="inventory">What the repository has.</param>
/// <param name="options">The rules.</param>
/// <param name="broken">The ids of the backups with a chunk that looks wrong.</param>
internal sealed class Retention(Inventory inventory, PruneOptions options, IReadOnlySet<string> broken)
{
    private readonly RestorePoints _points = new(inventory);

    /// <summary>The ids of the lost backups whose receipts stay, so that the loss is still reported.</summary>
    public IEnumerable<string> Missed => _points.Losses
        .Where(lost => lost.Receipt is { ClusterId: var cluster } && LineOf(cluster) == cluster).Select(lost => lost.Id);

    /// <summary>Oldest first.</summary>
    public List<BackupSummary> Kept(long nowMs)
    {
        var lines = inventory.Clusters.ToDictionary(cluster => cluster, LineOf);
        var kept = inventory.Backups.GroupBy(backup => lines[backup.ClusterId])
            .SelectMany(line => NewestOf([.. line.OrderBy(backup => backup.ClusterId == line.Key)]))
            .Concat(options.KeepWithin is { } within ? Since(nowMs - (long)within.TotalMilliseconds) : [])
            .ToHashSet();
        return [.. inventory.Backups.Where(kept.Contains)];
    }

    /// <summary>The last cluster of a cluster's line.</summary>
    private string LineOf(string cluster)
    {
        var succession = _points.Succession;
        if (options.Cluster is null)
        {
            return succession.LastOf(cluster) is var last && succession.HasBackupAfter(last, cluster) ? last : cluster;
        }

        var active = succession.Find(options.Cluster);
        var isStandby = succession.LineageOf(cluster) is { Follows: true } lineage && lineage.Parent == active;
        return isStandby ? cluster : active;
    }

    /// <summary>Also the one that a restore begins with, and the newest that is whole.</summary>
    private IEnumerable<BackupSummary> NewestOf(List<BackupSummary> line) => line.TakeLast(options.Keep ?? 1)
        .Concat(line.Where(backup => !broken.Contains(backup.Id)).TakeLast(1))
        .Append(BaseOf(line[^1].ClusterId) ?? line[^1]);

    private BackupSummary? BaseOf(string cluster)
    {
        try
        {
            return _points.Choose(new() { Cluster = cluster, UntilMs = RestoreRequest.Latest }).Backup;
        }
        catch (BackupFailure)
        {
            return null;
        }
    }

    /// <summary>Also each cluster's last backup before that time, if its archive goes on from there.</summary>
    private IEnumerable<BackupSummary> Since(long sinceMs)
    {
        var earlier = inventory.Backups.Where(backup => backup.EndMs < sinceMs).ToList();
        var bases = Enumerable.Reverse(earlier).DistinctBy(backup => backup.ClusterId).Where(MayReach);
        return inventory.Backups.Except(earlier).Concat(bases);

        bool MayReach(BackupSummary backup)
        {
            var history = inventory.ArchiveOf(backup.ClusterId);
            return history.Problems.Count > 0
                || backup.Models.Any(model => history.ReachMs(backup, [model.Name]) >= sinceMs);
        }
    }
}
