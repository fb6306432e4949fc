using Trefoil.Backup.Repository;
using Trefoil.Primitives;

namespace Trefoil.Backup.Standby;

/// <summary>Picks the cluster that a new standby follows, and the backup that it begins with.</summary>
internal sealed class SourceChoice(BackupRepository repository, ClusterId standby, CancellationToken cancellation)
{
    /// <summary>A cluster whose archive ended so long before another's is taken for one that is gone.</summary>
    private const long GoneMs = 3_600_000;

    /// <summary>Null if the repository has no archive of another cluster. It fails transiently while that has no backup
    /// that it continues.</summary>
    /// <param name="id">The backup that the user has named, if any.</param>
    public async Task<BackupSummary?> ChooseAsync(string? id)
    {
        var clusters = (await ClusterArchive.ClustersAsync(repository, cancellation)).FindAll(
            each => each != $"{standby}");
        if (clusters.Count == 0)
        {
            return null;
        }

        var ids = id is null
            ? await repository.BackupIdsAsync(cancellation)
            : await repository.RequireBackupsAsync(id, cancellation);
        var backups = await repository.ReadBackupsAsync(
            ids, (_, failure) => throw new BackupFailure($"{failure.Message} Name another backup with --backup."), null,
            cancellation);
        var source = await SourceAmongAsync(id is null ? clusters : [backups[0].ClusterId], backups);
        var backup = backups.FindLast(backup => backup.ClusterId == source) ?? throw NotYet();
        var history = await new ClusterArchive(repository, source).HistoryAsync(backup.BeginMs, cancellation);
        if (history.Problems.Count > 0)
        {
            throw new BackupFailure(Faults.Join(history.Problems));
        }

        return history.GapAfter(backup, backup.Models.Select(model => model.Name)) is not (var model, { } gap) ? backup
            : id is null ? throw NotYet()
            : throw new BackupFailure($"The archive does not continue the backup {id}: {gap.Describe(model)}.");
    }

    private BackupFailure NotYet() => new(
        $"{repository.Store.Location} has no backup yet that its archive continues. The source's archiver takes one.")
    {
        IsTransient = true,
    };

    private async Task<string> SourceAmongAsync(List<string> clusters, List<BackupSummary> backups)
    {
        List<SegmentHeader> heads = [];
        foreach (var cluster in clusters)
        {
            var history = await new ClusterArchive(repository, cluster).HistoryAsync(long.MaxValue, cancellation);
            var isReplaced = await new StandbyNotes(repository, cluster).PromotedAsync(cancellation) is not null;
            if (history.Head is { } head)
            {
                heads.Add(head with { IsPassive = head.IsPassive || isReplaced });
            }
        }

        var active = heads.FindAll(head => !head.IsPassive);
        active.RemoveAll(head => heads.Exists(other => !other.IsPassive && other.WrittenMs - head.WrittenMs > GoneMs));
        return active is [var only] ? only.ClusterId
            : heads.Count == 0 ? throw NotYet()
            : active.Count == 0 ? throw new BackupFailure(
                $"{repository.Store.Location} has the archive of no active cluster, and a standby cannot follow one that "
                + "is sealed, replaced or a standby itself. Use the active cluster's repository.")
            : throw new BackupFailure(
                "Several active clusters are archived here. Choose one with --backup: " + string.Join(", ", active.Select(
                    head => $"{backups.FindLast(backup => backup.ClusterId == head.ClusterId)?.Id} (cluster {head.ClusterId})")));
    }
}
