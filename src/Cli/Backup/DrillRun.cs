using System.Security.Cryptography;
using Trefoil.Admin.Snapshots;
using Trefoil.Backup;
using Trefoil.Backup.Repository;
using Trefoil.Backup.Runs;
using Trefoil.Cli.Assert;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Demo;
using Trefoil.Cli.Local;
using Trefoil.Cli.Output;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Storage.Files;

namespace Trefoil.Cli.Backup;

/// <summary>Restores into temporary local nodes, and always removes them afterwards.</summary>
/// <remarks>They hold real data, so their directory and ports are closed to other users of the machine.</remarks>
internal sealed class DrillRun(BackupSession session, int nodes, TimeProvider time)
{
    private const string Prefix = "trefoil-drill-";

    private readonly string _password = RandomNumberGenerator.GetHexString(32);

    private ServerAccess Access => new(new() { Password = () => _password });

    /// <summary>Runs in a new directory under <paramref name="parent"/>, or under the temporary directory.</summary>
    public async Task<BackupOutcome> RunAsync(string? parent, RestoreOptions options, CancellationToken cancellation)
    {
        await session.Repository.RequireBackupsAsync(options.BackupId, cancellation);
        var inventory = await Inventory.ReadAsync(session.Repository, options.BackupId, null, cancellation);
        new RestorePoints(inventory).Choose(options); // It fails before any node is started.
        string? path = null;
        try
        {
            path = MakeDirectory(parent);
            var (directory, failure) = DemoCluster.Create(path, nodes, time, mayTakeDefaultPorts: false);
            return directory is null
                ? BackupOutcome.Of(failure!)
                : await RestoreAsync(directory, inventory, options with { Scratch = path }, cancellation);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException
            || (error is ArgumentException && path is null))
        {
            return BackupOutcome.Of(CliFailure.Failed(Screen.Safe(
                $"the drill cannot use '{parent ?? Path.GetTempPath()}': {error.Message.TrimEnd('.')}. Pass another --dir.")));
        }
        finally
        {
            Remove(path);
        }
    }

    private static string MakeDirectory(string? parent)
    {
        var path = Path.Combine(
            Directory.CreateDirectory(parent ?? Path.GetTempPath()).FullName,
            Prefix + RandomNumberGenerator.GetHexString(12, lowercase: true));
        OwnerOnly.Create(path);
        return path;
    }

    private void Remove(string? path)
    {
        try
        {
            if (path is not null)
            {
                Directory.Delete(path, recursive: true);
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            session.Display.Say($"{path} may hold restored data, and could not be removed: {error.Message}");
        }
    }

    private async Task<BackupOutcome> RestoreAsync(
        LocalDirectory directory, Inventory inventory, RestoreOptions options, CancellationToken cancellation)
    {
        foreach (var node in directory.NodeDirectories)
        {
            node.Change(
            [
                ("requirepass", TomlText.Quote(_password)), ("secret", TomlText.Quote(_password)),
                ("replication_mode", TomlText.Quote("quorum")),

                // A backup does not record the limits that its nodes had.
                ("max_series_per_database", "0"), ("max_values_per_tag", "0"), ("max_fields_per_measurement", "30000"),
            ]);
        }

        var cluster = new LocalCluster(directory, attached: true, time) { Password = _password };
        var began = time.GetTimestamp();
        try
        {
            session.Display.Say($"starting {Say.Some(nodes, "node", "nodes")} in {directory.Path}");
            using var connection = new ClusterConnection(ApiOf(cluster.Nodes[0]), Access, time);
            if ((await cluster.StartAsync(cluster.Nodes, cancellation)
                ?? await Timeouts.RetryAsync(
                    () => MissingAsync(cluster, cancellation), time, cancellation)) is { } failure)
            {
                return BackupOutcome.Of(failure);
            }

            // The disaster is assumed to happen when the restore reads the repository's contents.
            var disasterMs = inventory.NowAt(await session.Repository.StoreTimeAsync(cancellation)).LatestMs;
            var result = await RestoreRun.RunAsync(session.Repository, connection.Cluster, options, cancellation);
            return RunOutcomes.OfDrill(
                result, nodes, time.GetElapsedTime(began),
                TimeSpan.FromMilliseconds(Math.Max(0, disasterMs - result.RecoveryPointMs)));
        }
        catch (BackupFailure failure) when (!cancellation.IsCancellationRequested)
        {
            var logs = cluster.Nodes.Where(node => node.RunningPid is null)
                .Select(node => $"\nNode {node.Index} has stopped. The end of its log:\n{node.LogTail()}");

            // Drop the advice to resume the restore.
            var cause = failure.InnerException as BackupFailure ?? failure;
            throw new BackupFailure($"the drill failed, and its nodes are removed: {cause.Message}{string.Concat(logs)}");
        }
        catch (BackupFailure)
        {
            throw new OperationCanceledException(cancellation); // A partly restored drill cannot be resumed.
        }
        finally
        {
            await cluster.KillAsync(cluster.Nodes, CancellationToken.None);
        }
    }

    private static Uri ApiOf(NodeDirectory node) => new UriBuilder("http", LocalCluster.Host, node.Ports.Api).Uri;

    /// <summary>Null once all nodes are ready and fully replicated, so that no data moves during the restore.</summary>
    private async Task<CliFailure?> MissingAsync(LocalCluster cluster, CancellationToken cancellation)
    {
        var copies = Math.Min(nodes, PlacementSettings.Copies);
        foreach (var node in cluster.Nodes)
        {
            using var client = new AssertClient(ApiOf(node), time, Access);
            var (bytes, failure) = await client.SendAsync(ClusterConnection.TopologyPath, [], "application/octet-stream", cancellation);
            var isPlaced = failure is null && Topology.TryDecode(bytes, out var topology) && topology.Machines.Count == nodes
                && topology.Shards.Any(shard => topology.SlotCountOf(shard.Primary) > 0 && shard.ReplicaSet.Count == copies)
                && topology.Ranges.Ranges.Concat(topology.TimeSeries.Ranges).All(range => range.Serving >= copies);
            if (!isPlaced || (await client.SendAsync("/readyz", null, "", cancellation)).Failure is not null)
            {
                return CliFailure.Failed($"node {node.Index} of the drill did not get ready. The end of its log:\n{node.LogTail()}");
            }
        }

        return null;
    }
}
