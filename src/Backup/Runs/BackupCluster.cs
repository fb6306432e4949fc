using Trefoil.Backup.Claims;
using Trefoil.Backup.Keys;
using Trefoil.Backup.Models;
using Trefoil.Backup.Points;
using Trefoil.Backup.Settings;

namespace Trefoil.Backup.Runs;

/// <summary>The cluster that a run reads or writes.</summary>
/// <param name="Link">For the cluster's id and name.</param>
/// <param name="Models">All models, also those that are off, and the one named <see cref="Settings"/>.</param>
/// <param name="State">The restore mark and the metrics.</param>
internal sealed record BackupCluster(IClusterLink Link, IReadOnlyList<IModelBackup> Models, IClusterState State)
{
    /// <summary>The model of users and cluster settings.</summary>
    public const string Settings = "cluster";

    public static BackupCluster Of(IClusterLink link, TimeProvider time) => new(
        link,
        [new KeyBackup(link, time), new ClaimBackup(link, time), new PointBackup(link, time), new SettingsBackup(link, time)],
        new ClusterState(link));
}
