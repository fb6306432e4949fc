using System.Text;
using Trefoil.Backup;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Unit.Backup.Keys;

public sealed class StandaloneBackupTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1UL)]
    [InlineData(2UL)]
    public async Task A_backup_under_load_is_one_moment_and_so_is_every_later_time(ulong seed)
    {
        using LoneKeys source = new(standalone: true), target = new(standalone: true);
        using var backup = new StoredKeys();
        var (random, moments) = (new Prng(seed), new List<(long Ms, string Contents)>());
        source.Node.Server.Settings.ReplicationBacklogBytes = 1 << 20;
        await backup.ArchiveAsync(source.Link.Model);
        source.Link.Before = _ => moments.Add((Change(source, random, moments.Count), source.Everything()));
        await source.Link.Model.ExportAsync(backup, Token);
        var during = moments.Count;
        while (moments.Count < during + 40)
        {
            source.Link.Before("");
        }

        source.Link.Before = _ => { };
        await backup.ArchiveAsync(source.Link.Model);

        await target.RestoreAsync(backup);
        var alone = target.Everything();
        Assert.Contains(alone, moments[64..during].Select(moment => moment.Contents));

        // If the node's clock is ahead, a time can be within the backup. It gives the backup.
        foreach (var (ms, contents) in moments[during..].Chunk(10).Select(some => some[^1]).Prepend((moments[30].Ms, alone)))
        {
            target.Do("FLUSHALL");
            await target.RestoreAsync(backup, ms);
            Assert.Equal(contents, target.Everything());
        }
    }

    [Fact]
    public async Task A_sharded_target_takes_database_0_wherever_it_is_stored_and_refuses_any_other()
    {
        using LoneKeys source = new(standalone: true), sharded = new(), back = new(standalone: true);
        source.Do("MSET", "a", "old", "b", "old");
        source.Do("SELECT", "5");
        source.Do("MSET", "a", "1", "b", "2", "{a}c", "3");
        source.Do("RPUSH", "list", "x", "y");
        source.Do("SWAPDB", "0", "5");
        source.Node.SetLibrary("lib", "code");
        using var backup = await source.BackUpAsync();

        var refusal = await Assert.ThrowsAsync<BackupFailure>(() => sharded.Link.Model.CheckTargetAsync(backup, Token));
        Assert.Matches("keys in database 5.*trefoil start", refusal.Message);
        Assert.Equal(1UL, sharded.Node.Log.LastLsn);

        source.Do("FLUSHDB");
        backup.UntilMs = source.Node.Server.NowMs;
        await backup.ArchiveAsync(source.Link.Model);
        await sharded.Link.Model.CheckTargetAsync(backup, Token);
        await sharded.RestoreAsync(backup, backup.UntilMs);
        Assert.Equal("$1\r\n2\r\n", sharded.Node.Session.Call("GET b"));
        Assert.Equal(source.Everything(), sharded.Everything());

        using var again = await sharded.BackUpAsync();
        back.Do("SWAPDB", "0", "9");
        await back.RestoreAsync(again);
        back.Restart();
        Assert.Equal(source.Everything(), back.Everything());
        refusal = await Assert.ThrowsAsync<BackupFailure>(() => back.Link.Model.CheckTargetAsync(again, Token));
        Assert.Contains("FUNCTION FLUSH", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_backup_from_before_functions_and_databases_is_restored()
    {
        using LoneKeys source = new(), target = new(standalone: true);
        source.Do("SET", "a", "1");
        using var backup = await source.BackUpAsync();
        backup.Remove($"{Tables.Catalog}");
        source.Node.SetLibrary("lib", "code");
        var untilMs = source.Do("SET", "b", "2");
        await backup.ArchiveAsync(source.Link.Model);

        await target.RestoreAsync(backup, untilMs);

        Assert.Equal(64, backup.Parts.Count);
        Assert.Equal(source.Everything(), target.Everything());
    }

    [Fact]
    public async Task A_backup_fails_if_the_writes_made_during_it_are_gone()
    {
        using var source = new LoneKeys(appendOnly: false, standalone: true);
        using var backup = new StoredKeys();
        source.Link.Before = _ => Assert.All("ab", key => source.Do("SET", $"{key}", new string('v', 9000)));

        var failure = await Assert.ThrowsAsync<BackupFailure>(() => source.Link.Model.ExportAsync(backup, Token));

        Assert.Contains("repl-backlog-size", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, Tables.Catalog, "databases")]
    [InlineData(true, Tables.Catalog, "other")]
    [InlineData(true, Tables.Count, "a")]
    [InlineData(false, Tables.Catalog + 1, "a")]
    public async Task A_node_refuses_an_entry_that_it_cannot_have(bool standalone, int table, string key)
    {
        using var node = new LoneKeys(standalone: standalone);
        var record = new EffectWriter();
        record.Begin(table, EffectKind.SetString, Encoding.UTF8.GetBytes(key));
        record.Number(Entry.NoExpiry);
        record.Bytes("text"u8);
        byte[] request = [KeyCallNames.Version, 0, .. BitConverter.GetBytes(record.Length), .. record.Written];

        var failure = await Assert.ThrowsAsync<BackupFailure>(() => node.Link.CallAsync(
            node.Node.Server.Cluster.Topology.Nodes[0], "/v1/restore/" + KeyCallNames.Import, request, Token));

        Assert.Equal((400, 1UL), (failure.Status, node.Node.Log.LastLsn));
    }

    /// <summary>One record, which nearly always spans tables. Returns its time.</summary>
    private static long Change(LoneKeys node, Prng random, int turn)
    {
        string[] changes =
        [
            $"MSET {Key()} {turn} {Key()} {turn} {Key()} {turn}", $"SELECT {random.Below(4)}", $"MOVE {Key()} {4 + random.Below(2)}",
            $"SWAPDB {random.Below(6)} {random.Below(6)}", $"RPUSH list{random.Below(9)} {turn}", $"DEL {Key()} {Key()}",
            $"LMOVE list{random.Below(9)} list{random.Below(9)} LEFT RIGHT", $"COPY {Key()} {Key()} DB 15 REPLACE",
        ];
        if (turn % 25 == 10)
        {
            node.Clock.Advance(TimeSpan.FromMilliseconds(10));
            node.Node.SetLibrary($"lib{random.Below(2)}", $"code {turn}");
            return node.Node.Server.NowMs;
        }

        if (turn % 45 == 20)
        {
            return node.Do(turn == 20 ? "FLUSHALL" : "FLUSHDB");
        }

        node.Do("MULTI");
        for (var commands = 0; commands < 4; commands++)
        {
            node.Do(changes[commands == 0 ? 0 : random.Below(changes.Length)].Split(' '));
        }

        return node.Do("EXEC");

        string Key() => $"key{random.Below(30)}";
    }
}
