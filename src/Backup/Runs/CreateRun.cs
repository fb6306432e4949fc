using Trefoil.Backup.Models;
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
        var clusterId = topology.ClusterId.ToString();
        var previous = await repository.NewestBackupAsync(clusterId, cancellation);
        var orders = (await Receipt.ListAsync(repository, cancellation)).Select(receipt => receipt.Order);
        var after = (await repository.BackupIdsAsync(cancellation)).LastOrDefault("");
        await using var uploads = new ChunkUploads(
            repository, await ObjectListing.OfChunksAsync(repository, cancellation), previous?.ChunkSizes() ?? [],
            cancellation);
        var first = ClusterArchive.FirstNeeded(await new ClusterArchive(repository, clusterId).NewestAsync(cancellation));
        var lineage = await LookAsync(cluster, cancellation);
        var begin = cluster.Clock.EarliestMs;
        var snapshots = await ExportAsync(cluster, options, uploads, previous, cancellation);
        await LookAsync(cluster, cancellation);
        var end = Math.Max(begin, cluster.Clock.LatestMs);
        await uploads.FinishAsync();
        var manifest = new Manifest(
            Manifest.CurrentFormat, UnixTime.Id(begin), topology.ClusterName, clusterId, begin, end, first,
            snapshots.ConvertAll(each => new ManifestModel(each.Model, each.Snapshot.Parts)))
        {
            Order = orders.Append(previous?.Order ?? 0).Max() + 1,
            After = after,
            Lineage = lineage,
        };
        manifest = await CommitAsync(repository, lease, manifest, cancellation);
        await cluster.State.ReportAsync(new(begin, 0, 0), cancellation);
        await cluster.State.NoteBackupAsync(repository.KnownId!.Value, begin, cancellation);
        return new(manifest.Summary(), uploads.Count, uploads.Bytes);
    }

    private static async Task<Lineage> LookAsync(BackupCluster cluster, CancellationToken cancellation) =>
        Lineage.Of(await cluster.LookAsync(cancellation)) is var lineage && lineage != Lineage.Partial ? lineage
            : throw new BackupFailure("A restore or a standby's copy has begun in the cluster, so no backup was made.");

    private static async Task<List<(string Model, SnapshotWriter Snapshot)>> ExportAsync(
        BackupCluster cluster, CreateOptions options, ChunkUploads uploads, Manifest? previous,
        CancellationToken cancellation)
    {
        var limit = new RateLimit(options.BytesPerSecond, cluster.Clock);
        List<(string, SnapshotWriter)> snapshots = [];
        foreach (var model in cluster.Models)
        {
            if (await model.IsOnAsync(cancellation))
            {
                var parts = previous?.Models.FirstOrDefault(old => old.Name == model.Name)?.Parts ?? [];
                var snapshot =
                    new SnapshotWriter(uploads, limit, new(RunPhase.Export, model.Name, options.Progress), parts);
                await model.ExportAsync(snapshot, cancellation);
                snapshots.Add((model.Name, snapshot));
            }
        }

        return snapshots;
    }

    /// <summary>Writes the manifest, looks for its chunks, and then writes the receipt.</summary>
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
        if (!await IsWholeAsync(repository, manifest, cancellation))
        {
            await repository.DeleteAsync(Layout.Manifest(manifest.Id), cancellation);
            throw Pruned();
        }

        var receipt = new Receipt(manifest.Order, manifest.ClusterId, manifest.Id);
        await repository.CreateAsync(receipt.Name, default, cancellation);
        return manifest;
    }

    private static async Task<bool> IsWholeAsync(
        BackupRepository repository, Manifest manifest, CancellationToken cancellation) =>
        !(await ObjectListing.OfChunksAsync(repository, cancellation)).SuspectsOf(manifest).Any();

    private static BackupFailure Pruned() =>
        new("Some of the backup's chunks were removed or damaged while it ran, as by a prune that did not see its lease. "
            + "No backup was made; run it again.");
}
