using Trefoil.Backup.Keys;
using Trefoil.Backup.Models;
using Trefoil.Backup.Points;
using Trefoil.Backup.Repository;
using Trefoil.Backup.Runs;
using Trefoil.Backup.Settings;

namespace Trefoil.Backup.Standby;

/// <summary>Brings a standby the last changes of its sealed source. Positions decide when it has all, never
/// clocks.</summary>
/// <remarks>They are read as the archiver reads them, from the cursors of the last applied segment. Each method fails
/// transiently while something is missing, and can be repeated.</remarks>
internal sealed class SealedSource(BackupCluster source, TimeProvider time)
{
    private readonly RoleClient _roles = new(source.Link, time);

    /// <summary>Every node must have the role, since claims and points are written without a lease.</summary>
    public Task ConfirmAsync(RoleView view, CancellationToken cancellation) =>
        Task.WhenAll(view.Topology.Machines.Select(node => _roles.SettleAsync(node, view.Role, cancellation)));

    public async Task DrainAsync(RoleView view, Follower follower, CancellationToken cancellation)
    {
        await ConfirmAsync(view, cancellation);
        var withPoints = view.Topology.Machines.Where(view.Topology.HasPointsOn);
        await Task.WhenAll(withPoints.Select(node => PointFollower.SettleAsync(source.Link, node, cancellation)));
        var end = await KeyFollower.EndOfAsync(source.Link, view.Topology.Version, cancellation);

        await follower.CatchUpAsync(cancellation);
        var header = (await follower.Archive.ReadAsync(follower.Role.Segment, cancellation)).Segment.Header;
        await Task.WhenAll(source.Models.Select(model => DrainAsync(model, header, follower.Models, cancellation)));
        if (await follower.Models.Keys.ReachedAsync(cancellation) < end.Lsn)
        {
            throw NotYet("The primary has not given the last changes of keys.");
        }
    }

    private static BackupFailure NotYet(string reason) => new(reason) { IsTransient = true };

    private static async Task DrainAsync(
        IModelBackup model, SegmentHeader header, StandbyModels standby, CancellationToken cancellation)
    {
        if (header.TrackOf(model.Name) is not { IsOn: true, Cursor: [_, ..] } track)
        {
            if (await model.IsOnAsync(cancellation))
            {
                throw NotYet($"The archive of {model.Name} has not begun.");
            }

            return;
        }

        var follower = standby.All.FirstOrDefault(each => each.Name == model.Name);
        for (var batch = new ChangeBatch([], track.Cursor, 0, HasMore: true); batch.HasMore;)
        {
            batch = await model.ReadChangesAsync(batch.Cursor, cancellation);
            if (ProblemOf(batch, model.Name) is { } problem)
            {
                throw NotYet(problem);
            }

            await (batch.Records.Count > 0 ? follower!.ApplyAsync(batch.Records, cancellation) : Task.CompletedTask);
        }
    }

    /// <summary>Settings are ordered by their segments, so they must come through the archive.</summary>
    private static string? ProblemOf(ChangeBatch batch, string model) =>
        batch.IsPartial ? $"A node does not give its last changes of {model}."
        : batch.Gap is not null ? $"The nodes no longer have all changes of {model}. Is the archiver running?"
        : model == BackupCluster.Settings && batch.Records.Count > 0
            ? "The last change of users or settings is not archived yet. Is the archiver running?"
        : null;
}
