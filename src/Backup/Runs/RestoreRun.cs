using Trefoil.Backup.Models;
using Trefoil.Backup.Repository;

namespace Trefoil.Backup.Runs;

/// <summary>Restores a backup, and the archive up to a time, into an empty cluster.</summary>
internal sealed class RestoreRun(BackupRepository repository, BackupCluster cluster, RestoreOptions options)
{
    private bool _isPartial;

    public static async Task<RestoreResult> RunAsync(
        BackupRepository repository, BackupCluster cluster, RestoreOptions options, CancellationToken cancellation)
    {
        var models = cluster.Models.Select(model => model.Name).Where(name => name != BackupCluster.Settings).ToList();
        if (options.Model is { } only && !models.Contains(only))
        {
            throw new BackupFailure($"There is no model '{only}'. Use one of {string.Join(", ", models)}.");
        }

        var began = repository.Time.GetTimestamp();
        await repository.RequireBackupsAsync(options.BackupId, cancellation);
        var mark = await cluster.State.ReadRestoreMarkAsync(cancellation) is { } text ? RestoreMark.Parse(text) : null;
        if (mark?.IsResumedBy(options) == false)
        {
            throw new BackupFailure(
                $"The cluster is partly restored by another restore. Resume that one with {mark.Flags}, "
                + "give it up with --abandon, or restore into a new cluster.");
        }

        var run = new RestoreRun(repository, cluster, options) { _isPartial = mark is not null };
        return await run.GuardAsync(mark, began, cancellation);
    }

    /// <summary>Lets a cluster serve what an unfinished restore has written. Returns that restore's backup.</summary>
    public static async Task<string> AbandonAsync(BackupCluster cluster, CancellationToken cancellation)
    {
        var mark = await cluster.State.ReadRestoreMarkAsync(cancellation)
            ?? throw new BackupFailure("The cluster has no unfinished restore.");
        await cluster.State.WriteRestoreMarkAsync(null, cancellation);
        return RestoreMark.Parse(mark).BackupId;
    }

    /// <summary>Makes every failure say what state the cluster is in.</summary>
    private async Task<RestoreResult> GuardAsync(RestoreMark? mark, long began, CancellationToken cancellation)
    {
        try
        {
            return await RestoreAsync(mark, began, cancellation);
        }
        catch (Exception error) when (_isPartial)
        {
            var what = cancellation.IsCancellationRequested
                ? "The restore was interrupted." : error.Message.TrimEnd('.') + ".";
            throw new BackupFailure($"{what} The cluster is partly restored; the same command resumes the restore.", error)
            {
                Status = (error as BackupFailure)?.Status ?? 0,
            };
        }
        catch (BackupFailure failure)
        {
            var message = failure.Message.Contains('\n', StringComparison.Ordinal)
                ? $"{failure.Message}\nNothing was written."
                : $"{failure.Message.TrimEnd('.')}. Nothing was written.";
            throw new BackupFailure(message, failure) { Status = failure.Status };
        }
    }

