using Trefoil.Backup.Repository;
using Trefoil.Backup.Settings;
using Trefoil.Sharding;

namespace Trefoil.Backup.Runs;

/// <summary>Notes the archived cluster's role in its segments, and seals it if its standby was promoted
/// meanwhile.</summary>
internal sealed class RoleWatch(
    BackupRepository repository, BackupCluster cluster, ArchiveBuffer buffer, TimeSpan interval)
{
    private readonly RoleClient _roles = new(cluster.Link, repository.Time);

    private readonly Complaint _unknown = new(
        repository, "Cannot find out or act on whether a standby was promoted; trying on.", "The cluster's role is settled.");

    public async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            try
            {
                await LookAsync(stop);
                _unknown.Clear();
            }
            catch (BackupFailure failure) when (failure.IsTransient || Faults.IsOutage(failure))
            {
                // The other loops tell of an outage.
            }
            catch (BackupFailure failure)
            {
                _unknown.Fail(failure.Message);
            }

            await Task.Delay(interval, repository.Time, stop);
        }
    }

    /// <summary>The role is read before the note, which is removed before a cluster becomes active again.</summary>
    private async Task LookAsync(CancellationToken stop)
    {
        var view = await _roles.ViewAsync(stop);
        buffer.IsPassive = !view.Role.IsActive;
        if (!view.Role.IsActive
            || await new StandbyNotes(repository, view.Id.ToString()).PromotedAsync(stop) is not var (id, _))
        {
            return;
        }

        var promoted = ClusterRole.IdOf(id)!.Value;
        if (await _roles.TryChangeAsync(view.Role, view.Role.Become(RoleKind.Sealed, promoted), stop))
        {
            repository.Say($"The standby {id} was promoted, so this cluster is now sealed and takes no writes.");
        }
    }
}
