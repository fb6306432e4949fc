using Trefoil.Sharding;
using Trefoil.Unit.KeyValue.Replication;
using Trefoil.Unit.KeyValue.SlotMigration;
using Xunit;

namespace Trefoil.Unit.Backup.Keys;

/// <summary>A backup is taken at each step of a move, and restored alone and to each later step.</summary>
public sealed class MovingKeysTests : IDisposable
{
    private readonly TwoShards _shards = new();
    private readonly KeyLink _link;
    private readonly StoredKeys _archive = new();
    private readonly List<(long Ms, string Contents, StoredKeys Backup)> _steps = [];

    public MovingKeysTests() => _link = new KeyLink(_shards.Source, _shards.Target);

    [Fact]
    public async Task An_atomic_migration_loses_and_doubles_nothing()
    {
        Do(_shards.Source, "RPUSH {a}list 1", "SET {a}gone 1", "SET {b}stays 1");
        await StepAsync();
        _shards.Begin(TwoShards.SlotsOf("a"));
        var copied = _shards.CopyAll(() => Do(_shards.Source, "RPUSH {a}list 2"));
        _shards.To.Commit();
        Do(_shards.Source, "DEL {a}gone");
        await StepAsync();
        _shards.Freeze(copied);
        _shards.Complete();
        _shards.From.Thaw(_shards.Record.Ranges);
        Do(_shards.Target, "RPUSH {a}list 3");
        await StepAsync();
        _shards.From.Clear(_shards.Record.Ranges);
        _shards.Clean();
        await StepAsync();
        Do(_shards.Source, "FLUSHALL");
        await StepAsync();

        Assert.StartsWith("{a}list", _steps[^1].Contents, StringComparison.Ordinal);
        await CompareAsync();
    }

    [Fact]
    public async Task A_move_key_by_key_loses_nothing()
    {
        Do(_shards.Source, "SET {a}1 1", "SET {a}2 2");
        await StepAsync();
        Open();
        Move(1);
        Do(_shards.Target, "ASKING", "SET {a}new 1");
        await StepAsync();
        Move(2);
        _shards.Commit(request => new TopologyCommand.MoveSlot(request, TwoShards.SlotOf("a"), _shards.SourceId, _shards.TargetId));
        Do(_shards.Target, "DEL {a}1");
        await StepAsync();
        await CompareAsync();
    }

    [Fact]
    public async Task Keys_that_move_between_the_calls_of_a_backup_are_all_in_it()
    {
        Do(_shards.Source, [.. Enumerable.Range(1, 300).Select(key => $"SET {{a}}{key} {key}")]);
        var (contents, moved) = (Contents(), 0);
        Open();
        _link.Before = _ => Move(++moved);

        await _link.Model.ExportAsync(_archive, TestContext.Current.CancellationToken);

        Assert.InRange(moved, 64, 299);
        Assert.Equal(contents, await LoneKeys.RestoredAsync(_archive));
    }

    [Fact]
    public async Task The_libraries_of_all_shards_are_restored_to_every_primary()
    {
        _shards.Commit(id => new TopologyCommand.SetSetting(id, FeatureLevel.Key, $"{FeatureLevel.Newest}"));
        _shards.Commit(id => new TopologyCommand.MoveSlot(id, TwoShards.SlotOf("a"), _shards.SourceId, _shards.TargetId));
        _shards.Source.SetLibrary("both", "of the first slot");
        _shards.Target.SetLibrary("both", "of a later slot");
        _shards.Target.SetLibrary("second", "code");
        var token = TestContext.Current.CancellationToken;
        await _link.Model.ExportAsync(_archive, token);
        var uneven = await _link.Model.DigestAsync(0, token);

        var expected = await _link.Model.RestoreAsync(_archive, token);

        Assert.Equal(expected, await _link.Model.DigestAsync(0, token));
        Assert.NotEqual(expected, uneven);
        Assert.All([_shards.Source, _shards.Target], node =>
            Assert.Equal(["function:both of the first slot", "function:second code"], node.Libraries()));
    }

    public void Dispose()
    {
        _steps.ForEach(step => step.Backup.Dispose());
        _archive.Dispose();
        _link.Dispose();
        _shards.Dispose();
    }

    private static void Do(Copy node, params string[] commands)
    {
        Assert.All(commands, command => Assert.DoesNotMatch("^-", node.Session.Call(command)));
        node.Server.Member.CommitLog();
    }

    private void Open()
    {
        var (slot, from, to) = (TwoShards.SlotOf("a"), _shards.SourceId, _shards.TargetId);
        _shards.Commit(request => new TopologyCommand.MarkSlot(request, new SlotMark(slot, to, SlotMarkKind.Importing, from)));
        _shards.Commit(request => new TopologyCommand.MarkSlot(request, new SlotMark(slot, from, SlotMarkKind.Migrating, to)));
    }

    /// <summary>What MIGRATE does.</summary>
    private void Move(int key)
    {
        Do(_shards.Target, "ASKING", $"SET {{a}}{key} {key}");
        Do(_shards.Source, $"DEL {{a}}{key}");
    }

    private string Contents() => string.Join('\n', $"{_shards.Source.Contents()}\n{_shards.Target.Contents()}"
        .Split('\n', StringSplitOptions.RemoveEmptyEntries).Order(StringComparer.Ordinal));

    private async Task StepAsync()
    {
        if (_steps is [])
        {
            await _archive.ArchiveAsync(_link.Model);
        }

        _steps.Add((_shards.Source.Server.NowMs, Contents(), new StoredKeys()));
        await _link.Model.ExportAsync(_steps[^1].Backup, TestContext.Current.CancellationToken);
        _shards.Clock.Advance(TimeSpan.FromMilliseconds(1));
    }

    private async Task CompareAsync()
    {
        await _archive.ArchiveAsync(_link.Model);
        Assert.Empty(_archive.Gaps);
        foreach (var (index, (_, contents, backup)) in _steps.Index())
        {
            Assert.Equal(contents, await LoneKeys.RestoredAsync(backup));
            backup.Changes.AddRange(_archive.Changes);
            foreach (var later in _steps.Skip(index))
            {
                Assert.Equal(later.Contents, await LoneKeys.RestoredAsync(backup, later.Ms));
            }
        }
    }
}
