using System.Runtime.CompilerServices;
using System.Text;
using Trefoil.Backup.Keys;
using Trefoil.Backup.Models;
using Trefoil.Backup.Points;
using Trefoil.Backup.Repository;

namespace Trefoil.Backup.Runs;

/// <summary>One of the two reports is set. <paramref name="UntilMs"/> is null for the backup alone.</summary>
internal sealed record MergeResult(BackupSummary Backup, long? UntilMs, TimeSpan Elapsed)
{
    public KeyMergeReport? Keys { get; init; }

    public PointMergeReport? Points { get; init; }
}

/// <summary>Restores a selection into a cluster that serves. It leaves no mark, because it may be repeated.</summary>
/// <remarks>A chunk is read only if it may have some of the selection, and is checked when it is read.</remarks>
internal sealed class MergeRun(
    BackupRepository repository, BackupCluster cluster, RestoreOptions options, Selection selection, bool isDryRun)
{
    public async Task<MergeResult> RunAsync(CancellationToken cancellation)
    {
        var began = repository.Time.GetTimestamp();
        await repository.RequireBackupsAsync(options.BackupId, cancellation);
        await RequireServingAsync(cancellation);
        await using var lease = await Lease.TryTakeAsync(repository, "restore", cancellation);
        var inventory = await Inventory.ReadAsync(repository, options.BackupId, null, cancellation);
        var (backup, untilMs) = new RestorePoints(inventory).Choose(options with { Model = selection.Model });
        var manifest = await repository.ReadManifestAsync(backup.Id, cancellation);
        var stored = manifest.Models.FirstOrDefault(model => model.Name == selection.Model)
            ?? throw RestorePoints.Lacks(backup, selection.Model);
        var mark = new RestoreMark(backup.Id, backup.ClusterId, untilMs, selection.Model, IsLatest: false);
        var plan = await RestorePlan.CheckArchiveAsync(repository, manifest, mark, options.Progress, cancellation);
        using var scratch = new ScratchDirectory(options.Scratch);
        var meter = new ProgressMeter(RunPhase.Restore, selection.Model, options.Progress);
        var narrowed = stored with { Parts = [.. stored.Parts.Select(Narrowed)] };
        var source = new RestoreSource(repository, plan, narrowed, meter)
        {
            HorizonMs = cluster.Clock.EarliestMs,
            Scratch = scratch.Empty(),
            EndsBeforeActs = true,
        };
        var result = new MergeResult(backup, untilMs, default);
        if (selection is PointSelection points)
        {
            var merge = new LivePointMerge(cluster.Link, cluster.Clock, points, isDryRun)
            {
                ReadLaterChanges = ended => ReadToEndAsync(backup, inventory.ArchiveOf(backup.ClusterId), ended),
            };
            result = result with { Points = await merge.RunAsync(source, untilMs ?? backup.BeginMs, cancellation) };
        }
        else
        {
            var merge = new LiveKeyMerge(cluster.Link, (KeySelection)selection, isDryRun);
            result = result with { Keys = await merge.RunAsync(source, cancellation) };
        }

        return result with { Elapsed = repository.Time.GetElapsedTime(began) };
    }

    private static int Compare(string left, string right) =>
        Encoding.UTF8.GetBytes(left).AsSpan().SequenceCompareTo(Encoding.UTF8.GetBytes(right));

    private async Task RequireServingAsync(CancellationToken cancellation)
    {
        if (await cluster.State.ReadRestoreMarkAsync(cancellation) is { } mark)
        {
            throw new BackupFailure(
                $"The cluster is partly restored. Resume that restore with {RestoreMark.Parse(mark).Flags}, "
                + "or give it up with --abandon.");
        }

        if (!await cluster.Models.First(model => model.Name == selection.Model).IsOnAsync(cancellation))
        {
            throw new BackupFailure($"The model {selection.Model} is off in the cluster. Turn it on.");
        }
    }

    /// <summary>A part without the chunks that have nothing of the selection. Its size becomes an estimate.</summary>
    private ManifestPart Narrowed(ManifestPart part)
    {
        if (selection is not PointSelection(var database, var measurement) || part.Contents is not { } contents)
        {
            return part;
        }

        List<string> chunks = [.. part.Chunks.Where((_, index) => contents[index].Any(MayHave))];
        var items = part.Items * chunks.Count / part.Chunks.Count;
        return part with { Chunks = chunks, Items = items, Sizes = null, Contents = null };

        bool MayHave(NameRange range) => range.Database == database && (measurement is null
            || (Compare(range.First, measurement) <= 0 && Compare(measurement, range.Last) <= 0));
    }

    private async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadToEndAsync(
        BackupSummary backup, ArchiveHistory history, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var sequences = Enumerable.InfiniteSequence(backup.FirstSegment, 1).TakeWhile(next => next <= history.Newest);
        var archive = new ClusterArchive(repository, backup.ClusterId);
        await foreach (var (segment, _) in archive.ScanAsync(sequences, (_, failure) => throw failure, cancellation))
        {
            foreach (var record in archive.ChangesIn(segment, selection.Model))
            {
                yield return record;
            }
        }
    }
}
