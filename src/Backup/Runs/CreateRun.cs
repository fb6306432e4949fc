using Trefoil.Backup.Repository;
using Trefoil.Sharding;

namespace Trefoil.Backup.Runs;

/// <summary>Takes one backup of a whole cluster.</summary>
internal static class CreateRun
{
    private const string Kind = "backup";

    public static async Task<CreateResult> RunAsync(
        BackupRepository repository, BackupCluster cluster, CreateOptions options, CancellationToken cancellation)
    {
        var topology = await cluster.Link.TopologyAsync(cancellation);
        if (await cluster.State.ReadRestoreMarkAsync(cancellation) is not null)
        {
            throw new BackupFailure("The cluster is partly restored, so it is not backed up. Finish the restore first.");
        }

        if (ClusterRole.Of(topology).Kind == RoleKind.Copying)
        {
            throw new BackupFailure("The cluster is a standby that is still copying, so it is not backed up yet.");
        }

        await using var lease = await Lease.TakeAsync(repository, Kind, cancellation);
        await using var uploads = new ChunkUploads(
            repository, await repository.ChunkHashesAsync(cancellation), cancellation);
        var clusterId = topology.ClusterId.ToString();
        var first = ClusterArchive.FirstNeeded(await new ClusterArchive(repository, clusterId).NewestAsync(cancellation));
        var previous = await repository.NewestBackupAsync(clusterId, cancellation) is { } newest
            ? (await repository.ReadManifestAsync(newest.Id, cancellation)).Models
            : [];
        var limit = new RateLimit(options.BytesPerSecond, repository.Time);
        var begin = repository.NowMs;
        List<ManifestModel> models = [];
        foreach (var model in cluster.Models)
        {
            if (await model.IsOnAsync(cancellation))
            {
                var snapshot = new SnapshotWriter(
                    uploads, limit, new(RunPhase.Export, model.Name, options.Progress),
                    previous.Where(old => old.Name == model.Name).SelectMany(old => old.Parts));
                await model.ExportAsync(snapshot, cancellation);
                models.Add(new(model.Name, snapshot.Parts));
            }
        }

        var end = Math.Max(begin, repository.NowMs);
        await uploads.FinishAsync();
        var manifest = new Manifest(
            Manifest.CurrentFormat, UnixTime.Id(begin), topology.ClusterName, clusterId, begin, end, first, models);
        manifest = await CommitAsync(repository, lease, manifest, cancellation);
        await cluster.State.ReportAsync(new(begin, 0, 0), cancellation);
        return new(manifest.Summary(), uploads.Count, uploads.Bytes);
    }

    /// <summary>Writes the manifest. If the lease ran out, a prune may have removed chunks, so they are looked for.</summary>
    private static async Task<Manifest> CommitAsync(
        BackupRepository repository, Lease lease, Manifest manifest, CancellationToken cancellation)
    {
        await using var again = lease.IsHeld ? null : await Lease.TakeAsync(repository, Kind, cancellation);
        if (again is not null && !await IsWholeAsync(repository, manifest, cancellation))
        {
            throw Pruned();
        }

        var (id, number) = (manifest.Id, 1);
        while (!await repository.ClaimAsync(Layout.Manifest(manifest.Id), manifest.Encode(), cancellation))
        {
            manifest = manifest with { Id = $"{id}-{++number}" };
        }

        await using var after = (again ?? lease).IsHeld ? null : await Lease.TakeAsync(repository, Kind, cancellation);
        if (after is not null && !await IsWholeAsync(repository, manifest, cancellation))
        {
            await repository.DeleteAsync(Layout.Manifest(manifest.Id), cancellation);
            throw Pruned();
        }

        return manifest;
    }

    private static async Task<bool> IsWholeAsync(
        BackupRepository repository, Manifest manifest, CancellationToken cancellation) =>
        (await repository.ChunkHashesAsync(cancellation)).IsSupersetOf(manifest.Chunks());

    private static BackupFailure Pruned() =>
        new("The backup could not renew its lease, and a prune removed some of its chunks. No backup was made; run it again.");
}
