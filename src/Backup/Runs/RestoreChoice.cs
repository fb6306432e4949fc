using Trefoil.Backup.Repository;

namespace Trefoil.Backup.Runs;

/// <summary>Picks the backup and the time for a restore.</summary>
internal sealed class RestoreChoice(BackupRepository repository, RestoreOptions options, CancellationToken cancellation)
{
    private const string SeeList = "'trefoil backup list' shows what can be restored.";

    /// <param name="targetId">The id of the cluster that is restored into.</param>
    public async Task<RestoreMark> ChooseAsync(string targetId)
    {
        List<(string Id, BackupFailure Failure)> unreadable = [];
        var backups = await repository.ReadBackupsAsync(
            await repository.RequireBackupsAsync(options.BackupId, cancellation),
            (id, failure) => unreadable.Add((id, failure)), null, cancellation);

        // A timer or an archiver may have backed up the new, empty cluster already.
        if (backups.Exists(backup => backup.ClusterId != targetId))
        {
            backups.RemoveAll(backup => backup.ClusterId == targetId && backup.Models.All(model => model.Items == 0));
        }

        if (options.UntilMs == RestoreOptions.Latest)
        {
            backups = await OfActiveClustersAsync(backups);
        }

        var limit = options.UntilMs ?? long.MaxValue;
        var chosen = backups.FindLast(backup => backup.EndMs <= limit);
        foreach (var (id, failure) in unreadable.Where(entry => string.CompareOrdinal(entry.Id, chosen?.Id) > 0))
        {
            if (chosen is null || string.CompareOrdinal(id.Split('-')[0], UnixTime.Id(limit)) <= 0)
            {
                throw new BackupFailure($"{failure.Message} Name another backup with --backup.");
            }
        }

        if (chosen is null)
        {
            throw new BackupFailure(
                $"{UnixTime.Text(limit)} is before the end of the backup {backups[0].Id}, "
                + $"{UnixTime.Text(backups[0].EndMs)}. {SeeList}");
        }

        var (pick, until) = options.UntilMs switch
        {
            null => (chosen, null),
            RestoreOptions.Latest => await LatestAsync(chosen, backups),
            _ => (await ReachingAsync(chosen, backups, limit), limit),
        };
        return new(pick.Id, pick.ClusterId, until, options.Model, options.UntilMs == RestoreOptions.Latest);
    }

    public static BackupFailure Crossing(BackupSummary backup, string model, TrackGap gap) => new(
        $"The restore cannot cross a gap: after the backup {backup.Id}, {gap.Describe(model)}. "
        + (gap.FromMs >= backup.EndMs ? $"Use --until {UnixTime.Text(gap.FromMs)} or earlier. "
            : "Pass --backup without --until for the backup alone. ")
        + SeeList);

    /// <summary>A standby may share the repository with its source, and its newest backup may have older data.</summary>
    private async Task<List<BackupSummary>> OfActiveClustersAsync(List<BackupSummary> backups)
    {
        var clusters = backups.GroupBy(backup => backup.ClusterId).ToList();
        HashSet<string> passive = [];
        foreach (var own in clusters.Count > 1 ? clusters : [])
        {
            if ((await HistoryAsync(own.Last())).Head is { IsPassive: true })
            {
                passive.Add(own.Key);
            }
        }

        return passive.Count < clusters.Count ? backups.FindAll(backup => !passive.Contains(backup.ClusterId)) : backups;
    }

    private string[] ModelsOf(BackupSummary backup) => options.Model switch
    {
        null => [.. backup.Models.Select(model => model.Name)],
        var model => [model],
    };

    private Task<ArchiveHistory> HistoryAsync(BackupSummary backup) =>
        new ClusterArchive(repository, backup.ClusterId).HistoryAsync(backup.BeginMs, cancellation);

    private async Task<(BackupSummary, long?)> LatestAsync(BackupSummary newest, List<BackupSummary> backups)
    {
        var history = await HistoryAsync(newest);
        var through = history.ThroughMs(ModelsOf(newest));
        if (history.Newest > (history.Head?.Sequence ?? 0))
        {
            throw new BackupFailure($"{Faults.Join(history.Problems)} " + (through >= newest.EndMs
                ? $"Use --until {UnixTime.Text(through)} or earlier." : "Pass --backup without --until for the backup alone."));
        }

        if (through >= newest.EndMs)
        {
            var (model, gap) = history.GapAfter(newest, ModelsOf(newest));
            return gap is null ? (newest, through) : gap.FromMs == 0 ? (newest, null) : throw Crossing(newest, model, gap);
        }

        // The archive ends while the newest backup ran, so an earlier one may reach further than its begin.
        var earlier = backups.FindLast(backup => backup.ClusterId == newest.ClusterId && backup.EndMs <= through);
        return through > newest.BeginMs && earlier is not null
            && (await HistoryAsync(earlier)).ReachMs(earlier, ModelsOf(earlier)) >= through
            ? (earlier, through) : (newest, null);
    }

    /// <summary>Of each cluster's newest backup before a time, the only one whose archive reaches that time.</summary>
    private async Task<BackupSummary> ReachingAsync(BackupSummary newest, List<BackupSummary> backups, long until)
    {
        List<BackupSummary> reaching = [];
        var clusters = backups.Where(backup => backup.EndMs <= until).GroupBy(backup => backup.ClusterId);
        foreach (var backup in clusters.Select(own => own.Last()))
        {
            if ((await HistoryAsync(backup)).ReachMs(backup, ModelsOf(backup)) >= until)
            {
                reaching.Add(backup);
            }
        }

        if (reaching.Count > 1)
        {
            throw new BackupFailure(
                $"Several clusters were archived at {UnixTime.Text(until)}. Choose one with --backup: "
                + $"{string.Join(", ", reaching.Select(backup => $"{backup.Id} (cluster {backup.ClusterId})"))}.");
        }

        return reaching is [var only] ? only : throw Unreachable(newest, await HistoryAsync(newest), until);
    }

    private BackupFailure Unreachable(BackupSummary backup, ArchiveHistory history, long until)
    {
        if (options.Model is { } only && !backup.Has(only))
        {
            return RestorePlan.Lacks(backup, only);
        }

        var through = history.ThroughMs(ModelsOf(backup));
        return history.GapAfter(backup, ModelsOf(backup)) is (var model, { } gap) && gap.FromMs < until
            ? Crossing(backup, model, gap)
            : new($"{Faults.Join(history.Problems)} ".TrimStart() + (through < backup.EndMs
                ? $"No archive continues the backup {backup.Id}, so {UnixTime.Text(until)} cannot be restored. "
                    + "Pass --backup without --until for the backup alone."
                : $"{UnixTime.Text(until)} is after the end of the archive, {UnixTime.Text(through)}. "
                    + "Use that time or --until latest."));
    }
}
