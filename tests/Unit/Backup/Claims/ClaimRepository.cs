using Trefoil.Backup.Claims;
using Trefoil.Backup.Models;
using Xunit;
using Record = Trefoil.Assertions.Records.Record;

namespace Trefoil.Unit.Backup.Claims;

/// <summary>A backup of assertions and its archive, in memory. Parts are written one after the other.</summary>
internal sealed class ClaimRepository : ISnapshotWriter, IPartWriter, IRestoreSource, IDisposable
{
    public List<ReadOnlyMemory<byte>> Snapshot { get; } = [];

    public List<ReadOnlyMemory<byte>> Changes { get; } = [];

    public IEnumerable<Record> Records => Snapshot.Select(bytes => ClaimBackup.Decode(bytes).Record);

    public IEnumerable<Record> Archived => Changes.Select(bytes => ClaimBackup.Decode(bytes).Record);

    public ReadOnlyMemory<byte> Cursor { get; set; }

    public IReadOnlyList<SnapshotPart> Parts { get; } = [new("all", 0, 0, default)];

    public long? UntilMs { get; set; }

    public long HorizonMs => 0;

    public string Scratch { get; } = Directory.CreateTempSubdirectory("trefoil-test-").FullName;

    /// <summary>Reads the changes that are waiting, and returns up to when they are complete.</summary>
    public async Task<long> ArchiveAsync(IModelBackup model)
    {
        while (true)
        {
            var batch = await model.ReadChangesAsync(Cursor, TestContext.Current.CancellationToken);
            Changes.AddRange(batch.Records);
            Cursor = batch.Cursor;
            if (!batch.HasMore)
            {
                return batch.ThroughMs;
            }
        }
    }

    public IPartWriter Begin(string name) => this;

    public ValueTask AddAsync(ReadOnlyMemory<byte> record, long items, CancellationToken cancellation)
    {
        Snapshot.Add(record.ToArray());
        return default;
    }

    public Task CompleteAsync(ReadOnlyMemory<byte> note, CancellationToken cancellation) => Task.CompletedTask;

    public IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(SnapshotPart part, CancellationToken cancellation) =>
        Snapshot.ToAsyncEnumerable();

    public IAsyncEnumerable<ReadOnlyMemory<byte>> ReadChangesAsync(CancellationToken cancellation) =>
        (UntilMs is null ? [] : Changes).ToAsyncEnumerable();

    public void Expect(long items)
    {
    }

    public void Restored(long items)
    {
    }

    ValueTask IAsyncDisposable.DisposeAsync() => default;

    public void Dispose() => Directory.Delete(Scratch, recursive: true);
}
