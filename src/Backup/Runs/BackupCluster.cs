using Trefoil.Backup.Claims;
using Trefoil.Backup.Keys;
using Trefoil.Backup.Models;
using Trefoil.Backup.Points;
using Trefoil.Backup.Repository;
using Trefoil.Backup.Settings;
using Trefoil.Sharding;

namespace Trefoil.Backup.Runs;

/// <summary>The cluster that a run reads or writes.</summary>
/// <param name="Link">For the cluster's id and name.</param>
/// <param name="Models">All models, also those that are off, and the one named <see cref="Settings"/>.</param>
/// <param name="State">The restore mark and the metrics.</param>
/// <param name="Clock">The cluster's time, which <paramref name="Link"/> sets with each topology that it reads.</param>
internal sealed record BackupCluster(
    IClusterLink Link, IReadOnlyList<IModelBackup> Models, IClusterState State, ClusterClock Clock)
{
    /// <summary>The model of users and cluster settings.</summary>
    public const string Settings = "cluster";

    public static BackupCluster Of(IClusterLink link, ClusterClock time) => new(
        link,
        [new KeyBackup(link, time), new ClaimBackup(link, time), new PointBackup(link, time), new SettingsBackup(link, time)],
        new ClusterState(link), time);

    /// <summary>Reads the topology, so that <see cref="ClusterClock.LatestMs"/> is after all that came before.</summary>
    public Task<Topology> LookAsync(CancellationToken cancellation) =>
        Link.RetryAsync(_ => Link.TopologyAsync(cancellation), cancellation);

    public async Task<ClusterWitness> WitnessAsync(BackupRepository repository, CancellationToken cancellation)
    {
        await repository.ConfirmAsync(cancellation);
        var backupMs = repository.KnownId is { } known ? await State.NoteBackupAsync(known, 0, cancellation) : 0;
        var topology = await LookAsync(cancellation);
        var (id, lineage) = (topology.ClusterId.ToString(), Lineage.Of(topology));
        return new(id, lineage is { Follows: true, Parent: { } source } ? source : id, Clock.LatestMs, backupMs);
    }
}