    private async Task<RestoreResult> RestoreAsync(RestoreMark? resumed, long began, CancellationToken cancellation)
    {
        await using var lease = await Lease.TryTakeAsync(repository, "restore", cancellation);
        var target = (await cluster.Link.TopologyAsync(cancellation)).ClusterId.ToString();
        var mark = resumed ?? await ChooseAsync(target, cancellation);
        var manifest = await repository.ReadManifestAsync(mark.BackupId, cancellation);
        var backup = manifest.Summary();
        if (backup.ClusterId != mark.ClusterId || (options.Cluster is { } named && !backup.IsOf(named)))
        {
            throw new BackupFailure(
                $"The restore began with a backup {backup.Id} of another cluster. Use that repository and cluster.");
        }

        var models = await TargetsAsync(backup, cancellation);
        var plan = await RestorePlan.CheckAsync(repository, manifest, mark, options.Progress, cancellation);
        var changed = plan.Changes.Where(entry => entry.Value.Count > 0).Select(entry => entry.Key);
        if (changed.Except(models.Select(model => model.Name)).FirstOrDefault() is { } off)
        {
            throw Off(off);
        }

        using var writer = new ModelRestore(repository, cluster.Clock, plan, options);
        if (resumed is null)
        {
            foreach (var model in models)
            {
                await model.CheckTargetAsync(writer.SourceOf(model.Name), cancellation);
            }

            // The check may have taken long, and a client may have written meanwhile.
            await RefuseDataAsync(models, cancellation);
        }

        // Also when it resumes, because the mark may not have reached every node.
        _isPartial = true;
        await cluster.State.WriteRestoreMarkAsync(mark.Encode(), cancellation);
        await (resumed is null ? RefuseLateDataAsync(models, cancellation) : Task.CompletedTask);

        repository.Say($"{(resumed is null ? "Restoring" : "Resuming the restore of")} the backup {backup.Id}"
            + (mark.UntilMs is { } until ? $" up to {UnixTime.Text(until)}." : "."));
        List<RestoredModel> restored = [];
        foreach (var model in models.Where(model => model.Name != BackupCluster.Settings))
        {
            restored.Add(await writer.RunAsync(model, model.RestoreAsync, cancellation));
        }

        foreach (var model in models)
        {
            await model.ActivateAsync(cancellation);
        }

        // The settings can end the login, so they come last, and their restore clears the mark.
        var settings = models.Find(model => model.Name == BackupCluster.Settings);
        if (settings is not null)
        {
            var origin = new Lineage(backup.ClusterId, plan.RecoveryPointMs, cluster.Clock.EarliestMs, Follows: false);
            await cluster.State.WriteOriginAsync(origin, cancellation);
        }

        await (settings is null ? cluster.State.WriteRestoreMarkAsync(null, cancellation)
            : writer.RunAsync(settings, settings.RestoreAsync, cancellation));
        return new(
            backup, mark.UntilMs, restored, settings is not null, resumed is not null, plan.Segments,
            repository.Time.GetElapsedTime(began), plan.RecoveryPointMs);
    }

    private async Task<RestoreMark> ChooseAsync(string target, CancellationToken cancellation)
    {
        var inventory = await Inventory.ReadAsync(repository, options.BackupId, null, cancellation);
        var (backup, untilMs) = new RestorePoints(inventory).Choose(options, target);
        return new(backup.Id, backup.ClusterId, untilMs, options.Model, options.UntilMs == RestoreRequest.Latest);
    }

    private static BackupFailure Off(string model) =>
        new($"The model {model} is off in the target. Turn it on, or restore the others one by one with --model.");

    private static async Task RefuseDataAsync(List<IModelBackup> models, CancellationToken cancellation)
    {
        foreach (var model in models)
        {
            if (await model.HasDataAsync(cancellation))
            {
                throw new BackupFailure(
                    $"The target is not empty: it has data of the model {model.Name}. Restore into a new cluster.");
            }
        }
    }

    /// <summary>Takes the mark back if a client has written just before it was in force.</summary>
    private async Task RefuseLateDataAsync(List<IModelBackup> models, CancellationToken cancellation)
    {
        try
        {
            await RefuseDataAsync(models, cancellation);
        }
        catch (BackupFailure)
        {
            await cluster.State.WriteRestoreMarkAsync(null, cancellation);
            _isPartial = false;
            throw;
        }
    }

    /// <summary>The models to write. One that is off in the target is left out if the backup has nothing of it.</summary>
    private async Task<List<IModelBackup>> TargetsAsync(BackupSummary backup, CancellationToken cancellation)
    {
        if (options.Model is { } only && !backup.Has(only))
        {
            throw RestorePoints.Lacks(backup, only);
        }

        List<IModelBackup> models = [];
        foreach (var stored in backup.Models.Where(model => (options.Model ?? model.Name) == model.Name))
        {
            var model = cluster.Models.FirstOrDefault(model => model.Name == stored.Name)
                ?? throw new BackupFailure(
                    $"The backup has the model {stored.Name}, which this release does not know. Use a newer trefoil.");
            if (await model.IsOnAsync(cancellation))
            {
                models.Add(model);
            }
            else if (stored.Items > 0 || options.Model is not null)
            {
                throw Off(model.Name);
            }
            else
            {
                repository.Say(
                    $"The model {model.Name} is off in the target and has no items in the backup, so it is left out.");
            }
        }

        await RefuseDataAsync(_isPartial ? [] : models, cancellation);
        return models;
    }
}
