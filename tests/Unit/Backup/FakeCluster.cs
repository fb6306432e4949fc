using System.Globalization;
using System.Text;
using Trefoil.Backup;
using Trefoil.Backup.Models;
using Trefoil.Backup.Runs;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Unit.Backup;

/// <summary>The data models and the settings, in memory.</summary>
internal sealed class FakeCluster : IClusterLink, IClusterState
{
    private readonly TimeProvider _time;
    private readonly ClusterId _id;
    private readonly Dictionary<ulong, long> _lastBackups = [];

    /// <param name="time">The nodes' clock.</param>
    /// <param name="id">Makes the cluster's id.</param>
    /// <param name="machine">The clock of the machine that runs the verbs.</param>
    public FakeCluster(TimeProvider time, ulong id, TimeProvider machine)
    {
        (_time, _id) = (time, new(id, id));
        (Keys, Claims, Points) = (new("keys", time), new("assertions", time) { IsOn = false }, new("timeseries", time));
        Settings = new(BackupCluster.Settings, time)
        {
            AfterRestore = () => Mark = null,
            Lineage = () => Lineage.Of(Topology),
        };
        Backup = new(this, [Settings, Keys, Claims, Points], this, new(machine));
    }

    public FakeModel Keys { get; }

    public FakeModel Claims { get; }

    public FakeModel Points { get; }

    public FakeModel Settings { get; }

    public BackupCluster Backup { get; }

    public string Id => _id.ToString();

    public ClusterRole Role { get; set; } = ClusterRole.Initial;

    public Lineage? Origin { get; private set; }

    public Topology Topology => Topology.Empty with
    {
        ClusterId = _id,
        ClusterName = "test",
        Settings =
        [
            .. new Setting[]
            {
                new(PortableSettings.OriginKey, Origin?.Encode() ?? ""), new(PortableSettings.RestoreKey, Mark ?? ""),
                new(ClusterRole.Key, Role.Encode(0)),
            }.Where(setting => setting.Value.Length > 0),
        ],
    };

    public string? Mark { get; private set; }

    public BackupReport Reported { get; private set; }

    public Task<Topology> TopologyAsync(CancellationToken cancellation)
    {
        var nowMs = _time.GetUtcNow().ToUnixTimeMilliseconds();
        Backup.Clock.Set([new(nowMs, nowMs, IsConfirmed: true, Backup.Clock.GetTimestamp())]);
        return Task.FromResult(Topology);
    }

    public Task<byte[]> CallAsync(
        NodeRecord node, string path, ReadOnlyMemory<byte> body, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public Task<T> RetryAsync<T>(Func<Topology, Task<T>> step, CancellationToken cancellation) => step(Topology);

    public Task<string?> ReadRestoreMarkAsync(CancellationToken cancellation) => Task.FromResult(Mark);

    public Task WriteRestoreMarkAsync(string? mark, CancellationToken cancellation) => Task.FromResult(Mark = mark);

    public Task WriteOriginAsync(Lineage origin, CancellationToken cancellation) => Task.FromResult(Origin = origin);

    public Task<long> NoteBackupAsync(ulong repository, long beginMs, CancellationToken cancellation)
    {
        lock (_lastBackups)
        {
            return Task.FromResult(_lastBackups[repository] = Math.Max(beginMs, _lastBackups.GetValueOrDefault(repository)));
        }
    }

    public Task ReportAsync(BackupReport report, CancellationToken cancellation)
    {
        lock (_lastBackups)
        {
            Reported = new(
                Math.Max(Reported.BackupMs, report.BackupMs), Math.Max(Reported.ArchivedMs, report.ArchivedMs),
                Math.Max(Reported.GapMs, report.GapMs));
        }

        return Task.CompletedTask;
    }
}

/// <summary>A map with a log. A record is <c>time key value</c>, and a cursor is a position in the log.</summary>
internal sealed class FakeModel(string name, TimeProvider time) : IModelBackup
{
    private readonly List<string> _log = [];
    private (int Position, long AtMs) _lost;

    public string Name => name;

    public SortedDictionary<string, string> Data { get; } = new(StringComparer.Ordinal);

    public bool IsOn { get; set; } = true;

    public BackupFailure? ReadFailure { get; set; }

    public Func<Task>? DuringExport { get; set; }

    public Action? AfterRestore { get; set; }

