using System.Runtime.CompilerServices;
using Trefoil.Backup.Models;
using Trefoil.Backup.Repository;

namespace Trefoil.Backup.Runs;

/// <summary>Streams one model's records out of a repository, and checks each object again as it is read.</summary>
internal sealed class RestoreSource(BackupRepository repository, RestorePlan plan, ManifestModel model, ProgressMeter meter)
    : IRestoreSource
{
    /// <summary>Small, since a model may read many parts at once.</summary>
    private const int ChunksAhead = 2;

    private readonly Dictionary<string, ManifestPart> _parts = model.Parts.ToDictionary(part => part.Name);

    public IReadOnlyList<SnapshotPart> Parts { get; } =
        [.. model.Parts.Select(part => new SnapshotPart(part.Name, part.Items, part.Bytes, part.Note))];

    public long? UntilMs => plan.UntilMsOf(model.Name);

    public bool EndsBeforeActs { get; init; }

    public required long HorizonMs { get; init; }

    public required string Scratch { get; init; }

    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(
        SnapshotPart part, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var stored = _parts[part.Name];
        await foreach (var (hash, read) in ReadAhead.Over(stored.Chunks, ChunksAhead, ReadChunkAsync, cancellation))
        {
            foreach (var record in Split(await read, Layout.Chunk(hash)))
            {
                yield return record;
            }
        }

        foreach (var record in Split(stored.Tail, Layout.Manifest(plan.Manifest.Id)))
        {
            yield return record;
        }
    }

    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadChangesAsync(
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var cluster = plan.Manifest.ClusterId;
        var archive = new ClusterArchive(repository, cluster);
        var segments = archive.ScanAsync(plan.Changes[model.Name], (_, failure) => throw failure, cancellation);
        await foreach (var (segment, _) in segments)
        {
            foreach (var record in Split(segment.ChangesOf(model.Name), Layout.Segment(cluster, segment.Header.Sequence)))
            {
                yield return record;
            }
        }
    }

    public void Expect(long items) => meter.Expect(items);

    public void Restored(long items) => meter.Add(items, 0);

    private IEnumerable<ReadOnlyMemory<byte>> Split(ReadOnlyMemory<byte> run, string name)
    {
        meter.Add(0, run.Length);
        return Records.Split(run, repository.Where(name));
    }

    private async Task<byte[]> ReadChunkAsync(string hash, CancellationToken cancellation) =>
        repository.OpenChunk(hash, await repository.ReadAsync(Layout.Chunk(hash), cancellation));
}
