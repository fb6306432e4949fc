using Trefoil.Backup;
using Trefoil.Backup.Keys;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Unit.Backup.Keys;
using Xunit;

namespace Trefoil.Unit.Backup.Standby;

/// <summary>A standby's primary applies the archive of a source's keys.</summary>
public sealed class KeyFollowingTests : IDisposable
{
    private const string Library = "#!lua name=shop\nredis.register_function('greet', function() return 1 end)";

    private static readonly string Large = new('x', 300_000);

    private readonly LoneKeys _source = new(standalone: true);
    private readonly LoneKeys _standby = new(standalone: true);
    private StoredKeys _archive = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private KeyFollower Follower => new(_standby.Link, TimeProvider.System);

    public void Dispose()
    {
        _archive.Dispose();
        _source.Dispose();
        _standby.Dispose();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Each_record_is_applied_once_whatever_is_repeated_or_restarted(ulong seed)
    {
        var random = new Prng(seed);
        Change(random, 40);
        await CopyAsync();
        _source.Clock.Advance(TimeSpan.FromMinutes(2)); // Soon after a backup, large values are logged when they move.
        _standby.Link.Loses = _ => random.Below(3) == 0;
        for (var round = 0; round < 12; round++)
        {
            Change(random, 25);
            await FollowAsync();
            if (random.Below(2) == 0)
            {
                Assert.True(_standby.Node.Storage.Snapshots.TryStart(isRewrite: true, out var saved) && await saved);
            }

            if (random.Below(2) == 0)
            {
                _standby.Restart();
            }

            Assert.Equal(_source.Everything(), _standby.Everything());
        }

        // The position is no part of the data.
        _standby.Link.Loses = _ => false;
        using var backup = await _standby.BackUpAsync();
        using var restored = new LoneKeys(standalone: true);
        await restored.Link.Model.RestoreAsync(backup, Cancellation);
        Assert.Null(Catalog.PositionOf(restored.Node.Keys.Table(Tables.Catalog)));
        Assert.Equal(await _source.Link.Model.DigestAsync(0, Cancellation), await _standby.Link.Model.DigestAsync(
            0, Cancellation));
    }

    [Fact]
    public async Task A_key_that_expires_on_the_standby_returns_when_its_source_has_kept_it()
    {
        _source.Do("SET", "copied", "1", "PX", "1000");
        _standby.Clock.Advance(TimeSpan.FromMinutes(1));
        await CopyAsync();
        _source.Do("RPUSH", "followed", "a");
        _source.Do("PEXPIRE", "followed", "1000");
        await FollowAsync();
        _standby.Node.Server.Housekeep();
        Assert.Equal(":0\r\n", _standby.Node.Session.Call("EXISTS", "copied", "followed"));

        _source.Do("PERSIST", "copied");
        _source.Do("PERSIST", "followed");
        await FollowAsync();
        Assert.Equal(":2\r\n", _standby.Node.Session.Call("EXISTS", "copied", "followed"));
    }

    [Fact]
    public async Task A_hole_in_the_log_and_a_partly_applied_record_are_refused()
    {
        await CopyAsync();
        _source.Do("INCR", "n");
        await _archive.ArchiveAsync(_source.Link.Model);
        var first = _archive.Changes.Count;
        _source.Do("INCR", "n");
        await _archive.ArchiveAsync(_source.Link.Model);

        var hole = await Assert.ThrowsAsync<BackupFailure>(() => ApplyAsync(_archive.Changes.Skip(first)));
        Assert.Contains("has lost writes", hole.Message, StringComparison.Ordinal);
        Assert.Equal(":0\r\n", _standby.Node.Session.Call("EXISTS", "n"));

        // A record that the log splits is bracketed by a mark, which a failover between its pieces leaves behind.
        _standby.Node.Log.SplitBytes = 100;
        _source.Do("MSET", "a", new string('a', 90), "b", new string('b', 90));
        await FollowAsync();
        Assert.Equal(_source.Everything(), _standby.Everything());
        var catalog = _standby.Node.Keys.Table(Tables.Catalog);
        Catalog.SetPosition(catalog, Assert.IsType<SourcePosition>(Catalog.PositionOf(catalog)) with { IsTorn = true });
        Assert.Contains(
            "only partly applied", (await Assert.ThrowsAsync<BackupFailure>(FollowAsync)).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Damaged_changes_are_refused_or_applied_but_never_end_the_process()
    {
        var random = new Prng(4);
        await CopyAsync();
        Change(random, 60, withLarge: false);
        await _archive.ArchiveAsync(_source.Link.Model);
        var intact = _archive.Changes[^1];
        var refused = 0;
        for (var attempt = 1UL; attempt <= 300; attempt++)
        {
            _standby.Role = _standby.Role with { Generation = _standby.Role.Generation + 1 };
            byte[] damaged = [.. intact];
            damaged[random.Below(damaged.Length)] ^= (byte)(1 + random.Below(255));
            refused += await Record.ExceptionAsync(() => ApplyAsync([damaged])) is { } failure
                ? Assert.IsType<BackupFailure>(failure).Status / 400
                : 0;
        }

        Assert.InRange(refused, 1, 300);
    }

    private void Change(Prng random, int commands, bool withLarge = true)
    {
        for (var i = 0; i < commands; i++)
        {
            var (n, other) = (random.Below(4), random.Below(4));
            string[] command = random.Below(withLarge ? 18 : 16) switch
            {
                0 or 1 => ["INCR", $"counter:{n}"],
                2 or 3 => ["RPUSH", $"list:{n}", $"{i}", "x"],
                4 => ["LMOVE", $"list:{n}", $"list:{other}", "LEFT", "RIGHT"],
                5 => ["SET", $"brief:{n}", "x", "PX", "35"],
                6 => ["APPEND", $"brief:{n}", "y"],
                7 => ["HSETEX", "fields", "PX", "45", "FIELDS", "1", $"f{n}", "v"],
                8 => ["XADD", "events", "MAXLEN", "5", "*", "n", $"{i}"],
                9 => ["ZINCRBY", "scores", "1.5", $"m{n}"],
                10 => ["SADD", $"set:{n}", $"{i}"],
                11 => ["SWAPDB", "0", $"{n}"],
                12 => n == 0 ? ["FLUSHALL"] : ["MOVE", $"counter:{n}", "5"],
                13 => n == 0 ? ["FLUSHDB"] : ["COPY", $"list:{n}", "copy", "REPLACE"],
                14 => n == 0 ? ["FUNCTION", "FLUSH"] : ["FUNCTION", "LOAD", "REPLACE", Library],
                15 => ["MSET", $"a:{n}", $"{i}", $"b:{n}", $"{i}"],
                16 => ["RPUSH", "large", Large],
                _ => ["EVAL", "if redis.call('EXISTS', 'large') == 1 then redis.call('RENAME', 'large', KEYS[1]) end", "1", $"moved:{n}"],
            };
            _source.Do(command);
        }
    }

    private async Task CopyAsync()
    {
        _archive = await _source.BackUpAsync();
        _standby.Role = ClusterRole.Initial.Become(RoleKind.Copying, new(1, 2));
        await Follower.CopyAsync(_archive, Cancellation);
        _standby.Role = _standby.Role.Become(RoleKind.Standby, _standby.Role.Peer) with
        {
            KeysFrom = await KeyFollower.PositionOfAsync(_archive, Cancellation),
        };
    }

    /// <summary>Sends the whole archive again.</summary>
    private async Task FollowAsync()
    {
        await _archive.ArchiveAsync(_source.Link.Model);
        await ApplyAsync(_archive.Changes);
    }

    private Task ApplyAsync(IEnumerable<byte[]> changes) =>
        Follower.ApplyAsync([.. changes.Select(change => (ReadOnlyMemory<byte>)change)], Cancellation);
}
