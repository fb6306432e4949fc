using Trefoil.Backup.Keys;
using Trefoil.Unit.Backup.Keys;
using Trefoil.Unit.KeyValue.Replication;
using Trefoil.Unit.KeyValue.SlotMigration;
using Xunit;

namespace Trefoil.Unit.Backup.Standby;

/// <summary>A moment of a source: its keys, and a backup if one was asked for.</summary>
internal sealed record SourceStep(long Ms, string[] Keys, StoredKeys? Backup);

/// <summary>A source of two shards, its archive, and what it held at each step.</summary>
internal sealed class ShardedHistory : IDisposable
{
    private readonly KeyChanges _changes;
    private ReadOnlyMemory<byte> _cursor;

    public ShardedHistory()
    {
        Link = new KeyLink(Shards.Source, Shards.Target);
        _changes = new(Link, Shards.Clock);
    }

    public TwoShards Shards { get; } = new();

    public KeyLink Link { get; }

    public List<SourceStep> Steps { get; } = [];

    public List<KeySegment> Segments { get; } = [];

    public static string[] LinesOf(params Copy[] nodes) =>
    [
        .. nodes.SelectMany(node => node.Contents().Split('\n', StringSplitOptions.RemoveEmptyEntries))
            .Order(StringComparer.Ordinal),
    ];

    public static void Do(Copy node, params string[] commands)
    {
        Assert.All(commands, command => Assert.DoesNotMatch("^-", node.Session.Call(command)));
        node.Server.Member.CommitLog();
    }

    /// <summary>Notes the keys, and lets a millisecond pass.</summary>
    public async Task NoteAsync(bool backsUp = false)
    {
        await (Segments is [] ? ArchiveAsync() : Task.CompletedTask);
        var backup = backsUp ? new StoredKeys() : null;
        Steps.Add(new(Shards.Source.Server.NowMs, LinesOf(Shards.Source, Shards.Target), backup));
        await (backup is null ? Task.CompletedTask : Link.Model.ExportAsync(backup, TestContext.Current.CancellationToken));
        Shards.Clock.Advance(TimeSpan.FromMilliseconds(1));
    }

    public async Task ArchiveAsync()
    {
        var batch = await _changes.ReadAsync(_cursor, TestContext.Current.CancellationToken);
        Assert.Null(batch.Gap);
        Segments.Add(new(Segments.Count, batch.Records, _cursor = batch.Cursor, batch.ThroughMs));
    }

    public async Task StepAsync(bool backsUp = true)
    {
        await NoteAsync(backsUp);
        await ArchiveAsync();
    }

    public void Dispose()
    {
        Steps.ForEach(step => step.Backup?.Dispose());
        Link.Dispose();
        Shards.Dispose();
    }
}
