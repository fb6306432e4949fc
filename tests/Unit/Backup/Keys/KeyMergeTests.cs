using Trefoil.Backup;
using Trefoil.Backup.Keys;
using Trefoil.Backup.Models;
using Trefoil.KeyValue.Engine.Backup;
using Xunit;

namespace Trefoil.Unit.Backup.Keys;

public sealed class KeyMergeTests
{
    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public async Task A_flushed_database_returns_with_every_type_and_its_expiry_times_and_no_other_changes(int database)
    {
        using var node = new LoneKeys(standalone: true);
        node.Do("SELECT", "5");
        node.Do("SET", "deleted", "elsewhere");
        node.Do("SELECT", $"{database}");
        node.Do("SET", "string", "text", "EX", "5000");
        node.Do("RPUSH", "list", "a", "b");
        node.Do(["SADD", "set", .. Enumerable.Range(0, 300).Select(i => $"member {i}")]);
        using var backup = await node.BackUpAsync();
        node.Do("HSET", "hash", "f", "1", "g", "2");
        node.Do("HEXPIRE", "hash", "900", "FIELDS", "1", "f");
        node.Do("ZADD", "sorted", "1.5", "m");
        node.Do("XADD", "stream", "1-1", "f", "v");
        node.Do("XGROUP", "CREATE", "stream", "g", "0");
        node.Do("RPUSH", "list", "c");
        node.Do("SELECT", "5");
        node.Do("DEL", "deleted");
        node.Do("SELECT", $"{database}");
        var before = node.Everything();
        var flushedMs = node.Do("FLUSHDB");

        var dry = await MergeAsync(node, backup, flushedMs, new(database), isDryRun: true);
        Assert.Equal((6, ""), (dry.CountOf(KeyOutcome.Restored), node.Everything()));

        Assert.Equal(6, (await MergeAsync(node, backup, flushedMs, new(database))).CountOf(KeyOutcome.Restored));
        Assert.Equal(6, (await MergeAsync(node, backup, flushedMs, new(database))).CountOf(KeyOutcome.Unchanged));
        node.Restart();
        Assert.Equal(before, node.Everything());
    }

    [Fact]
    public async Task Keys_that_were_written_since_stay_and_are_named_unless_they_are_overwritten()
    {
        using var node = new LoneKeys(standalone: true);
        node.Do("MSET", "user:1", "old", "user:2", "old", "user:3", "old", "other", "old");
        node.Do("SET", "user:4", "old", "PX", "100");
        using var backup = await node.BackUpAsync();
        var flushedMs = node.Do("FLUSHALL");
        node.Do("RPUSH", "user:1", "new");
        node.Do("SET", "user:2", "old", "EX", "100");
        node.Clock.Advance(TimeSpan.FromSeconds(1));
        var users = new KeySelection(0) { Matches = key => key.StartsWith("user:"u8) };

        var report = await MergeAsync(node, backup, flushedMs, users);

        Assert.Equal(["\"user:1\"", "\"user:2\""], report.NamesOf(KeyOutcome.Conflicting));
        Assert.Equal(["\"user:3\""], report.NamesOf(KeyOutcome.Restored));
        Assert.Equal(["\"user:4\""], report.NamesOf(KeyOutcome.Expired));
        Assert.Equal("+list\r\n", node.Node.Session.Call("TYPE", "user:1"));

        report = await MergeAsync(node, backup, flushedMs, users with { Overwrites = true });

        Assert.Equal(["\"user:1\"", "\"user:2\""], report.NamesOf(KeyOutcome.Overwritten));
        Assert.Equal("+string\r\n", node.Node.Session.Call("TYPE", "user:1"));
        Assert.Equal(":-1\r\n", node.Node.Session.Call("TTL", "user:2"));
        Assert.Equal(3, node.Node.Keys.Count);
    }

    [Fact]
    public async Task A_write_in_the_millisecond_of_the_flush_returns_and_lost_answers_double_nothing()
    {
        using var node = new LoneKeys(standalone: true);
        using var backup = await node.BackUpAsync();
        var flushedMs = node.Do("RPUSH", "list", "a", "b");
        var before = node.Everything();
        node.Node.Session.Call("FLUSHDB");
        var answers = 0;
        node.Link.Loses = path => path.EndsWith("/merge", StringComparison.Ordinal) && ++answers < 3;

        await MergeAsync(node, backup, flushedMs, new(0));

        Assert.Equal((3, before), (answers, node.Everything()));
    }

    [Fact]
    public async Task The_log_names_the_databases_of_each_flush_as_clients_numbered_them_then()
    {
        using var node = new LoneKeys(standalone: true);
        node.Do("MSET", "a", "1", "b", "2");
        using var backup = await node.BackUpAsync();
        node.Do("SWAPDB", "0", "7");
        node.Do("SET", "c", "3");
        node.Do("SELECT", "7");
        var flushedMs = node.Do("FLUSHDB");
        node.Do("SET", "d", "4");
        node.Do("DEL", "d");
        node.Do("SET", "e", "5");
        var allMs = node.Do("FLUSHALL");
        node.Do("FLUSHALL");
        await backup.ArchiveAsync(node.Link.Model);
        var acts = new KeyActs();
        await acts.BeginAsync(backup, Ended);

        backup.Changes.ForEach(change => acts.Read(change));

        Assert.Equal(
            [(flushedMs, "FLUSHDB of database 7"), (allMs, "FLUSHALL of databases 0, 7")],
            acts.Acts.Select(act => (act.AtMs, act.Text)).Order());
        await MergeAsync(node, backup, flushedMs, (KeySelection)acts.Acts.MinBy(act => act.AtMs)!.Undo[0]);
        Assert.Equal(":2\r\n", node.Node.Session.Call("EXISTS", "a", "b", "c", "e"));
    }

    [Fact]
    public async Task A_merge_evicts_nothing_and_waits_for_its_feature_level()
    {
        using var node = new LoneKeys(standalone: true);
        using var old = new LoneKeys(standalone: true, level: 5);
        node.Do("SET", "large", new string('x', 1 << 20));
        using var backup = await node.BackUpAsync();
        var flushedMs = node.Do("FLUSHALL");
        node.Do("SET", "live", "1");
        node.Do("CONFIG", "SET", "maxmemory", "1mb");

        var full = await Assert.ThrowsAsync<BackupFailure>(() => MergeAsync(node, backup, flushedMs, new(0)));
        var early = await Assert.ThrowsAsync<BackupFailure>(
            () => new LiveKeyMerge(old.Link, new(0), isDryRun: false).RunAsync(backup, Ended));

        Assert.Contains("do not fit in maxmemory", full.Message, StringComparison.Ordinal);
        Assert.Contains("feature level 6", early.Message, StringComparison.Ordinal);
        Assert.Equal((1, 0), (node.Node.Keys.Count, old.Node.Keys.Count));
    }

    private static async Task<KeyMergeReport> MergeAsync(
        LoneKeys node, StoredKeys backup, long untilMs, KeySelection selection, bool isDryRun = false)
    {
        node.Do("PING");
        await backup.ArchiveAsync(node.Link.Model);
        (backup.UntilMs, backup.EndsBeforeActs) = (untilMs, true);
        return await new LiveKeyMerge(node.Link, selection, isDryRun).RunAsync(backup, Ended);
    }
}