    public Func<Lineage>? Lineage { get; init; }

    /// <summary>How many changes an archiver has read.</summary>
    public int Read { get; private set; }

    private long Now => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>A write is a millisecond after what the archiver was told.</summary>
    public void Set(string key, string value, long delayMs = 1)
    {
        lock (_log)
        {
            Data[key] = value;
            _log.Add($"{Now + delayMs} {key} {value}");
        }
    }

    public void Fill(int count, string seed = "", int bytes = 1000)
    {
        for (var index = 0; index < count; index++)
        {
            Data[$"k{index:D6}"] = $"{seed}{index}".PadRight(bytes, '.');
        }
    }

    /// <summary>Makes a write that falls out of the backlog before it is read.</summary>
    public void Lose(string key, string value)
    {
        lock (_log)
        {
            Set(key, value);
            _lost = (_log.Count, Now + 1);
        }
    }

    public Task<bool> IsOnAsync(CancellationToken cancellation) => Task.FromResult(IsOn);

    public Task<bool> HasDataAsync(CancellationToken cancellation) =>
        Task.FromResult(name != BackupCluster.Settings && Data.Count > 0);

    public async Task ExportAsync(ISnapshotWriter snapshot, CancellationToken cancellation)
    {
        KeyValuePair<string, string>[] entries;
        lock (_log)
        {
            entries = [.. Data];
        }

        snapshot.Expect(entries.Length);
        await using (var dropped = snapshot.Begin("all"))
        {
            await dropped.AddAsync("0 dropped part"u8.ToArray(), 1, cancellation);
        }

        await using var part = snapshot.Begin("all");
        foreach (var (key, value) in entries)
        {
            await part.AddAsync(
                Encoding.UTF8.GetBytes($"0 {key} {value}"), name == BackupCluster.Settings ? 0 : 1, cancellation);
        }

        await (DuringExport?.Invoke() ?? Task.CompletedTask);
        await part.CompleteAsync("note"u8.ToArray(), cancellation);
    }

    public Task<ChangeBatch> ReadChangesAsync(ReadOnlyMemory<byte> cursor, CancellationToken cancellation)
    {
        lock (_log)
        {
            var from = cursor.IsEmpty ? _log.Count : BitConverter.ToInt32(cursor.Span);
            var gap = from < _lost.Position
                ? new ArchiveGap(TimeOf(_log[from]) - 1, _lost.AtMs, "the backlog overflowed") : null;
            from = Math.Max(from, _lost.Position);
            var to = Read = ReadFailure is { } failure ? throw failure : Math.Min(_log.Count, from + 2);
            return Task.FromResult(new ChangeBatch(
                [.. _log[from..to].Select(line => new ReadOnlyMemory<byte>(Encoding.UTF8.GetBytes(line)))],
                BitConverter.GetBytes(to), to == _log.Count ? Now : 0, to < _log.Count, gap)
            {
                Lineage = to == _log.Count ? Lineage?.Invoke() : null,
            });
        }
    }

    public async Task<ModelDigest> RestoreAsync(IRestoreSource source, CancellationToken cancellation)
    {
        SortedDictionary<string, string> expected = new(StringComparer.Ordinal);
        var part = Xunit.Assert.Single(source.Parts);
        Xunit.Assert.Equal("note", Encoding.UTF8.GetString(part.Note.Span));
        Xunit.Assert.Empty(Directory.GetFileSystemEntries(source.Scratch));
        await foreach (var record in source.ReadAsync(part, cancellation).Concat(source.ReadChangesAsync(cancellation)))
        {
            if (Encoding.UTF8.GetString(record.Span).Split(' ') is [var at, var key, var value]
                && TimeOf(at) <= (source.UntilMs ?? 0))
            {
                Set(key, expected[key] = value, delayMs: 0);
                source.Restored(1);
            }
        }

        AfterRestore?.Invoke();
        return DigestOf(expected);
    }

    public Task<ModelDigest> DigestAsync(long horizonMs, CancellationToken cancellation) => Task.FromResult(DigestOf(Data));

    private static long TimeOf(string line) => long.Parse(line.Split(' ')[0], CultureInfo.InvariantCulture);

    private static ModelDigest DigestOf(SortedDictionary<string, string> data) =>
        new(data.Count, Hash64.Of(Encoding.UTF8.GetBytes(string.Join(',', data))));
}
