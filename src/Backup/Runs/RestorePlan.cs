using Trefoil.Backup.Repository;

namespace Trefoil.Backup.Runs;

/// <summary>The objects that one restore needs, all of which were read and found intact.</summary>
/// <param name="Manifest">The backup.</param>
/// <param name="UntilMs">Null for the backup alone.</param>
/// <param name="Changes">For each model that is restored, the segments that hold changes of it.</param>
/// <param name="Segments">How many segments were checked.</param>
internal sealed record RestorePlan(
    Manifest Manifest, long? UntilMs, IReadOnlyDictionary<string, List<long>> Changes, long Segments)
{
    public bool IsLatest { get; init; }

    /// <inheritdoc cref="RestoreResult.RecoveryPointMs"/>
    public long RecoveryPointMs { get; init; }

    /// <summary>A change of users or settings has the time at which the archiver read it, which is up to one poll
    /// late. So the latest time also takes those of the segment that reaches it.</summary>
    public long? UntilMsOf(string model) =>
        IsLatest && UntilMs is not null && model == BackupCluster.Settings ? long.MaxValue : UntilMs;

    public static Task<RestorePlan> CheckAsync(
        BackupRepository repository, Manifest manifest, RestoreMark mark, Action<RunProgress>? progress,
        CancellationToken cancellation) =>
        CheckAsync(repository, manifest, mark, checksChunks: true, progress, cancellation);

    /// <summary>Reads only the segments, for a run that needs few of the chunks.</summary>
    public static Task<RestorePlan> CheckArchiveAsync(
        BackupRepository repository, Manifest manifest, RestoreMark mark, Action<RunProgress>? progress,
        CancellationToken cancellation) =>
        CheckAsync(repository, manifest, mark, checksChunks: false, progress, cancellation);

    private static async Task<RestorePlan> CheckAsync(
        BackupRepository repository, Manifest manifest, RestoreMark mark, bool checksChunks,
        Action<RunProgress>? progress, CancellationToken cancellation)
    {
        var verifier = new Verifier(
            repository, now => progress?.Invoke(new(RunPhase.Check, "", now.Objects, now.ExpectedObjects, now.Bytes)));
        var models = manifest.Models.Where(model => (mark.Model ?? model.Name) == model.Name).ToList();
        var changes = models.ToDictionary(model => model.Name, _ => new List<long>());
        var chunks = models.Where(_ => checksChunks).SelectMany(model => model.Chunks()).Distinct().ToList();
        var backup = manifest.Summary();
        var dataMs = mark.UntilMs is null ? backup.DataMs
            : await ScanAsync(repository, verifier, backup, mark, changes, cancellation);
        verifier.Expected = verifier.Segments + chunks.Count;
        await verifier.CheckChunksAsync(chunks, _ => "", cancellation);
        return verifier.Problems.Count == 0
            ? new(manifest, mark.UntilMs, changes, verifier.Segments) { IsLatest = mark.IsLatest, RecoveryPointMs = dataMs }
            : throw new BackupFailure($"The backup {manifest.Id} cannot be restored. {Faults.Join(verifier.Problems)}");
    }

    /// <summary>Reads the archive until every model has passed the time, and notes where its changes are.</summary>
    /// <returns>The recovery point, which is earlier than that time if the cluster was a standby.</returns>
    private static async Task<long> ScanAsync(
        BackupRepository repository, Verifier verifier, BackupSummary backup, RestoreMark mark,
        Dictionary<string, List<long>> changes, CancellationToken cancellation)
    {
        var history = await new ClusterArchive(repository, backup.ClusterId).HistoryAsync(backup.BeginMs, cancellation);
        var open = changes.Keys.ToDictionary(model => model, model => history.FirstSegment(backup, model));
        var sequences = Enumerable.InfiniteSequence(open.Values.Min(), 1).TakeWhile(sequence => sequence <= history.Newest);
        var (untilMs, dataMs) = (mark.UntilMs!.Value, backup.DataMs);
        await foreach (var segment in verifier.CheckSegmentsAsync(backup.ClusterId, sequences, cancellation))
        {
            dataMs = Math.Max(dataMs, segment.Header.ThroughMs() <= untilMs ? segment.Header.DataMs() : 0);
            foreach (var track in segment.Header.Tracks)
            {
                var hasChanges = !segment.ChangesOf(track.Model).IsEmpty;
                var isNeeded = open.TryGetValue(track.Model, out var first) ? segment.Header.Sequence >= first
                    : mark.Model is null && !backup.Has(track.Model) && track.IsOn && track.Gap?.ToMs < mark.UntilMs;
                if (isNeeded && track.Gap is { } gap && !gap.IsCoveredBy(backup) && gap.FromMs < mark.UntilMs)
                {
                    throw RestorePoints.Crossing(backup, track.Model, gap);
                }

                if (isNeeded && hasChanges)
                {
                    changes.GetValueOrDefault(track.Model)?.Add(segment.Header.Sequence);
                }

                if (isNeeded && track.ThroughMs >= mark.UntilMs)
                {
                    open.Remove(track.Model);
                }
            }

            if (open.Count == 0)
            {
                return history.WasOwn(untilMs) || segment.Header.Term is null ? untilMs : dataMs;
            }
        }

        verifier.Problems.Add($"The archive of {open.Keys.First()} does not reach {UnixTime.Text(untilMs)}.");
        return dataMs;
    }
}
