using Trefoil.Backup.Models;
using Trefoil.Backup.Repository;
using Trefoil.Sharding;

namespace Trefoil.Backup.Runs;

/// <summary>Archives the changes of a cluster until it is stopped, and takes the base backups that they need.</summary>
internal sealed class ArchiveRun(
    BackupRepository repository, BackupCluster cluster, ArchiveOptions options, SegmentWriter writer)
{
    /// <summary>In idle intervals: how often it looks for a newer backup, and the longest pause after a failure.</summary>
    private const int LookIntervals = 12;

    private volatile BackupSummary? _backup;
    private volatile bool _hasLooked;

    /// <summary>Returns after <paramref name="stop"/>, once all that was read is stored.</summary>
    public static async Task<ArchiveResult> RunAsync(
        BackupRepository repository, BackupCluster cluster, ArchiveOptions options, CancellationToken stop)
    {
        ArchiveBuffer buffer;
        SegmentWriter writer;
        try
        {
            var topology = await cluster.Link.TopologyAsync(stop);
            (buffer, writer) = await ResumeAsync(repository, cluster, topology, options, stop);
            repository.Say($"Archiving the cluster {topology.ClusterName} to {repository.Location}"
                + (writer.Head?.ThroughMs() is > 0 and var throughMs ? $", from {UnixTime.Text(throughMs)}." : "."));
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return new(0, 0, 0);
        }

        var run = new ArchiveRun(repository, cluster, options, writer);
        var pollers = cluster.Models
            .Select(model => new ChangePoller(repository, cluster, model, buffer, options)).ToList();
        var polls = pollers.Select(Func<CancellationToken, Task> (poller) => poller.RunAsync);
        var holds = new HoldReporter(repository, cluster, writer);
        var role = new RoleWatch(repository, cluster, buffer, options.IdleInterval);
        await RunAllAsync(
            [.. polls, writer.RunAsync, holds.RunAsync, run.CoverAsync, run.ReportAsync, role.RunAsync], stop);
        await run.StopAsync(pollers, buffer);
        return new(writer.Segments, writer.Bytes, writer.Head?.ThroughMs() ?? 0);
    }

    /// <summary>Finds where the archive ends.</summary>
    public static async Task<(ArchiveBuffer, SegmentWriter)> ResumeAsync(
        BackupRepository repository, BackupCluster cluster, Topology topology, ArchiveOptions options,
        CancellationToken cancellation)
    {
        var id = topology.ClusterId.ToString();
        var archive = new ClusterArchive(repository, id);
        await repository.IdAsync(cancellation);

        // The numbers of lost segments are not used again, since a restore from that backup would skip them.
        var seen = ClusterArchive.SeenBy((await repository.NewestBackupAsync(id, cancellation))?.Summary());
        var newest = Math.Max(await archive.NewestAsync(cancellation), seen);
        List<string> damage = [];
        var (head, checksum) = await archive.HeaderAsync(newest, damage, cancellation);
        damage.ForEach(repository.Say);

        // No restore can pass a damaged segment, so the cursors start again, which is a gap.
        var tracks = (head?.Tracks ?? []).Select(track => damage.Count > 0 ? track with { Cursor = [] } : track);
        var buffer = new ArchiveBuffer(id, newest, tracks, new(head));
        foreach (var model in cluster.Models)
        {
            buffer.Switch(model.Name, await model.IsOnAsync(cancellation));
        }

        buffer.IsPassive = !ClusterRole.Of(topology).IsActive;
        return (buffer, new(repository, cluster.Clock, buffer, options, head, damage.Count > 0 ? null : checksum));
    }

    /// <summary>Runs endless loops until the stop, or until one fails.</summary>
    private static async Task RunAllAsync(Func<CancellationToken, Task>[] loops, CancellationToken stop)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task[] running = [.. loops.Select(loop => Task.Run(() => loop(end.Token), CancellationToken.None))];
        var first = await Task.WhenAny(running);
        var wasStopped = stop.IsCancellationRequested;
        await end.CancelAsync();
        await Task.WhenAll(running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!wasStopped)
        {
            await first;
        }
    }

    private async Task StopAsync(List<ChangePoller> pollers, ArchiveBuffer buffer)
    {
        // Too early to know that no other archiver runs, whose next segment this one would take.
        if (writer.Segments == 0 && cluster.Clock.EarliestMs < writer.YieldUntilMs)
        {
            return;
        }

        using (var reading = new CancellationTokenSource(options.StopPatience, repository.Time))
        {
            await Task.WhenAll(pollers.Select(poller => poller.DrainAsync(reading.Token)))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        buffer.Seal(isStop: true);
        using var writing = new CancellationTokenSource(options.StopPatience, repository.Time);
        try
        {
            await writer.FlushAsync(writing.Token);
        }
        catch (Exception error) when (error is BackupFailure or OperationCanceledException)
        {
            throw new BackupFailure(
                $"{(error is BackupFailure ? error.Message : $"{repository.Location} does not answer.")} The last changes "
                + "were not stored. The next archiver reads them again if the nodes still have them.");
        }

        await cluster.State.ReportAsync(Report(), CancellationToken.None);
    }

    private BackupReport Report() => new(
        _backup?.BeginMs ?? 0, writer.Head?.ThroughMs() ?? 0,
        writer.Head?.Gaps().Where(gap => gap.FromMs > 0).Max(gap => (long?)gap.ToMs) ?? 0);

    /// <summary>Also repeats an unchanged report, for nodes that have restarted.</summary>
    private async Task ReportAsync(CancellationToken stop)
    {
        (BackupReport Report, long At) last = default;
        while (true)
        {
            // Before the first look for a backup, an old gap would seem open.
            var report = Report() is var now && _hasLooked ? now : now with { GapMs = 0 };
            if (report != default
                && (report != last.Report || repository.Time.GetElapsedTime(last.At) >= options.IdleInterval))
            {
                await cluster.State.ReportAsync(report, stop);
                last = (report, repository.Time.GetTimestamp());
            }

            await Task.Delay(options.PollInterval, repository.Time, stop);
        }
    }

    /// <summary>Takes a base backup whenever the archive continues none.</summary>
    private async Task CoverAsync(CancellationToken stop)
    {
        var (lookedAt, failures) = (0L, 0);
        while (true)
        {
            try
            {
                if (writer.Head is { } head && (!_hasLooked || NeedsBackup(head)
                    || repository.Time.GetElapsedTime(lookedAt) >= LookIntervals * options.IdleInterval))
                {
                    _backup = await FindBackupAsync(head.ClusterId, stop);
                    (_hasLooked, lookedAt) = (true, repository.Time.GetTimestamp());
                    if (NeedsBackup(head))
                    {
                        repository.Say("Taking a base backup.");
                        var limit = new CreateOptions { BytesPerSecond = options.BytesPerSecond };
                        _backup = (await CreateRun.RunAsync(repository, cluster, limit, stop)).Backup;
                        repository.Say($"The base backup {_backup.Id} is complete.");
                    }
                }

                failures = 0;
            }
            catch (BackupFailure failure)
            {
                failures = Math.Min(failures + 1, LookIntervals);
                repository.Say($"Cannot find or take a base backup; trying on. {failure.Message}");
            }

            await Task.Delay(
                failures == 0 ? options.PollInterval / 4 : failures * options.IdleInterval, repository.Time, stop);
        }
    }

    /// <summary>Releases up to 0.5 dated a backup by the clock of the machine that made it, which may have been
    /// fast.</summary>
    private async Task<BackupSummary?> FindBackupAsync(string id, CancellationToken stop)
    {
        var backup = (await repository.NewestBackupAsync(id, stop))?.Summary();
        if (backup is null || (backup.Lineage is null && backup.BeginMs > cluster.Clock.EarliestMs))
        {
            return null;
        }

        await cluster.State.NoteBackupAsync(repository.KnownId!.Value, backup.BeginMs, stop);
        return backup;
    }

    /// <summary>Only once all cursors run, and a backup that begins now would cover every gap.</summary>
    private bool NeedsBackup(SegmentHeader head) => writer.Segments > 0
        && head.Tracks.Where(track => track.IsOn)
            .All(track => track.Cursor.Length > 0 && track.Gap?.ToMs <= cluster.Clock.EarliestMs)
        && (head.Gaps().Any(gap => !gap.IsCoveredBy(_backup))
            || head.Tracks.Any(track => !track.IsOn && _backup?.Has(track.Model) == true
                && _backup.BeginMs < track.ThroughMs));
}
