namespace Trefoil.Backup.Repository;

/// <summary>Says what a repository can restore, from its manifests and a few segments.</summary>
internal static class Catalog
{
    public static async Task<Listing> ListAsync(BackupRepository repository, CancellationToken cancellation)
    {
        List<string> problems = [];
        List<RestoreWindow> windows = [];
        List<ListedGap> gaps = [];
        var backups = await repository.ReadBackupsAsync(
            await repository.BackupIdsAsync(cancellation), (_, failure) => problems.Add(failure.Message), null,
            cancellation);
        foreach (var own in backups.GroupBy(backup => backup.ClusterId))
        {
            var history = await new ClusterArchive(repository, own.Key).HistoryAsync(own.First().BeginMs, cancellation);
            problems.AddRange(history.Problems);
            windows.AddRange(WindowsOf(own, history));
            gaps.AddRange(history.Gaps
                .Where(entry => entry.Gap.FromMs > 0 && !entry.Gap.IsCoveredBy(own.First()))
                .Select(entry => new ListedGap(
                    own.Key, entry.Model, entry.Gap.FromMs, entry.Gap.ToMs, entry.Gap.Reason,
                    !entry.Gap.IsCoveredBy(own.Last()))));
        }

        return new(backups, [.. windows.OrderBy(window => window.FromMs)], [.. gaps.OrderBy(gap => gap.FromMs)], problems);
    }

    /// <summary>Checks the archive that was written last: its lag, and that a backup covers its gaps.</summary>
    public static async Task<ArchiveHealth> CheckArchiveAsync(
        BackupRepository repository, TimeSpan maxLag, CancellationToken cancellation)
    {
        SegmentHeader? head = null;
        List<string> problems = [];
        foreach (var cluster in await ClusterArchive.ClustersAsync(repository, cancellation))
        {
            var archive = new ClusterArchive(repository, cluster);
            var (header, _) = await archive.HeaderAsync(await archive.NewestAsync(cancellation), problems, cancellation);
            head = header?.WrittenMs > (head?.WrittenMs ?? 0) ? header : head;
        }

        if (head is null || head.ThroughMs() == 0)
        {
            return new(
                0, null, [.. problems, $"{repository.Store.Location} has no archive. Run 'trefoil backup archive'."]);
        }

        var lag = TimeSpan.FromMilliseconds(Math.Max(0, repository.NowMs - head.ThroughMs()));
        if (lag > maxLag)
        {
            problems.Add(
                $"The archive ends at {UnixTime.Text(head.ThroughMs())}: its lag is {lag.TotalSeconds:0.###} s, more than "
                + $"{maxLag.TotalSeconds:0.###} s. Check that 'trefoil backup archive' runs, and read its log.");
        }

        var backup = await repository.NewestBackupAsync(head.ClusterId, cancellation);
        problems.AddRange(head.Tracks
            .Where(track => track is { IsOn: true, Gap: { } gap } && !gap.IsCoveredBy(backup))
            .Select(track => $"No backup began after a gap: {track.Gap!.Describe(track.Model)}. Run 'trefoil backup create'."));
        return new(head.ThroughMs(), lag, problems);
    }

    private static List<RestoreWindow> WindowsOf(IEnumerable<BackupSummary> backups, ArchiveHistory history)
    {
        List<RestoreWindow> windows = [];
        foreach (var backup in backups.Where(backup => history.ReachMs(backup) >= backup.EndMs).OrderBy(backup => backup.EndMs))
        {
            if (windows is [.., var last] && backup.EndMs <= last.ToMs)
            {
                windows[^1] = last with { ToMs = Math.Max(last.ToMs, history.ReachMs(backup)) };
            }
            else
            {
                windows.Add(new(backup.ClusterId, backup.EndMs, history.ReachMs(backup)));
            }
        }

        return windows;
    }
}
