using System.Collections.Concurrent;
using Trefoil.Backup.Models;
using Xunit;

namespace Trefoil.Unit.Backup.Keys;

/// <summary>A backup and an archive of keys, held in memory.</summary>
internal sealed class StoredKeys : ISnapshotWriter, IRestoreSource, IDisposable
{
    private readonly ConcurrentDictionary<string, Part> _parts = [];
    private ReadOnlyMemory<byte> _cursor;

    public IReadOnlyList<SnapshotPart> Parts => [.. _parts.ToArray().OrderBy(part => part.Key, StringComparer.Ordinal)
        .Select(part => new SnapshotPart(part.Key, part.Value.Items, 0, part.Value.Note))];

    public IEnumerable<byte[]> Records => Parts.SelectMany(part => _parts[part.Name].Records);

    public List<byte[]> Changes { get; } = [];

    public List<ArchiveGap> Gaps { get; } = [];

    public long ThroughMs { get; private set; }

    public long? UntilMs { get; set; }

    public bool EndsBeforeActs { get; set; }

    public long HorizonMs { get; set; }

    /// <summary>Runs before each part is copied, with its name.</summary>
    public Action<string> Beginning { get; set; } = _ => { };

    public string Scratch { get; } = Directory.CreateTempSubdirectory("trefoil-test-").FullName;

    public async Task ArchiveAsync(IModelBackup model)
    {
        for (var hasMore = true; hasMore;)
        {
            var batch = await model.ReadChangesAsync(_cursor, TestContext.Current.CancellationToken);
            Changes.AddRange(batch.Records.Select(record => record.ToArray()));
            Gaps.AddRange(batch.Gap is { } gap ? [gap] : []);
            (_cursor, ThroughMs, hasMore) = (batch.Cursor, batch.ThroughMs, batch.HasMore);
        }
    }

    public IPartWriter Begin(string name)
    {
        Beginning(name);
        return _parts[name] = new Part();
    }

    public void Remove(string part) => Assert.True(_parts.TryRemove(part, out _));

    public void Expect(long items) => Assert.True(items >= 0);

    public void Restored(long items) => Assert.True(items >= 0);

    public IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(SnapshotPart part, CancellationToken cancellation) =>
        Stream(_parts[part.Name].Records);

    public IAsyncEnumerable<ReadOnlyMemory<byte>> ReadChangesAsync(CancellationToken cancellation) => Stream(Changes);

    public void Dispose() => Directory.Delete(Scratch);

    private static IAsyncEnumerable<ReadOnlyMemory<byte>> Stream(List<byte[]> records) =>
        records.Select(record => (ReadOnlyMemory<byte>)record).ToAsyncEnumerable();

    private sealed class Part : IPartWriter
    {
        public List<byte[]> Records { get; } = [];

        public long Items { get; private set; }

        public ReadOnlyMemory<byte> Note { get; private set; }

        public ValueTask AddAsync(ReadOnlyMemory<byte> record, long items, CancellationToken cancellation)
        {
            Records.Add(record.ToArray());
            Items += items;
            return default;
        }

        public Task CompleteAsync(ReadOnlyMemory<byte> note, CancellationToken cancellation)
        {
            Note = note;
            return Task.CompletedTask;
        }

        public ValueTask DisposeAsync() => default;
    }
}
