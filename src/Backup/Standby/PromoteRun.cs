using Trefoil.Backup.Models;
using Trefoil.Backup.Repository;
using Trefoil.Backup.Settings;
using Trefoil.Sharding;

namespace Trefoil.Backup.Standby;

/// <summary>Makes a standby, or a sealed cluster, active without asking the other one of its pair.</summary>
/// <param name="repository">Has the source's archive; null if it is lost too.</param>
/// <param name="link">The cluster to promote.</param>
/// <param name="time">Its clock.</param>
internal sealed class PromoteRun(BackupRepository? repository, IClusterLink link, ClusterClock time)
{
    private readonly RoleClient _roles = new(link, time);
    private Follower? _follower;

    /// <summary>It also promotes if the rest of the archive cannot be read or applied.</summary>
    public bool AcceptsLoss { get; init; }

    /// <summary>What went wrong without preventing the promotion.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>Applies what the repository has, and returns the role then. It may be called again.</summary>
    public async Task<ClusterRole> CatchUpAsync(CancellationToken cancellation)
    {
        var view = await _roles.ViewAsync(cancellation);
        if (view.Role.Kind == RoleKind.Copying)
        {
            throw new BackupFailure(
                "The standby has not finished its first copy, so it cannot be promoted. Run 'trefoil standby follow' on.");
        }

        // In a wrong place, the note that seals the source or lifts a seal would reach no archiver.
        if (!view.Role.IsActive && repository is not null && await repository.BackupIdsAsync(cancellation) is [])
        {
            throw Faults.Misconfigured($"{repository.Location} has no complete backup. Check the path.");
        }

        if (view.Role.Kind != RoleKind.Standby || repository is null)
        {
            return view.Role;
        }

        _follower?.See(view.Role);
        _follower = _follower is { IsCurrent: true } ? _follower : new(repository, link, view.Role);
        Warnings.Clear();
        try
        {
            await _follower.CatchUpAsync(cancellation);
        }
        catch (BackupFailure failure) when (IsOfArchiveOrRoom(failure))
        {
            if (!AcceptsLoss && !Faults.IsGap(failure))
            {
                throw new BackupFailure(
                    $"The standby was not promoted, because the rest of the archive cannot be applied. {failure.Message} "
                    + "Run the command again once that is fixed, or with --accept-loss to give up those writes.");
            }

            Warnings.Add($"The rest of the archive is not applied. {failure.Message}");
        }

        return _follower.Role with { ClockMs = _follower.ClockMs };
    }

    /// <summary><paramref name="role"/> is what <see cref="CatchUpAsync"/> returned.</summary>
    public async Task PromoteAsync(ClusterRole role, CancellationToken cancellation)
    {
        var self = (await _roles.ViewAsync(cancellation)).Id;
        await NoteAsync($"{self}", role, cancellation);
        var active = role.Become(RoleKind.Active, role.Peer);
        if (!await _roles.TryChangeAsync(role, active, cancellation) && !(await _roles.ViewAsync(cancellation)).Role.IsActive)
        {
            throw new BackupFailure("The cluster's role was changed meanwhile. Run the command again.");
        }

        await Activation.AwaitAsync(link, active, time, cancellation);
    }

    private static bool IsOfArchiveOrRoom(BackupFailure failure) =>
        failure is { IsTransient: false, IsMisconfigured: false, Status: not (401 or 403) } && !Faults.IsOutage(failure);

    /// <summary>The archiver of a replaced source seals it. That of a sealed cluster must not seal it again.</summary>
    private async Task NoteAsync(string self, ClusterRole role, CancellationToken cancellation)
    {
        if (repository is null)
        {
            return;
        }

        try
        {
            await new StandbyNotes(repository, self).ForgetPromotionsAsync(cancellation);
            await (role.Kind == RoleKind.Standby
                ? new StandbyNotes(repository, $"{role.Peer}").NotePromotionAsync(self, time.EarliestMs, cancellation)
                : Task.CompletedTask);
        }
        catch (BackupFailure failure)
        {
            Warnings.Add($"The promotion is not noted in the repository, so no archiver acts on it. {failure.Message}");
        }
    }
}
