using Trefoil.Backup.Keys;
using Trefoil.Backup.Models;
using Trefoil.Backup.Points;
using Trefoil.Backup.Repository;
using Trefoil.Backup.Runs;
using Trefoil.Backup.Settings;
using Trefoil.Sharding;

namespace Trefoil.Backup.Standby;

/// <summary>Makes an empty cluster a standby, by copying a backup into it. An interrupted copy is made again.</summary>
internal sealed class CopyRun(
    BackupRepository repository, BackupCluster cluster, RestoreOptions options, CancellationToken cancellation)
{
    private const string Points = "timeseries";

    private readonly RoleClient _roles = new(cluster.Link, repository.Time);

    /// <summary>Fails unless this cluster can become a standby. It changes nothing.</summary>
    public async Task CheckTargetAsync(RoleView target)
    {
        await _roles.RequireRolesAsync(target.Role, cancellation);
        if (!target.Topology.IsStandalone() || target.Topology.ShardingRequest() > 0)
        {
            throw new BackupFailure("A standby must be standalone. Start its nodes without --sharded and --shards.");
        }

        foreach (var model in cluster.Models)
        {
            if (await model.IsOnAsync(cancellation) && await model.HasDataAsync(cancellation))
            {
                throw new BackupFailure(
                    $"The cluster is not empty: it has data of the model {model.Name}. Only a new one can become a standby.");
            }
        }

        if (await cluster.State.ReadRestoreMarkAsync(cancellation) is not null)
        {
            throw new BackupFailure("The cluster is partly restored. Only a new one can become a standby.");
        }
    }

    /// <summary>Returns without copying if the role has changed since <paramref name="target"/>.</summary>
    public async Task RunAsync(RoleView target, string backupId)
    {
        await using var lease = await Lease.TryTakeAsync(repository, "restore", cancellation);
        var manifest = await repository.ReadManifestAsync(backupId, cancellation);
        var isNew = target.Role.IsActive;
        if (!isNew && manifest.ClusterId != $"{target.Role.Peer}")
        {
            throw Faults.Misconfigured(
                $"The standby began with a backup {backupId} of another cluster. Use that repository.");
        }

        await RequireModelsAsync(manifest, target.Topology);
        var mark = new RestoreMark(manifest.Id, manifest.ClusterId, UntilMs: null, Model: null, IsLatest: false);
        var plan = await Runs.RestorePlan.CheckAsync(repository, manifest, mark, options.Progress, cancellation);
        using var writer = new ModelRestore(repository, cluster.Clock, plan, options);
        await (isNew ? BeginAsync(target, manifest, writer) : Task.CompletedTask);

        // A new generation also when it resumes, so that no call of an earlier copy is taken any more.
        var source = ClusterRole.IdOf(manifest.ClusterId)!.Value;
        var copying = target.Role.Become(RoleKind.Copying, source) with { Backup = backupId };
        if (await _roles.TryChangeAsync(target.Role, copying, cancellation))
        {
            repository.Say($"Copying the backup {backupId} of the cluster {manifest.ClusterName}.");
            await new PositionNote(repository, target.Id).RenewAsync(copying.Peer, manifest.FirstSegment, cancellation);
            await _roles.TryChangeAsync(copying, await CopyAsync(copying, manifest, writer), cancellation);
        }
    }

    private IModelBackup ModelOf(string name) => cluster.Models.FirstOrDefault(model => model.Name == name)
        ?? throw new BackupFailure($"The backup has the model {name}, which this release does not know. Use a newer trefoil.");

    private async Task RequireModelsAsync(Manifest manifest, Topology target)
    {
        var parts = manifest.Models.SelectMany(model => model.Parts).Select(part => part.Name);
        if (!KeyFollower.IsStandalone(parts) && FeatureLevel.Of(target) < FeatureLevel.ShardedSources)
        {
            throw new BackupFailure(
                $"The source's keys are sharded, so its standby needs feature level {FeatureLevel.ShardedSources}. "
                + "Run 'trefoil cluster upgrade' on this cluster.");
        }

        foreach (var model in manifest.Models)
        {
            if (!await ModelOf(model.Name).IsOnAsync(cancellation))
            {
                throw new BackupFailure(
                    $"The source has the model {model.Name}, which is off in this cluster. Turn it on.");
            }
        }
    }

    /// <summary>The users come first, so that the data is never open to those whom the source keeps out.</summary>
    private async Task BeginAsync(RoleView target, Manifest manifest, ModelRestore writer)
    {
        var hasPoints = manifest.Summary().Has(Points);
        if (hasPoints && !await PointFollower.HasVersionsAsync(writer.SourceOf(Points), cancellation))
        {
            throw new BackupFailure(
                "The backup is of a lone node of 0.5.0 or earlier, whose points have no versions. "
                + "Upgrade that node, and take a new backup.");
        }

        foreach (var model in manifest.Models)
        {
            await ModelOf(model.Name).CheckTargetAsync(writer.SourceOf(model.Name), cancellation);
        }

        var settings = writer.SourceOf(BackupCluster.Settings);
        await foreach (var record in settings.ReadAsync(settings.Parts[0], cancellation))
        {
            if (await _roles.FollowSettingsAsync(target.Role, segment: 0, record, cancellation) is { } user)
            {
                repository.Say(Follower.WithheldAdvice(user));
            }
        }

        // Checking the backup may have taken long, and a client may have written meanwhile.
        await CheckTargetAsync(target);
    }

    /// <summary>Returns the role with which the standby goes on.</summary>
    private async Task<ClusterRole> CopyAsync(ClusterRole copying, Manifest manifest, ModelRestore writer)
    {
        var (models, backup) = (new StandbyModels(cluster.Link, copying, cluster.Clock), manifest.Summary());
        foreach (var model in models.All.Where(model => backup.Has(model.Name)))
        {
            await writer.RunAsync(ModelOf(model.Name), model.CopyAsync, cancellation);
        }

        return copying.Become(RoleKind.Standby, copying.Peer) with
        {
            Backup = backup.Id,
            CoveredMs = backup.BeginMs,
            KeysFrom = await KeyFollower.PositionOfAsync(writer.SourceOf(models.Keys.Name), cancellation),
            Segment = backup.FirstSegment - 1,
            Applied = models.TimesOf(model => backup.Has(model) ? backup.BeginMs : 0),
            ClockMs = models.ClockMs,
        };
    }
}
