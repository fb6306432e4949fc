using Trefoil.Backup.Claims;
using Trefoil.Backup.Keys;
using Trefoil.Backup.Models;
using Trefoil.Backup.Points;
using Trefoil.Backup.Repository;

namespace Trefoil.Backup.Runs;

/// <summary><paramref name="Obstacle"/> says why the act cannot be undone; it is null if it can.</summary>
internal sealed record LoggedAct(string Model, DestructiveAct Act, string? Obstacle);

/// <summary>The acts of one cluster between two Unix times, oldest first.</summary>
/// <param name="FromMs">Where the search began.</param>
/// <param name="ToMs">All models are archived through this time.</param>
/// <param name="Acts">Those that the archive has.</param>
/// <param name="Gaps">Descriptions of the periods whose acts are unknown.</param>
/// <param name="Problems">The segments that could not be read.</param>
internal sealed record LogResult(
    long FromMs, long ToMs, IReadOnlyList<LoggedAct> Acts, IReadOnlyList<string> Gaps, IReadOnlyList<string> Problems);

/// <summary>Lists the destructive acts in a cluster's archive.</summary>
internal sealed class LogRun(
    BackupRepository repository, string? cluster, long sinceMs, Action<VerifyProgress>? progress)
{
    public async Task<LogResult> RunAsync(CancellationToken cancellation)
    {
        await repository.RequireBackupsAsync(null, cancellation);
        await using var lease = await Lease.TryTakeAsync(repository, "verify", cancellation);
        var inventory = await Inventory.ReadAsync(repository, null, null, cancellation);
        var id = new RestorePoints(inventory).ClusterFor(new() { Cluster = cluster });
        var (backups, history) = (inventory.BackupsOf(id).ToList(), inventory.ArchiveOf(id));
        if (backups.Count == 0 || history.Head is null)
        {
            throw new BackupFailure(
                $"{repository.Location} has no archive of the cluster {id}. 'trefoil backup archive' keeps one.");
        }

        var first = backups.FindLast(backup => backup.EndMs <= sinceMs) ?? backups[0];
        var readers = await BeginAsync(first, cancellation);
        var problems = await ReadAsync(first, history, readers, cancellation);
        var fromMs = Math.Max(sinceMs, first.BeginMs);
        var acts =
            from reader in readers
            from act in reader.Acts
            where act.AtMs >= fromMs
            orderby act.AtMs
            select new LoggedAct(reader.Model, act, ObstacleOf(reader.Model, act, backups, history));
        var gaps = history.Gaps.Where(each => each.Gap.ToMs > fromMs).Select(each => each.Gap.Describe(each.Model));
        return new(fromMs, history.Head.ThroughMs(), [.. acts], [.. gaps], problems);
    }

    private static string? ObstacleOf(
        string model, DestructiveAct act, List<BackupSummary> backups, ArchiveHistory history)
    {
        if (act.Undo.Count == 0)
        {
            return "erased claims do not return into the same cluster";
        }

        var before = backups.FindLast(backup => backup.EndMs <= act.AtMs && backup.Has(model));
        return before is null ? "no backup was complete before it"
            : history.ThroughMs([model]) < act.AtMs ? "the archive is not complete up to that time yet"
            : history.ReachMs(before, [model]) < act.AtMs ? "the archive has a gap before it"
            : null;
    }

    private async Task<IActReader[]> BeginAsync(BackupSummary backup, CancellationToken cancellation)
    {
        IActReader[] readers = [new KeyActs(), new ClaimActs(), new PointActs()];
        var manifest = await repository.ReadManifestAsync(backup.Id, cancellation);
        var plan = new RestorePlan(manifest, UntilMs: null, new Dictionary<string, List<long>>(), Segments: 0);
        using var scratch = new ScratchDirectory(null);
        var models = readers.Join(manifest.Models, reader => reader.Model, stored => stored.Name, ValueTuple.Create);
        foreach (var (reader, stored) in models)
        {
            var meter = new ProgressMeter(RunPhase.Check, stored.Name, null);
            await reader.BeginAsync(
                new RestoreSource(repository, plan, stored, meter) { HorizonMs = 0, Scratch = scratch.Empty() },
                cancellation);
        }

        return readers;
    }

    /// <summary>Returns the problems.</summary>
    private async Task<List<string>> ReadAsync(
        BackupSummary first, ArchiveHistory history, IActReader[] readers, CancellationToken cancellation)
    {
        var archive = new ClusterArchive(repository, first.ClusterId);
        var verifier = new Verifier(repository, progress) { Expected = history.Newest - first.FirstSegment + 1 };
        var sequences = Enumerable.InfiniteSequence(first.FirstSegment, 1).TakeWhile(next => next <= history.Newest);
        await foreach (var segment in verifier.CheckSegmentsAsync(first.ClusterId, sequences, cancellation))
        {
            foreach (var reader in readers)
            {
                archive.ChangesIn(segment, reader.Model).ToList().ForEach(reader.Read);
            }
        }

        return verifier.Problems;
    }
}
