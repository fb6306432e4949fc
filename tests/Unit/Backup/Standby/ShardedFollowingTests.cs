using Trefoil.Backup;
using Trefoil.Backup.Keys;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Unit.Backup.Keys;
using Trefoil.Unit.KeyValue.Replication;
using Trefoil.Unit.KeyValue.SlotMigration;
using Xunit;
using static Trefoil.Unit.Backup.Standby.ShardedHistory;

namespace Trefoil.Unit.Backup.Standby;

/// <summary>A standby follows two shards from the backup of each step, also with a new follower each time.</summary>
public sealed class ShardedFollowingTests : IDisposable
{
    private readonly ShardedHistory _source = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private TwoShards Shards => _source.Shards;

    private Copy From => Shards.Source;

    private Copy To => Shards.Target;

    public void Dispose() => _source.Dispose();

    [Fact]
    public async Task An_atomic_migration_and_a_flush_of_one_shard_lose_and_double_nothing()
    {
        Do(From, "RPUSH {a}list 1", "SET {a}gone 1", "SET {b}flushed 1");
        await _source.StepAsync();
        Shards.Begin(TwoShards.SlotsOf("a"));
        var copied = Shards.CopyAll(() => Do(From, "RPUSH {a}list 2"));
        Shards.To.Commit();
        Do(From, "DEL {a}gone");
        await _source.StepAsync();
        Finish(copied);
        Do(To, "RPUSH {a}list 3");
        await _source.StepAsync();
        Clean();
        Do(From, "FLUSHALL", "INCR {b}n");
        await CompareAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_slot_stands_still_while_it_moves_key_by_key(bool isFinished)
    {
        Do(From, "SET {a}1 1", "SET {a}2 2");
        await _source.StepAsync();
        Open(Shards.SourceId, Shards.TargetId);
        Move(1, From, To);
        Do(From, "INCR {b}n");
        Do(To, "ASKING", "SET {a}new 1");
        await _source.StepAsync();

        using var standby = await FollowAsync(_source.Steps[0]);
        Assert.Equal([.. _source.Steps[0].Keys, _source.Steps[1].Keys[^1]], standby.Lines);
        Assert.Equal(_source.Steps[0].Ms, standby.Follower.ThroughMs);

        if (isFinished)
        {
            Move(2, From, To);
            Give(Shards.SourceId, Shards.TargetId);
            await _source.StepAsync(backsUp: false);
            Open(Shards.TargetId, Shards.SourceId);
            Move(1, To, From);
            await _source.StepAsync();
            Move(2, To, From);
            Do(To, "DEL {a}new");
            Give(Shards.TargetId, Shards.SourceId);
        }
        else
        {
            Close(Shards.SourceId);
            Do(From, "SET {a}1 1");
            Do(To, "ASKING", "DEL {a}1", "ASKING", "DEL {a}new");
            Close(Shards.TargetId);
        }

        await CompareAsync();
    }

    [Fact]
    public async Task A_slot_that_is_on_its_way_back_when_its_move_is_archived_loses_nothing()
    {
        Do(From, "RPUSH {a}list 1");
        await _source.StepAsync();
        var slots = TwoShards.SlotsOf("a");
        Shards.MoveAll(slots);
        Clean();
        Shards.Commit(id => new TopologyCommand.BeginMigrations(id, Shards.TargetId, [new(Shards.SourceId, slots)], 1000));
        var copy = new ByteWriter();
        Shards.To.CopySlot(slots[0].Start, copy);
        Assert.All(TwoShards.Records(copy), record => Assert.Null(Shards.From.Apply(record)));
        Shards.From.Commit();
        await _source.StepAsync();
        Shards.Complete();
        Do(From, "RPUSH {a}list 2");
        await CompareAsync();
    }

    [Fact]
    public async Task A_key_does_not_vanish_if_its_deletion_has_an_earlier_time_than_the_importers_mark()
    {
        Do(From, "SET {a}1 1");
        await _source.StepAsync();
        Do(From, "DEL {a}1");
        Shards.Clock.Advance(TimeSpan.FromMilliseconds(1));
        await _source.ArchiveAsync();
        Open(Shards.SourceId, Shards.TargetId);
        Do(To, "ASKING", "SET {a}1 1");
        await _source.ArchiveAsync();
        var (deleted, marked) = (_source.Segments[^2], _source.Segments[^1]);
        _source.Segments.RemoveAt(_source.Segments.Count - 1);
        _source.Segments[^1] = deleted with { Changes = [.. deleted.Changes, .. marked.Changes], Cursor = marked.Cursor };

        using var standby = await FollowAsync(_source.Steps[0]);
        Assert.Equal(_source.Steps[0].Keys, standby.Lines);
    }

    /// <summary>With a slow clock, the owner's deletions could otherwise count before the importer's mark is read.</summary>
    [Fact]
    public async Task No_time_is_complete_while_a_slot_is_opened_between_the_reads_of_two_shards()
    {
        await _source.StepAsync();
        var reads = 0;
        _source.Link.Before = _ =>
        {
            if (++reads == 2)
            {
                Open(Shards.SourceId, Shards.TargetId);
            }
        };

        await _source.ArchiveAsync();
        await _source.ArchiveAsync();

        Assert.Equal([0, From.Server.NowMs - 1], _source.Segments[^2..].Select(segment => segment.ThroughMs));
    }

    /// <summary>Its deletions then come before its report of the loss, and all have the time of the restart.</summary>
    [Fact]
    public async Task A_slot_is_kept_whose_former_owner_restarted_before_it_was_archived()
    {
        Do(From, "RPUSH {a}list 1");
        await _source.StepAsync();
        Do(From, "RPUSH {a}list 2");
        await _source.NoteAsync();
        Shards.MoveAll(TwoShards.SlotsOf("a"));
        Clean();
        await _source.NoteAsync();
        _source.Link.Serve(From);
        await _source.NoteAsync();
        _source.Link.Serve(To);
        await _source.ArchiveAsync();
        await CompareAsync();
    }

    [Fact]
    public async Task The_standby_claims_no_time_at_which_a_shards_state_is_unknown()
    {
        await _source.StepAsync();
        Do(From, "INCR {a}n");
        await _source.NoteAsync();
        _source.Link.Serve(From);
        await _source.ArchiveAsync();
        _source.Segments[^1] = _source.Segments[^1] with { ThroughMs = _source.Steps[^1].Ms };

        using var standby = await FollowAsync(_source.Steps[0]);
        Assert.Equal(_source.Steps[0].Ms, standby.Follower.ThroughMs);
    }

    [Fact]
    public async Task A_shard_that_leaves_before_its_last_records_are_archived_takes_nothing_along()
    {
        From.SetLibrary("kept", "code");
        To.SetLibrary("kept", "code");
        Do(From, "RPUSH {a}list 1");
        await _source.StepAsync();
        Do(From, "RPUSH {a}list 2", "SET {b}new 1");
        Shards.MoveAll([new(0, HashSlot.Count - 1)]);
        Clean();
        await _source.NoteAsync();
        Shards.Commit(request => new TopologyCommand.RemoveNode(request, Shards.SourceId, 1000));
        await _source.ArchiveAsync();
        Do(To, "RPUSH {a}list 3");
        await CompareAsync("function:kept code");
    }

    [Fact]
    public async Task The_libraries_are_those_of_the_shards_that_own_slots()
    {
        From.SetLibrary("flushed", "code");
        To.SetLibrary("both", "of a later slot");
        To.SetLibrary("second", "code");
        await _source.StepAsync();
        using (var standby = await FollowAsync(_source.Steps[0]))
        {
            Assert.Equal(["function:flushed code"], standby.Keys.Node.Libraries());
        }

        Give(Shards.SourceId, Shards.TargetId);
        await _source.StepAsync();
        Do(From, "FUNCTION FLUSH");
        From.SetLibrary("both", "of the first slot");
        await CompareAsync("function:both of the first slot", "function:second code");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Each_record_is_applied_once_whatever_is_lost_or_restarted(ulong seed)
    {
        var random = new Prng(seed);
        foreach (var (index, tag) in "abcd".Index())
        {
            await ChangeAsync(random, backsUp: index == 0);
            Shards.Begin(TwoShards.SlotsOf($"{tag}"));
            var copied = Shards.CopyAll(() => From.Change(random));
            Shards.To.Commit();
            await _source.StepAsync(backsUp: index == 1);
            Finish(copied);
            await ChangeAsync(random);
            Clean();
            (index % 2 == 0 ? From : To).Lead(new(7, 7), (ulong)index + 2);
            await ChangeAsync(random);
        }

        await _source.StepAsync(backsUp: false);
        foreach (var step in _source.Steps.Where(step => step.Backup is not null))
        {
            using var standby = new ShardedStandby(_source, step);
            await standby.CopyAsync();
            standby.Keys.Link.Loses = _ => random.Below(3) == 0;
            foreach (var segment in _source.Segments)
            {
                await standby.ApplyAsync(segment);
                await DisturbAsync(standby, random);
            }

            Assert.Equal(_source.Steps[^1].Keys, standby.Lines);
        }
    }

    [Fact]
    public async Task A_new_follower_needs_only_the_last_segments_unless_a_slot_is_moving()
    {
        for (var step = 0; step < 12; step++)
        {
            Do(From, "INCR {a}n");
            await _source.StepAsync(backsUp: step == 0);
        }

        Open(Shards.SourceId, Shards.TargetId);
        var opened = _source.Segments.Count;
        for (var step = 0; step < 12; step++)
        {
            Do(To, "ASKING", "INCR {a}new");
            await _source.StepAsync(backsUp: false);
        }

        using var standby = await FollowAsync(_source.Steps[0]);
        var neededFrom = await standby.Follower.NeededFromAsync(Cancellation);
        Assert.InRange(neededFrom, opened - 4, opened);
        Do(From, "DEL {a}n");
        Give(Shards.SourceId, Shards.TargetId);
        await _source.StepAsync(backsUp: false);

        standby.Reread.Clear();
        standby.ReplaceFollower();
        await standby.ApplyAsync(_source.Segments[^1]);
        Assert.Equal(_source.Steps[^1].Keys, standby.Lines);
        Assert.Equal(neededFrom, standby.Reread.Min());
        Assert.Equal(_source.Segments.Count, await standby.Follower.NeededFromAsync(Cancellation));
    }

    [Fact]
    public async Task A_hole_in_the_log_of_an_owner_stops_the_follower()
    {
        await _source.StepAsync();
        Do(From, "INCR {a}n");
        await _source.StepAsync(backsUp: false);
        Do(From, "INCR {a}n");
        await _source.StepAsync(backsUp: false);
        _source.Segments[^2] = _source.Segments[^2] with { Changes = [], Cursor = default };

        using var standby = new ShardedStandby(_source, _source.Steps[0]);
        await standby.CopyAsync();
        var hole = await Assert.ThrowsAsync<BackupFailure>(() => standby.ApplyAsync(_source.Segments[^1]));
        Assert.Contains("lacks changes of slot", hole.Message, StringComparison.Ordinal);
        Assert.Empty(standby.Lines);
    }

    [Fact]
    public async Task A_checkpoint_needs_its_feature_level_and_is_logged_only_once()
    {
        var checkpoint = new byte[100_000];
        using var old = new LoneKeys(standalone: true, level: FeatureLevel.ShardedSources - 1);
        old.Role = ClusterRole.Initial.Become(RoleKind.Standby, new(1, 2));
        var refusal = await Assert.ThrowsAsync<BackupFailure>(
            () => new KeyFollower(old.Link, TimeProvider.System).StoreCheckpointAsync(checkpoint, Cancellation));
        Assert.Contains("feature level 6", refusal.Message, StringComparison.Ordinal);

        await _source.StepAsync();
        using var standby = new ShardedStandby(_source, _source.Steps[0]);
        await standby.CopyAsync();
        var follower = new KeyFollower(standby.Keys.Link, TimeProvider.System);
        await follower.StoreCheckpointAsync(checkpoint, Cancellation);
        using var own = await standby.Keys.BackUpAsync();
        var change = new ChangeRecord(new(MergedLog.Shard, LogStart.After));
        change.Record(0, MergedLog.Clearing(1));
        await follower.ApplyAsync([change.Written], Cancellation);
        await own.ArchiveAsync(standby.Keys.Link.Model);

        Assert.InRange(own.Changes.Sum(record => record.Length), 1, 1000);
        Assert.True(standby.Keys.Node.Storage.Snapshots.TryStart(isRewrite: true, out var saved) && await saved);
        standby.Keys.Restart();
        Assert.Equal(1UL, await follower.ReachedAsync(Cancellation));
        Assert.Equal(checkpoint, (await follower.ReadCheckpointAsync(Cancellation)).ToArray());
    }

    private static void Move(int key, Copy from, Copy to)
    {
        Do(to, "ASKING", $"SET {{a}}{key} {key}");
        Do(from, $"DEL {{a}}{key}");
    }

    private static async Task DisturbAsync(ShardedStandby standby, Prng random)
    {
        if (random.Below(4) == 0)
        {
            Assert.True(standby.Keys.Node.Storage.Snapshots.TryStart(isRewrite: true, out var saved) && await saved);
        }

        if (random.Below(4) == 0)
        {
            standby.Keys.Restart();
        }

        if (random.Below(2) == 0)
        {
            standby.ReplaceFollower();
        }
    }

    /// <summary>The segment also has records that are later than its time, and wait for the next one.</summary>
    private async Task ChangeAsync(Prng random, bool backsUp = false)
    {
        for (var change = 0; change < 60; change++)
        {
            (change % 2 == 0 ? From : To).Change(random);
        }

        await _source.NoteAsync(backsUp);
        Do(From, "RPUSH {f}late 1", "RPUSH {f}late 2");
        await _source.ArchiveAsync();
    }

    private void Finish(Dictionary<int, ulong> copied)
    {
        Shards.Freeze(copied);
        Shards.Complete();
        Shards.From.Thaw(Shards.Record.Ranges);
    }

    private void Clean()
    {
        Shards.From.Clear(Shards.Record.Ranges);
        Shards.Clean();
    }

    private void Open(NodeId from, NodeId to)
    {
        var slot = TwoShards.SlotOf("a");
        Shards.Commit(request => new TopologyCommand.MarkSlot(request, new(slot, to, SlotMarkKind.Importing, from)));
        Shards.Commit(request => new TopologyCommand.MarkSlot(request, new(slot, from, SlotMarkKind.Migrating, to)));
    }

    private void Close(NodeId holder) =>
        Shards.Commit(request => new TopologyCommand.ClearMark(request, TwoShards.SlotOf("a"), holder));

    private void Give(NodeId from, NodeId to) =>
        Shards.Commit(request => new TopologyCommand.MoveSlot(request, TwoShards.SlotOf("a"), from, to));

    private async Task<ShardedStandby> FollowAsync(SourceStep first, bool isKilled = false)
    {
        var standby = new ShardedStandby(_source, first);
        await standby.CopyAsync();
        foreach (var segment in _source.Segments)
        {
            if (isKilled)
            {
                standby.ReplaceFollower();
            }

            await standby.ApplyAsync(segment);
        }

        return standby;
    }

    private async Task CompareAsync(params string[] libraries)
    {
        await _source.StepAsync(backsUp: false);
        foreach (var step in _source.Steps.Where(step => step.Backup is not null))
        {
            foreach (var isKilled in new[] { false, true })
            {
                using var standby = await FollowAsync(step, isKilled);
                Assert.Equal(_source.Steps[^1].Keys, standby.Lines);
                Assert.Equal(libraries, standby.Keys.Node.Libraries());
                Assert.Equal(_source.Steps[^1].Ms, standby.Follower.ThroughMs);
            }
        }
    }
}
