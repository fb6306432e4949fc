namespace Trefoil.Backup.Repository;

/// <summary>What a verb asks to restore.</summary>
internal record RestoreRequest
{
    /// <summary>As <see cref="UntilMs"/>: as far as the repository reaches.</summary>
    public const long Latest = long.MaxValue;

    /// <summary>Null for the newest backup that ends before <see cref="UntilMs"/>.</summary>
    public string? BackupId { get; init; }

    /// <summary>A cluster's id, the beginning of that, or its name. Null lets the lineages decide.</summary>
    public string? Cluster { get; init; }

    /// <summary>A Unix time or <see cref="Latest"/>; null for the backup alone.</summary>
    public long? UntilMs { get; init; }

    /// <summary>Null for all models, with users and cluster settings.</summary>
    public string? Model { get; init; }
}

/// <summary>A backup, and the time up to which its cluster's archive is replayed; null for the backup alone.</summary>
internal sealed record RestorePoint(BackupSummary Backup, long? UntilMs);

/// <summary>Decides what can be restored, up to when, and from which objects. Pure: every verb asks it.</summary>
/// <remarks>What cannot be restored is a <see cref="BackupFailure"/> that says what can.</remarks>
internal sealed class RestorePoints(Inventory inventory)
{
    private const string SeeList = "'trefoil backup list' shows what can be restored.";
    private const string BackupAlone = "Pass --backup without --until for the backup alone.";

    public Succession Succession { get; } = new(inventory);

    /// <summary>Unusable backups, except those that were removed after a later one was taken.</summary>
    public IEnumerable<UnusableBackup> Losses => inventory.Unusable.Where(backup =>
        !backup.IsLost || backup.MayFollow(inventory.BackupsOf(backup.Receipt?.ClusterId ?? "").LastOrDefault()));

    public static BackupFailure Lacks(BackupSummary backup, string model) =>
        new($"The backup {backup.Id} has no {model}: that model was off when it was taken.");

    public static BackupFailure Crossing(BackupSummary backup, string model, TrackGap gap) => new(
        $"The restore cannot cross a gap: after the backup {backup.Id}, {gap.Describe(model)}. "
        + (gap.FromMs >= backup.EndMs ? $"Use --until {UnixTime.Text(gap.FromMs)} or earlier." : BackupAlone)
        + $" {SeeList}");

    /// <param name="request">What is asked for. If it names a backup, the inventory must have only that one.</param>
    /// <param name="target">The cluster that is written. A timer may have backed it up while it was empty.</param>
    public RestorePoint Choose(RestoreRequest request, string? target = null)
    {
        var clusters = Candidates(request, target);
        if (request.UntilMs is { } untilMs and not RestoreRequest.Latest)
        {
            return new(Reaching(request, clusters, untilMs), untilMs);
        }

        var cluster = ClusterFor(request, target);
        var newest = inventory.BackupsOf(cluster).LastOrDefault() ?? throw Unusable(Losses.Last());
        var point = request.UntilMs is null ? new(newest, null) : Latest(request, newest);
        var dataMs = DataMs(point);

        // The archive has all that a lost backup had, if it goes beyond that one's begin.
        var newer = inventory.Unusable.LastOrDefault(backup => backup.MayFollow(newest)
            && !(backup.IsLost && string.CompareOrdinal(UnixTime.Id(dataMs), backup.Id) > 0));
        var predatesTakeover = !IsNamed(request) && dataMs > 0 && dataMs <= Succession.LineageOf(cluster).SinceMs;
        return newer is not null ? throw Unusable(newer)
            : predatesTakeover ? throw Succession.Outdated(cluster)
            : dataMs > 0 ? point
            : throw new BackupFailure(
                $"The cluster {cluster} was in the middle of a copy or restore when it was archived last. {SeeList}");
    }

