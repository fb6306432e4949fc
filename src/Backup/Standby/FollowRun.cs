using Trefoil.Backup.Repository;
using Trefoil.Backup.Runs;
using Trefoil.Backup.Settings;
using Trefoil.Sharding;

namespace Trefoil.Backup.Standby;

/// <summary>Keeps a standby up to date until it is stopped. While the cluster has another role, it waits.</summary>
/// <param name="repository">Has the source's backups and archive.</param>
/// <param name="cluster">The standby, or an empty cluster that becomes one.</param>
/// <param name="options">For the first copy.</param>
internal sealed class FollowRun(BackupRepository repository, BackupCluster cluster, RestoreOptions options)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(1);

    /// <summary>An archiver that was started at the same time has written its first segment by then.</summary>
    private static readonly TimeSpan ArchivePatience = TimeSpan.FromSeconds(10);

    private readonly RoleClient _roles = new(cluster.Link, repository.Time);
    private readonly Complaint _stalled = new(repository, "Waiting.", "Going on.");
    private readonly long _began = repository.Time.GetTimestamp();
    private ClusterRole _role = ClusterRole.Initial;
    private (Follower Follower, PositionNote Note)? _following;
    private ulong? _announced;

    /// <summary>Returns the last role that it saw.</summary>
    public async Task<ClusterRole> RunAsync(CancellationToken stop)
    {
        try
        {
            while (true)
            {
                await TryStepAsync(stop);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return _role;
        }
    }

    private async Task TryStepAsync(CancellationToken stop)
    {
        try
        {
            await StepAsync(await _roles.ViewAsync(stop), stop);
            _stalled.Clear();
        }
        catch (BackupFailure failure) when (failure.IsTransient || Faults.IsOutage(failure))
        {
            _stalled.Fail(failure.Message);
            await Task.Delay(LookInterval, repository.Time, stop);
        }
        catch (BackupFailure failure) when (failure.Status is not (401 or 403))
        {
            await StopUnlessReplacedAsync(failure, stop);
        }
    }

    private async Task StepAsync(RoleView view, CancellationToken stop)
    {
        _role = view.Role;
        var copy = new CopyRun(repository, cluster, options, stop);
        switch (view.Role)
        {
            case { Kind: RoleKind.Standby }:
                await FollowAsync(view, stop);
                break;
            case { Kind: RoleKind.Copying }:
                await copy.RunAsync(view, view.Role.Backup);
                break;
            case { Kind: RoleKind.Active, Peer.IsNone: true }:
                await copy.CheckTargetAsync(view);
                var backup = await new SourceChoice(repository, view.Id, stop).ChooseAsync(options);
                await copy.RunAsync(view, backup?.Id ?? throw NoArchive());
                break;
            default:
                Announce($"The cluster is {view.Role.Name}. It follows again once a switchover makes it a standby.");
                await Task.Delay(LookInterval / 2, repository.Time, stop);
                break;
        }
    }

    private BackupFailure NoArchive() => new(
        $"{repository.Location} has no archive of another cluster. "
        + "Check the path, and run 'trefoil backup archive' for the source.")
    {
        IsTransient = repository.Time.GetElapsedTime(_began) < ArchivePatience,
    };

    /// <summary>Returns after a while, so that the role is looked at again.</summary>
    private async Task FollowAsync(RoleView view, CancellationToken stop)
    {
        if (options.BackupId is { } named && view.Role.Backup is [_, ..] first && named != first)
        {
            throw Faults.Misconfigured($"The standby began with the backup {first}, so --backup {named} cannot apply.");
        }

        _following?.Follower.See(view.Role);
        if (_following is not ({ IsCurrent: true } follower, var note))
        {
            _following = (follower, note) = (new(repository, cluster.Link, view.Role), new(repository, view.Id));
        }

        for (var began = repository.Time.GetTimestamp(); repository.Time.GetElapsedTime(began) < 2 * LookInterval;)
        {
            var hasAdvanced = await follower.AdvanceAsync(stop);
            if (!follower.IsCurrent)
            {
                return;
            }

            _role = follower.Role;
            Announce($"Following the cluster {_role.Peer} from {UnixTime.Text(_role.Applied.AllMs)} on.");
            await note.RenewAsync(_role.Peer, await follower.NeededFromAsync(stop), stop);
            await Task.Delay(hasAdvanced ? TimeSpan.Zero : PollInterval, repository.Time, stop);
        }
    }

    /// <summary>A call that was fenced by a promotion is no fault. Any other failure ends the run, and the standby
    /// shows why.</summary>
    private async Task StopUnlessReplacedAsync(BackupFailure failure, CancellationToken stop)
    {
        var now = (await _roles.ViewAsync(stop)).Role;
        if (_role.Kind == RoleKind.Standby && now.Generation > _role.Generation)
        {
            return;
        }

        if (now.Follows && !failure.IsMisconfigured)
        {
            await _roles.TryChangeAsync(now, now with { Problem = failure.Message }, stop);
        }

        throw failure;
    }

    private void Announce(string message)
    {
        if (_announced != _role.Generation)
        {
            _announced = _role.Generation;
            repository.Say(message);
        }
    }
}
