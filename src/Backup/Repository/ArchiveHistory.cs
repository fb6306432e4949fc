namespace Trefoil.Backup.Repository;

/// <summary>How far the archive of one cluster reaches, and where it is broken.</summary>
/// <param name="Newest">The number of the newest segment; 0 if there is none.</param>
/// <param name="Head">The newest intact header.</param>
/// <param name="Gaps">Of each model, newest first.</param>
/// <param name="Problems">The damage that was met.</param>
internal sealed record ArchiveHistory(
    long Newest, SegmentHeader? Head, IReadOnlyList<(string Model, TrackGap Gap)> Gaps, IReadOnlyList<string> Problems)
{
    public static ArchiveHistory None { get; } = new(0, null, [], []);

    /// <summary>Newest first. Segments of releases up to 0.5 have none.</summary>
    public IReadOnlyList<Term> Terms { get; init; } = [];

    /// <summary>When the newest segment was stored, by the store's clock.</summary>
    public DateTimeOffset StoredAt { get; init; }

    /// <summary>The newest segment cannot be read.</summary>
    public bool LacksHead => Newest > (Head?.Sequence ?? 0);

    /// <summary>The periods in which the cluster took its own writes, so that the archive's times are theirs.</summary>
    public IEnumerable<(long FromMs, long ToMs)> OwnPeriods() => Terms.Count == 0
        ? Head is { IsPassive: true } ? [] : [(0, long.MaxValue)]
        : Terms.Where(term => !term.Lineage.Follows)
            .Select(term => (term.FromMs, term == Terms[0] ? long.MaxValue : term.ToMs));

    public bool WasOwn(long atMs) => OwnPeriods().Any(period => period.FromMs <= atMs && atMs <= period.ToMs);

    public long ThroughMs(IEnumerable<string> models) =>
        models.Select(model => Head?.TrackOf(model)?.ThroughMs ?? 0).DefaultIfEmpty().Min();

    /// <summary>The first gap of these models that a backup does not cover.</summary>
    public (string Model, TrackGap? Gap) GapAfter(BackupSummary backup, IEnumerable<string> models) => Gaps
        .Where(entry => models.Contains(entry.Model) && !entry.Gap.IsCoveredBy(backup))
        .OrderBy(entry => entry.Gap.FromMs).FirstOrDefault();

    /// <summary>The last time to which the archive continues a backup; earlier than its end if it does not.</summary>
    public long ReachMs(BackupSummary backup, IEnumerable<string> models) =>
        Math.Min(ThroughMs(models), GapAfter(backup, models).Gap?.FromMs ?? long.MaxValue);

    public long ReachMs(BackupSummary backup) => ReachMs(backup, backup.Models.Select(model => model.Name));

    /// <summary>The first segment whose changes of a model are restored after a backup.</summary>
    public long FirstSegment(BackupSummary backup, string model) => Gaps
        .Where(entry => entry.Model == model && entry.Gap.IsCoveredBy(backup))
        .Select(entry => entry.Gap.Sequence).Append(backup.FirstSegment).Max();
}