    /// <summary>The cluster whose newest data is meant.</summary>
    public string ClusterFor(RestoreRequest request, string? target = null) =>
        Candidates(request, target) is var clusters && IsNamed(request) ? clusters[0] : Succession.Newest(clusters);

    /// <summary>The newest point has every write that was acknowledged up to this time.</summary>
    public long DataMs(RestorePoint newest) => newest.UntilMs is not { } untilMs ? newest.Backup.DataMs
        : inventory.ArchiveOf(newest.Backup.ClusterId).Head!.AppliedMs ?? untilMs;

    /// <summary>The segments that a restore of the newest time reads, or will once the archive passes the
    /// backup.</summary>
    public IEnumerable<long> SegmentsAfter(BackupSummary backup)
    {
        var history = inventory.ArchiveOf(backup.ClusterId);
        var first = backup.Models.Min(model => history.FirstSegment(backup, model.Name));
        var last = Math.Max(history.Newest, ClusterArchive.SeenBy(backup));
        return Enumerable.InfiniteSequence(first, 1).TakeWhile(sequence => sequence <= last);
    }

    /// <summary>The times to which all models of a cluster can be restored, oldest first.</summary>
    public IEnumerable<RestoreWindow> WindowsOf(string cluster)
    {
        var history = inventory.ArchiveOf(cluster);
        List<RestoreWindow> windows = [];
        foreach (var backup in inventory.BackupsOf(cluster).OrderBy(backup => backup.EndMs))
        {
            if (windows is [.., var last] && backup.EndMs <= last.ToMs)
            {
                windows[^1] = last with { ToMs = Math.Max(last.ToMs, history.ReachMs(backup)) };
            }
            else
            {
                windows.Add(new(cluster, backup.EndMs, history.ReachMs(backup)));
            }
        }

        return from window in windows
               from period in history.OwnPeriods().Reverse()
               let own = new RestoreWindow(
                   cluster, Math.Max(window.FromMs, period.FromMs), Math.Min(window.ToMs, period.ToMs))
               where own.FromMs <= own.ToMs
               select own;
    }

    private static bool IsNamed(RestoreRequest request) => request is not { BackupId: null, Cluster: null };

    private static string[] ModelsOf(RestoreRequest request, BackupSummary backup) =>
        request.Model is { } only ? [only] : [.. backup.Models.Select(model => model.Name)];

    private static BackupFailure Unusable(UnusableBackup backup) =>
        new($"{backup.Failure.Message} Name another backup with --backup.");

    private List<string> Candidates(RestoreRequest request, string? target)
    {
        var clusters = inventory.Clusters.ToList();
        if (clusters.Count == 0)
        {
            throw inventory.Unusable is [.., var last]
                ? Unusable(last)
                : new BackupFailure($"{inventory.Location} has no complete backup. Check the path.");
        }

        if (request.Cluster is { } named)
        {
            return [Succession.Find(named)];
        }

        if (target is not null && clusters.Count > 1 && inventory.BackupsOf(target).All(backup => backup.IsEmpty))
        {
            clusters.Remove(target);
        }

        return clusters;
    }

    private RestorePoint Latest(RestoreRequest request, BackupSummary newest)
    {
        var history = inventory.ArchiveOf(newest.ClusterId);
        var through = history.ThroughMs(ModelsOf(request, newest));
        if (history.LacksHead)
        {
            throw new BackupFailure($"{Faults.Join(history.Problems)} "
                + (through >= newest.EndMs ? $"Use --until {UnixTime.Text(through)} or earlier." : BackupAlone));
        }

        if (through >= newest.EndMs)
        {
            var (model, gap) = history.GapAfter(newest, ModelsOf(request, newest));
            return gap is null ? new(newest, through)
                : gap.FromMs == 0 ? new(newest, null)
                : throw Crossing(newest, model, gap);
        }

        // The archive ends while the newest backup ran, so an earlier one may reach further than its begin.
        var earlier = inventory.BackupsOf(newest.ClusterId).LastOrDefault(backup => backup.EndMs <= through);
        var reaches = earlier is not null && history.ReachMs(earlier, ModelsOf(request, earlier)) >= through;
        return through > newest.BeginMs && reaches ? new(earlier!, through) : new(newest, null);
    }

