using Trefoil.Backup.Models;
using Trefoil.Backup.Repository;

namespace Trefoil.Backup.Runs;

/// <summary>Writes the models of a checked plan into a cluster, one at a time, and compares their digests.</summary>
internal sealed class ModelRestore(
    BackupRepository repository, ClusterClock target, RestorePlan plan, RestoreOptions options) : IDisposable
{
    /// <summary>What expires within this time, and a second for each MiB or segment, may expire before it is
    /// compared.</summary>
    private const long HorizonMs = 3_600_000;

    private readonly ScratchDirectory _scratch = new(options.Scratch);

    /// <summary>For a look at a model's records. It is valid until the next call.</summary>
    public IRestoreSource SourceOf(string model) =>
        new RestoreSource(repository, plan, StoredOf(model), new(RunPhase.Check, model, null))
        {
            HorizonMs = target.EarliestMs,
            Scratch = _scratch.Empty(),
        };

    /// <summary><paramref name="write"/> returns the digest that <paramref name="model"/> must then give.</summary>
    public async Task<RestoredModel> RunAsync(
        IModelBackup model, Func<IRestoreSource, CancellationToken, Task<ModelDigest>> write, CancellationToken cancellation)
    {
        var began = repository.Time.GetTimestamp();
        var stored = StoredOf(model.Name);
        var meter = new ProgressMeter(RunPhase.Restore, model.Name, options.Progress);
        meter.Expect(stored.Parts.Sum(part => part.Items));
        var mebibytes = (stored.Parts.Sum(part => part.Bytes) >> 20) + plan.Changes[model.Name].Count;
        var source = new RestoreSource(repository, plan, stored, meter)
        {
            HorizonMs = target.EarliestMs + HorizonMs + (1000 * mebibytes),
            Scratch = _scratch.Empty(),
        };
        var expected = await write(source, cancellation);
        if (model.Name != BackupCluster.Settings)
        {
            options.Progress?.Invoke(new(RunPhase.Compare, model.Name, 0, expected.Items, 0));
            var found = await model.DigestAsync(source.HorizonMs, cancellation);
            if (found != expected)
            {
                throw new BackupFailure(
                    $"The digests of {model.Name} differ: the backup has {expected.Items} items with hash "
                    + $"{expected.Hash:x32}, the cluster {found.Items} with hash {found.Hash:x32}. "
                    + "If a client wrote to the cluster meanwhile, restore into a new one.");
            }
        }

        return new(model.Name, meter.Items, expected, repository.Time.GetElapsedTime(began));
    }

    public void Dispose() => _scratch.Dispose();

    private ManifestModel StoredOf(string model) => plan.Manifest.Models.First(stored => stored.Name == model);
}
