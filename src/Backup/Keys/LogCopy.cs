using Trefoil.Backup.Models;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Backup.Keys;

/// <summary>Copies the log that a standalone cluster writes while its tables are copied.</summary>
/// <remarks>
/// One record may change several tables, which are copied at different times. Replaying this log on the copies gives
/// all of them at one position. The part's records are <see cref="ChangeRecord"/>s, and its note is empty.
/// </remarks>
internal sealed class LogCopy(IClusterLink link, TimeProvider time)
{
    public const string PartName = "log";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>Only for its moves.</summary>
    private readonly ShardHistory _history = new(0);

    private long _order;

    /// <summary>Runs <paramref name="export"/>, which copies the tables.</summary>
    public async Task RunAsync(
        ISnapshotWriter snapshot, Func<CancellationToken, Task<PartExport[]>> export, CancellationToken cancellation)
    {
        await using var part = snapshot.BeginUnlimited(PartName);
        var step = await link.RetryAsync(topology => ReadAsync(topology, null, cancellation), cancellation);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var exported = export(stop.Token);
        try
        {
            while (!exported.IsCompleted || PositionOf(step.Place).IsBefore(Newest(await exported, step.Place.Shard)))
            {
                if (!step.HasMore)
                {
                    await Task.WhenAny(exported, Task.Delay(Pause, time, stop.Token));
                }

                step = await link.RetryAsync(topology => ReadAsync(topology, step.Place, cancellation), cancellation);
                if (!step.Record.IsEmpty)
                {
                    _history.Follow(new(step.Record.Span), untilMs: null, spill: null, ref _order);
                    await part.AddAsync(step.Record, items: 0, cancellation);
                }
            }
        }
        finally
        {
            await stop.CancelAsync();
            await ((Task)exported).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        _ = OwnerIn(await link.RetryAsync(_ => link.TopologyAsync(cancellation), cancellation));
        RequireMovedValues(await exported);
        await part.CompleteAsync(default, cancellation);
    }

    private static LogPosition Newest(PartExport[] exports, NodeId shard) =>
        exports.Select(export => export.NewestOf(shard)).Aggregate(LogPosition.Later);

    private static LogPosition PositionOf(LogPlace place) => new(place.Epoch.Epoch, place.Lsn);

    private static NodeRecord OwnerIn(Topology topology) => !topology.IsStandalone()
        ? throw new BackupFailure("The cluster became sharded during the backup. Run it again.")
        : topology.OwnerOf(0) ?? throw new BackupFailure("The keys have no primary.") { IsTransient = true };

    /// <summary>A primary logs moved values in full while it is asked for copies. A new one, or one that was not asked
    /// for a while, does not know of the backup.</summary>
    private void RequireMovedValues(PartExport[] exports)
    {
        var runs = exports.SelectMany(export => export.Runs);
        foreach (var run in runs.Where(run => run is { Section: not null, IsServed: true }))
        {
            _history.Start(run);
        }

        if (_history.HasMissedValue)
        {
            throw new BackupFailure(
                "The backup missed a large key that was renamed or moved after a failover or a stall. Run it again.");
        }
    }

    /// <summary>Without a place, finds the end of the log.</summary>
    private async Task<ShardStep> ReadAsync(Topology topology, LogPlace? place, CancellationToken cancellation)
    {
        var owner = OwnerIn(topology);
        place ??= new LogPlace(KeyCallNames.ShardOf(owner), LogStart.Now);
        var step = await KeyChanges.ReadShardAsync(link, topology, owner, place, KeyChanges.BatchBytes, cancellation);
        return step.Gap is null ? step
            : throw new BackupFailure($"The writes made during the backup cannot be read, for the {step.Gap.Reason}.");
    }
}
