using Trefoil.Backup.Repository;
using Trefoil.Backup.Runs;

namespace Trefoil.Backup.Standby;

/// <summary>Makes sure that a standby has an archive of its own, which its former source can follow.</summary>
internal sealed class OwnArchive(BackupRepository repository, BackupCluster cluster)
{
    /// <summary>An archive that has the changes of so long ago is continued. An older one begins anew, with a
    /// gap.</summary>
    private const long CurrentMs = 30_000;

    private readonly ArchiveOptions _options = new();

    /// <summary>Returns a segment after which the archive gets every change from now on. If no archiver is running,
    /// this writes that segment, and the nodes hold the later changes for the next archiver.</summary>
    public async Task<long> EnsureAsync(CancellationToken cancellation)
    {
        var topology = await cluster.Link.TopologyAsync(cancellation);
        var (buffer, writer) = await ArchiveRun.ResumeAsync(repository, cluster, topology, _options, cancellation);
        var isCurrent = writer.Head is { } head && HasCursors(buffer)
            && cluster.Clock.EarliestMs - head.ThroughMs() < CurrentMs;
        if (!isCurrent)
        {
            foreach (var model in cluster.Models.Where(model => buffer.TrackOf(model.Name) is { IsOn: true }))
            {
                buffer.Switch(model.Name, isOn: false);
                buffer.Switch(model.Name, isOn: true);
            }

            // A hold covers only what comes after its beginning, so a second segment follows.
            await StoreAsync(buffer, writer, cancellation);
        }

        await (writer.Head!.IsStop ? StoreAsync(buffer, writer, cancellation) : Task.CompletedTask);
        return writer.Head.Sequence;
    }

    private bool HasCursors(ArchiveBuffer buffer) =>
        cluster.Models.All(model => buffer.TrackOf(model.Name) is not { IsOn: true, Cursor: [] });

    private async Task StoreAsync(ArchiveBuffer buffer, SegmentWriter writer, CancellationToken cancellation)
    {
        var pollers = cluster.Models.Select(
            model => new ChangePoller(repository, cluster, model, buffer, _options) { IsQuiet = true });
        await Task.WhenAll(pollers.Select(poller => poller.DrainAsync(cancellation)));
        if (!HasCursors(buffer))
        {
            throw new BackupFailure("Too few nodes of the standby answer to begin its archive.") { IsTransient = true };
        }

        buffer.Seal(isStop: true);
        await writer.FlushAsync(cancellation);
        await new HoldReporter(repository, cluster, writer).TellAllAsync(writer.Head!, cancellation);
    }
}
