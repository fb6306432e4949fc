using Trefoil.Backup.Repository;
using Trefoil.Primitives;

namespace Trefoil.Backup.Standby;

/// <summary>Picks the cluster that a new standby follows, and the backup that it begins with.</summary>
internal sealed class SourceChoice(BackupRepository repository, ClusterId standby, CancellationToken cancellation)
{
    /// <summary>Null if the repository has no archive of another cluster. It fails transiently while that has no backup
    /// that it continues.</summary>
    /// <param name="request">The backup or the cluster that the user has named, if any.</param>
    public async Task<BackupSummary?> ChooseAsync(RestoreRequest request)
    {
        if ((await ClusterArchive.ClustersAsync(repository, cancellation)).TrueForAll(IsOwn))
        {
            return null;
        }

        if (request.BackupId is not null)
        {
            await repository.RequireBackupsAsync(request.BackupId, cancellation);
        }

        var inventory = await Inventory.ReadAsync(repository, request.BackupId, null, cancellation);
        if (inventory.Unusable.Count == 0 && inventory.Clusters.All(IsOwn))
        {
            throw NotYet();
        }

        // The backup may be from before its cluster took over, since the archive continues it.
        var points = new RestorePoints(inventory);
        var source = points.ClusterFor(request, $"{standby}");
        var backup = points.Choose(request with { UntilMs = null, Cluster = source }).Backup;
        var history = inventory.ArchiveOf(backup.ClusterId);
        var promotion = await new StandbyNotes(repository, backup.ClusterId).PromotedAsync(cancellation);
        if (history.Head is { IsPassive: true } || promotion is not null)
        {
            throw new BackupFailure(
                $"{repository.Location} has the archive of no active cluster, and a standby cannot follow one that "
                + "is sealed, replaced or a standby itself. Use the active cluster's repository.");
        }

        if (history.Head is null)
        {
            throw history.Problems.Count > 0 ? new BackupFailure(Faults.Join(history.Problems)) : NotYet();
        }

        return history.GapAfter(backup, backup.Models.Select(model => model.Name)) is not (var model, { } gap) ? backup
            : request.BackupId is null ? throw NotYet()
            : throw new BackupFailure($"The archive does not continue the backup {backup.Id}: {gap.Describe(model)}.");
    }

    private bool IsOwn(string cluster) => cluster == $"{standby}";

    private BackupFailure NotYet() => new(
        $"{repository.Location} has no backup yet that its archive continues. The source's archiver takes one.")
    {
        IsTransient = true,
    };
}
