namespace Trefoil.Backup.Repository;

/// <summary>Lists what a repository can restore.</summary>
internal static class Catalog
{
    public static async Task<Listing> ListAsync(BackupRepository repository, CancellationToken cancellation)
    {
        var inventory = await Inventory.ReadAsync(repository, null, null, cancellation);
        var points = new RestorePoints(inventory);
        var clusters = inventory.Clusters.ToList();
        var gaps =
            from own in inventory.Backups.GroupBy(backup => backup.ClusterId)
            from entry in inventory.ArchiveOf(own.Key).Gaps
            let gap = entry.Gap
            where gap.FromMs > 0 && !gap.IsCoveredBy(own.First())
            orderby gap.FromMs
            select new ListedGap(own.Key, entry.Model, gap.FromMs, gap.ToMs, gap.Reason, !gap.IsCoveredBy(own.Last()));
        var problems = points.Losses.Select(backup => backup.Failure.Message)
            .Concat(clusters.SelectMany(cluster => inventory.ArchiveOf(cluster).Problems));
        return new(
            inventory.Backups, [.. clusters.SelectMany(points.WindowsOf).OrderBy(window => window.FromMs)], [.. gaps],
            clusters.ConvertAll(cluster => new ListedCluster(
                cluster, points.Succession.LineageOf(cluster), points.Succession.SuccessorOf(cluster),
                points.Succession.Describe(cluster))),
            [.. problems]);
    }
}
