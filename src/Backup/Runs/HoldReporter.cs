using Trefoil.Backup.Models;
using Trefoil.Backup.Repository;
using Trefoil.Storage.Files;
using SegmentHeader = Trefoil.Backup.Repository.SegmentHeader;

namespace Trefoil.Backup.Runs;

/// <summary>Tells every node how far the repository has its WALs, so that it keeps the rest.</summary>
/// <remarks>What was only read does not count, because it would be lost with this process.</remarks>
internal sealed class HoldReporter(BackupRepository repository, BackupCluster cluster, SegmentWriter writer)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>Also repeats an unchanged report, for new nodes and because a hold expires.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            if (writer.Head is { } head)
            {
                await TellAllAsync(head, stop);
            }

            await Task.Delay(Interval, repository.Time, stop);
        }
    }

    private IEnumerable<StoredLog> LogsIn(SegmentHeader head) => cluster.Models.SelectMany(model =>
        model is ILoggedModel logged && head.TrackOf(model.Name) is { Cursor: [_, ..] cursor }
            ? logged.LogsIn(cursor)
            : []);

    public async Task TellAllAsync(SegmentHeader head, CancellationToken stop)
    {
        try
        {
            var report = new HoldReport(repository.KnownId!.Value, [.. LogsIn(head)]).Encode();
            var nodes = (await cluster.Link.TopologyAsync(stop)).Machines;
            await Task.WhenAll(nodes.Select(node => cluster.Link.CallWithinAsync(
                node, "/v1/backup/" + HoldReport.Call, report, Patience, repository.Time, stop)));
        }
        catch (BackupFailure)
        {
            // A node that was not told keeps more than it must.
        }
    }
}