    /// <summary>Of each cluster's newest backup before a time, the one whose cluster took the writes of that
    /// time.</summary>
    private BackupSummary Reaching(RestoreRequest request, List<string> clusters, long untilMs)
    {
        var backups = inventory.Backups.Where(backup => clusters.Contains(backup.ClusterId)).ToList();
        var bases = backups.Where(backup => backup.EndMs <= untilMs).Reverse()
            .DistinctBy(backup => backup.ClusterId).ToList();
        var reaching = bases.FindAll(backup =>
            inventory.ArchiveOf(backup.ClusterId).ReachMs(backup, ModelsOf(request, backup)) >= untilMs);
        var (until, own) = (UnixTime.Text(untilMs), reaching.FindAll(backup => WasActive(backup.ClusterId, untilMs)));
        if (own.Count > 1)
        {
            throw new BackupFailure(
                $"Several clusters were archived at {until}. {Succession.Choices(own.Select(backup => backup.ClusterId))}");
        }

        if (own is [var only])
        {
            return only;
        }

        if (reaching is [var passive, ..])
        {
            var dataMs = inventory.ArchiveOf(passive.ClusterId).Head!.DataMs();
            return dataMs < untilMs ? throw Beyond(untilMs, dataMs)
                : IsNamed(request) ? passive
                : throw new BackupFailure(
                    $"No cluster that took the writes of {until} is archived here. A standby or a replaced cluster "
                    + "can be restored as it was then, and may lack some. "
                    + Succession.Choices(reaching.Select(backup => backup.ClusterId)));
        }

        // A backup that cannot be read may be the one that reaches the time.
        var begun = inventory.Unusable.LastOrDefault(backup => backup.MayFollow(bases.FirstOrDefault())
            && string.CompareOrdinal(backup.Id.Split('-')[0], UnixTime.Id(untilMs)) <= 0);
        throw begun is not null || backups.Count == 0 ? Unusable(begun ?? inventory.Unusable[^1])
            : bases is [var newest, ..] ? Unreachable(request, newest, untilMs)
            : new($"{until} is before the end of the backup {backups[0].Id}, {UnixTime.Text(backups[0].EndMs)}. {SeeList}");
    }

    private bool WasActive(string cluster, long atMs) =>
        inventory.ArchiveOf(cluster).WasOwn(atMs) && !(inventory.Promotions.GetValueOrDefault(cluster)?.AtMs <= atMs);

    private static BackupFailure Beyond(long untilMs, long endMs, string damage = "") => new(
        $"{damage} {UnixTime.Text(untilMs)} is after the end of the archive, {UnixTime.Text(endMs)}. ".TrimStart()
        + "Use that time or --until latest.");

    private BackupFailure Unreachable(RestoreRequest request, BackupSummary backup, long untilMs)
    {
        if (request.Model is { } only && !backup.Has(only))
        {
            return Lacks(backup, only);
        }

        var history = inventory.ArchiveOf(backup.ClusterId);
        var (through, damage) = (history.ThroughMs(ModelsOf(request, backup)), Faults.Join(history.Problems));
        if (history.GapAfter(backup, ModelsOf(request, backup)) is (var model, { } gap) && gap.FromMs < untilMs)
        {
            return Crossing(backup, model, gap);
        }

        var alone = $"No archive continues the backup {backup.Id}, so {UnixTime.Text(untilMs)} cannot be restored.";
        return through >= backup.EndMs ? Beyond(untilMs, history.Head!.AppliedMs ?? through, damage)
            : new($"{damage} {alone} {BackupAlone}".TrimStart());
    }
}
