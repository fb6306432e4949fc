using Trefoil.Backup;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Slices;
using Trefoil.Primitives;
using Trefoil.Unit.KeyValue.Slices;
using Xunit;

namespace Trefoil.Unit.Backup.Keys;

public sealed class KeyBackupTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Every_moment_after_a_backup_under_load_is_restored(bool appendOnly)
    {
        using var source = new LoneKeys(appendOnly);
        using var backup = new StoredKeys();
        var random = new Prng(appendOnly ? 1UL : 2UL);
        source.Node.Server.Settings.ReplicationBacklogBytes = 1 << 20;
        await backup.ArchiveAsync(source.Link.Model);
        source.Link.Before = _ => Change(8);
        await source.Link.Model.ExportAsync(backup, Token);
        source.Link.Before = _ => { };
        var moments = new List<(long Ms, string Contents)>();
        for (var round = 0; round < 6; round++)
        {
            moments.Add((source.Node.Server.NowMs, source.Node.Contents()));
            source.Clock.Advance(TimeSpan.FromMilliseconds(1));
            Change(150);
            await backup.ArchiveAsync(source.Link.Model);
        }

        Assert.Empty(backup.Gaps);
        Assert.Equal(source.Node.Server.NowMs - 1, backup.ThroughMs);
        foreach (var (ms, contents) in moments)
        {
            Assert.Equal(contents, await LoneKeys.RestoredAsync(backup, ms));
        }

        void Change(int count)
        {
            for (; count > 0; count--)
            {
                source.Node.Change(random);
            }
        }
    }

    [Fact]
    public async Task Equal_keys_give_equal_records_and_digests_however_they_were_written()
    {
        using LoneKeys first = new(), second = new();
        var members = Enumerable.Range(0, 50).Select(number => $"m{number}").ToArray();
        foreach (var (node, order) in new[] { (first, members), (second, Enumerable.Reverse(members).ToArray()) })
        {
            node.Do(["SADD", "{a}set", .. order]);
            node.Do(["HSET", "{a}hash", .. order.SelectMany(member => new[] { member, new string('v', 100) })]);
            node.Do(["MSET", .. order.SelectMany(member => new[] { "{a}" + member, member })]);
        }

        using StoredKeys one = await first.BackUpAsync(), other = await second.BackUpAsync();
        Assert.Equal(one.Records, other.Records);
        Assert.Equal(52, one.Parts.Sum(part => part.Items));

        first.Do("SET", "number", "12");
        second.Do("SET", "number", "1");
        second.Do("APPEND", "number", "2");
        var digests = new List<UInt128> { (await first.Link.Model.DigestAsync(0, Token)).Hash };
        Assert.Equal(digests[0], (await second.Link.Model.DigestAsync(0, Token)).Hash);
        foreach (var change in (string[])[
            "EXPIRE {a}set 100", "HSET {a}hash m1 v", "RPUSH list a b", "LMOVE list list LEFT RIGHT", "ZADD z 1 a",
            "ZADD z 2 a", "HEXPIRE {a}hash 100 FIELDS 1 m1", "HEXPIRE {a}hash 200 FIELDS 1 m1"])
        {
            first.Do(change.Split(' '));
            digests.Add((await first.Link.Model.DigestAsync(0, Token)).Hash);
        }

        Assert.Distinct(digests);
    }

    [Fact]
    public async Task A_slot_gives_the_same_records_in_slices_as_at_once()
    {
        using var source = new LoneKeys();
        new BusySlot(source.Node, new Prng(1)).Fill();
        source.Do("SET", "{a}text", new string('t', 20_000), "EX", "1000");
        source.Node.Keys.SliceLimits = SliceLimits.Default with { Work = int.MaxValue };
        using var atOnce = await source.BackUpAsync();
        source.Node.Keys.SliceLimits = BusySlot.Tiny;
        using var inSlices = await source.BackUpAsync();
        Assert.Equal(atOnce.Records, inSlices.Records);

        source.Do("SETRANGE", "{a}text", $"{9 << 20}", "the slot now goes through a file");
        using var large = await source.BackUpAsync();
        Assert.Equal(source.Node.Contents(), await LoneKeys.RestoredAsync(large));
    }

    [Fact]
    public async Task Expiry_is_judged_by_the_last_time_that_a_key_was_given()
    {
        using LoneKeys source = new(), target = new();
        source.Do("SET", "persisted", "1", "PX", "100");
        source.Do("RPUSH", "extended", "a");
        source.Do("PEXPIRE", "extended", "100");
        source.Do("SET", "short", "1", "PX", "5000");
        source.Do("HSETEX fields PX 5000 FIELDS 2 short 1 extended 2".Split(' '));
        source.Do("HSETEX emptied PX 5000 FIELDS 1 short 1".Split(' '));
        using var backup = await source.BackUpAsync();
        source.Do("PERSIST", "persisted");
        source.Do("RPUSH", "extended", "b");
        source.Do("HEXPIRE fields 1000 FIELDS 1 extended".Split(' '));
        var untilMs = source.Do("EXPIRE", "extended", "1000");
        await backup.ArchiveAsync(source.Link.Model);

        target.Clock.Advance(TimeSpan.FromMinutes(1));
        await target.RestoreAsync(backup, untilMs);

        source.Do("DEL", "short");
        source.Do("DEL", "emptied");
        source.Do("HDEL", "fields", "short");
        Assert.Equal(source.Node.Contents(), target.Node.Contents());
    }

    [Fact]
    public async Task A_huge_slot_and_a_huge_element_pass_in_bounded_messages_although_answers_get_lost()
    {
        using LoneKeys source = new(), target = new();
        source.Do("RPUSH", "{a}huge", new string('h', 5 << 20));
        for (var i = 0; i < 100; i++)
        {
            source.Do("RPUSH", "{a}list", $"{i}{new string('e', 60_000)}");
        }

        var (pages, imports) = (0, 0);
        source.Link.Loses = path => path.EndsWith(KeyCallNames.Held, StringComparison.Ordinal) && ++pages == 4;
        target.Link.Loses = path => path.EndsWith(KeyCallNames.Import, StringComparison.Ordinal) && ++imports is 1 or 4;
        using var backup = await source.BackUpAsync();
        await target.RestoreAsync(backup);

        Assert.Equal(source.Node.Contents(), target.Node.Contents());
        Assert.True(pages > 4 && imports > 4);
        Assert.InRange(Math.Max(source.Link.LargestMessage, target.Link.LargestMessage), 1, (4 << 20) + 100);

        source.Node.Server.Settings.ReplicationBacklogBytes = 1 << 20;
        var untilMs = source.Do("LPOP", "{a}list");
        await backup.ArchiveAsync(source.Link.Model);
        await target.RestoreAsync(backup, untilMs);
        Assert.Equal(source.Node.Contents(), target.Node.Contents());
    }

    [Fact]
    public async Task Too_little_memory_is_named_and_a_rerun_completes_the_restore()
    {
        using LoneKeys source = new(), target = new();
        for (var i = 0; i < 100; i++)
        {
            source.Do("RPUSH", $"list{i}", new string('e', 20_000));
        }

        using var backup = await source.BackUpAsync();
        target.Do("CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
        target.Node.Server.Settings.MaxMemory = target.Node.Server.Memory.Used + 1_000_000;

        var failure = await Assert.ThrowsAsync<BackupFailure>(() => target.RestoreAsync(backup));
        Assert.Contains("maxmemory", failure.Message, StringComparison.Ordinal);
        Assert.False(target.Node.Server.Memory.IsExceeded);
        Assert.True(await target.Link.Model.HasDataAsync(Token));

        target.Node.Server.Settings.MaxMemory = 0;
        await target.RestoreAsync(backup);
        target.Restart();
        Assert.Equal(source.Node.Contents(), target.Node.Contents());
    }

    [Fact]
    public async Task The_wal_bridges_a_full_backlog_and_a_restart_whose_times_are_refused()
    {
        using var source = new LoneKeys();
        using var backup = await source.BackUpAsync();
        var times = Enumerable.Range(0, 100).Select(i => source.Do("RPUSH", "list", new string('e', 1000))).ToArray();
        var overrun = source.Node.Contents();
        source.Clock.Advance(TimeSpan.FromMilliseconds(1));
        await backup.ArchiveAsync(source.Link.Model);
        var unreadMs = source.Do("SET", "unread", "1");
        source.Restart();
        var (restartMs, restarted) = (source.Node.Server.NowMs, source.Node.Contents());
        source.Do("FLUSHALL");
        await backup.ArchiveAsync(source.Link.Model);

        Assert.Empty(backup.Gaps);
        Assert.Equal(overrun, await LoneKeys.RestoredAsync(backup, times[^1]));
        Assert.Equal(restarted, await LoneKeys.RestoredAsync(backup, restartMs));
        var failure = await Assert.ThrowsAsync<BackupFailure>(() => LoneKeys.RestoredAsync(backup, unreadMs));
        Assert.Contains("between 2026-01-01T12:00:01.000Z and 2026-01-01T12:00:02.011Z", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_a_wal_a_full_backlog_and_a_restart_are_gaps()
    {
        using var source = new LoneKeys(appendOnly: false);
        using var backup = await source.BackUpAsync();
        var times = Enumerable.Range(0, 100).Select(i => source.Do("RPUSH", "list", new string('e', 1000))).ToArray();
        await backup.ArchiveAsync(source.Link.Model);
        var gap = Assert.Single(backup.Gaps);
        Assert.Contains("repl-backlog-size", gap.Reason, StringComparison.Ordinal);
        Assert.True(gap.FromMs < times[0] && gap.ToMs >= times[^1]);

        source.Do("SET", "a", "1");
        await backup.ArchiveAsync(source.Link.Model);
        Assert.Single(backup.Gaps);

        source.Restart();
        await backup.ArchiveAsync(source.Link.Model);
        Assert.Equal(2, backup.Gaps.Count);
    }

    [Fact]
    public async Task A_damaged_call_is_refused_or_leaves_sound_keys()
    {
        using var node = new LoneKeys();
        var self = node.Node.Server.Cluster.Topology.Nodes[0];
        node.Do("SET", "{a}s", "text");
        var before = node.Node.Contents();
        byte[][] wrong =
        [
            Import(("b", EffectKind.PushTail)), Import(("{a}s", EffectKind.PushTail)), Import(("{a}x", EffectKind.Rename)),
            Import(("{a}x", EffectKind.PushTail), ("{a}x", EffectKind.AddMember)), [], [1, 0], [2],
        ];
        foreach (var request in wrong)
        {
            var failure = await Assert.ThrowsAsync<BackupFailure>(
                () => node.Link.CallAsync(self, "/v1/restore/" + KeyCallNames.Import, request, Token));
            Assert.Equal(400, failure.Status);
        }

        Assert.Equal(before, node.Node.Contents());
        var (random, good) = (new Prng(3), Import(("{a}l", EffectKind.PushTail), ("{a}m", EffectKind.AddMember)));
        string[] paths =
        [
            "restore/" + KeyCallNames.Import, "restore/" + KeyCallNames.Import, "restore/" + KeyCallNames.Stage,
            "backup/" + KeyCallNames.Export, "backup/" + KeyCallNames.Held, "backup/" + KeyCallNames.Changes,
        ];
        for (var round = 0; round < 600; round++)
        {
            var request = good[..^random.Below(3)];
            request[1 + random.Below(request.Length - 1)] = (byte)random.Below(256);
            var error = await Record.ExceptionAsync(() => node.Link.CallAsync(self, "/v1/" + paths[round % 6], request, Token));
            Assert.True(error is null or BackupFailure, error?.ToString());
        }

        using var backup = await node.BackUpAsync();
        Assert.Equal(node.Node.Contents(), await LoneKeys.RestoredAsync(backup));
    }

    [Fact]
    public async Task A_damaged_change_or_cursor_is_a_named_failure()
    {
        using var source = new LoneKeys();
        using var backup = await source.BackUpAsync();
        var untilMs = source.Do("SET", "a", "1");
        await backup.ArchiveAsync(source.Link.Model);
        var change = backup.Changes[^1];
        foreach (var damaged in (byte[][])[[], [2, .. change[1..]], change[..^1], [.. change, 9], [.. change, 0, 1, 0]])
        {
            backup.Changes[^1] = damaged;
            await Assert.ThrowsAsync<BackupFailure>(() => LoneKeys.RestoredAsync(backup, untilMs));
        }

        await Assert.ThrowsAsync<BackupFailure>(() => source.Link.Model.ReadChangesAsync(new byte[] { 1, 2 }, Token));
    }

    private static byte[] Import(params (string Key, EffectKind Kind)[] effects)
    {
        var record = new EffectWriter();
        foreach (var (key, kind) in effects)
        {
            record.Begin(HashSlot.Of("a"u8), kind, System.Text.Encoding.UTF8.GetBytes(key));
            record.Bytes("element"u8);
        }

        return [KeyCallNames.Version, 0, .. BitConverter.GetBytes(record.Length), .. record.Written];
    }
}
