using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Trefoil.Backup;
using Trefoil.Backup.Models;
using Xunit;

namespace Trefoil.Cluster.Backup;

/// <summary>One model's backup and archive, held in memory.</summary>
internal sealed class ModelHarness : ISnapshotWriter, IRestoreSource, IDisposable
{
    private readonly ConcurrentDictionary<string, (SnapshotPart Part, List<byte[]> Records)> _parts = [];
    private ReadOnlyMemory<byte> _cursor;

    public IReadOnlyList<SnapshotPart> Parts =>
        [.. _parts.Values.Select(stored => stored.Part).OrderBy(part => part.Name, StringComparer.Ordinal)];

    /// <summary>The records of all parts, in the order of a restore.</summary>
    public IEnumerable<byte[]> Records => Parts.SelectMany(part => _parts[part.Name].Records);

    public List<byte[]> Changes { get; } = [];

    public List<ArchiveGap> Gaps { get; } = [];

    public long ThroughMs { get; private set; }

    public long? UntilMs { get; set; }

    public bool EndsBeforeActs { get; set; }

    public long HorizonMs { get; set; } = NowMs + 600_000;

    public string Scratch { get; } = Directory.CreateTempSubdirectory("trefoil-restore-").FullName;

    public static long NowMs => TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>A link to the cluster of the node with this API URL.</summary>
    public static ClusterLink Link(string api) => new(
        new(new Uri(api).Host, new Uri(api).Port),
        url => new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = url },
        TimeProvider.System);

    /// <summary>Reads the changes that are waiting. The first call starts the cursor.</summary>
    public async Task ArchiveAsync(IModelBackup model)
    {
        ChangeBatch batch;
        do
        {
            batch = await model.ReadChangesAsync(_cursor, TestContext.Current.CancellationToken);
            Changes.AddRange(batch.Records.Select(record => record.ToArray()));
            Gaps.AddRange(batch.Gap is { } gap ? [gap] : []);
            (_cursor, ThroughMs) = (batch.Cursor.ToArray(), Math.Max(ThroughMs, batch.ThroughMs));
        }
        while (batch.HasMore);
    }

    public IPartWriter Begin(string name) => new Writer(this, name);

    public void Expect(long items)
    {
    }

    public void Restored(long items)
    {
    }

    public IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(SnapshotPart part, CancellationToken cancellation) =>
        Stream(_parts[part.Name].Records, cancellation);

    public IAsyncEnumerable<ReadOnlyMemory<byte>> ReadChangesAsync(CancellationToken cancellation) =>
        Stream(UntilMs is null ? [] : Changes, cancellation);

    public void Dispose() => Directory.Delete(Scratch, recursive: true);

    /// <summary>Overwrites each record once the next is read, as the real source may.</summary>
    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> Stream(
        List<byte[]> records, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await Task.Yield();
        foreach (var record in records)
        {
            cancellation.ThrowIfCancellationRequested();
            byte[] lent = [.. record];
            yield return lent;
            Array.Fill(lent, (byte)0xff);
        }
    }

    private sealed class Writer(ModelHarness harness, string name) : IPartWriter
    {
        private readonly List<byte[]> _records = [];
        private long _items;

        public ValueTask AddAsync(ReadOnlyMemory<byte> record, long items, CancellationToken cancellation)
        {
            _records.Add(record.ToArray());
            _items += items;
            return default;
        }

        public Task CompleteAsync(ReadOnlyMemory<byte> note, CancellationToken cancellation)
        {
            var part = new SnapshotPart(name, _items, _records.Sum(record => (long)record.Length), note.ToArray());
            Assert.True(harness._parts.TryAdd(name, (part, _records)), $"part {name} was completed twice");
            return Task.CompletedTask;
        }

        public ValueTask DisposeAsync() => default;
    }
}
