using System.Text;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Unit.KeyValue.Replication;
using Trefoil.Unit.KeyValue.SlotMigration;
using Trefoil.Unit.KeyValue.Standalone;
using Trefoil.Unit.Testing;
using Trefoil.Unit.Wire.Rdb;
using Xunit;

namespace Trefoil.Unit.KeyValue.Commands;

/// <summary>
/// What happens to hash fields as time passes. Replies as such are compared with Valkey's in the process tests.
/// </summary>
public sealed class FieldExpiryTests : IDisposable
{
    private static readonly ClusterId Cluster = new(7, 7);

    private readonly FakeClock _clock = new();
    private readonly MemoryDisk _disk = new();
    private Copy _node;

    public FieldExpiryTests() => _node = Lead(1);

    public static TheoryData<string, string, string, string> Stored => Payloads.Of("field-expiry");

    public void Dispose() => _node.Dispose();

    [Fact]
    public void Reads_leave_out_a_field_from_its_millisecond_on()
    {
        Run("HSET h stays 1; HSETEX h PX 1500 FIELDS 1 goes 2; RPUSH l h");
        Assert.Equal("*3 :2 :-1 :-2 $9 hashtable", Run("HTTL h FIELDS 3 goes stays none; OBJECT ENCODING h"));
        Pass(1499);
        Assert.Equal("*1 :1 *1 $1 2", Run("HPTTL h FIELDS 1 goes; SORT l BY nosort GET *->goes"));
        Pass(1);
        Assert.Equal("$-1 *1 $-1 :0 :0 *1 :-2",
            Run("HGET h goes; HMGET h goes; HEXISTS h goes; HSTRLEN h goes; HTTL h FIELDS 1 goes"));
        Assert.Equal(":1 *2 $5 stays $1 1 *1 $5 stays *1 $1 1", Run("HLEN h; HGETALL h; HKEYS h; HVALS h"));
        Assert.Equal("*2 $1 0 *1 $5 stays *1 $-1", Run("HSCAN h 0 NOVALUES; SORT l BY nosort GET *->goes"));
        Run("HSET plain stays 1");
        Assert.Equal(Run("DEBUG DIGEST-VALUE plain"), Run("DEBUG DIGEST-VALUE h"));
        Assert.StartsWith("*1 +", Run("DEBUG DIGEST-VALUE h"), StringComparison.Ordinal);
        Assert.Equal(0, _node.Keys.ExpiredFields);
    }

    /// <summary>With many expired fields the one that is named is still there when the command looks for it.</summary>
    [Theory]
    [InlineData("HSET h f 1", ":1 *1 :-1")]
    [InlineData("HSETNX h f 1", ":1 *1 :-1")]
    [InlineData("HINCRBY h f 1", ":1 *1 :-1")]
    [InlineData("HINCRBYFLOAT h f 1", "$1 1 *1 :-1")]
    [InlineData("HSETEX h FNX KEEPTTL FIELDS 1 f 1", ":1 *1 :-1")]
    [InlineData("HSETEX h FXX FIELDS 1 f 1", ":0 *1 :-2")]
    [InlineData("HDEL h f", ":0 *1 :-2")]
    [InlineData("HGETDEL h FIELDS 1 f", "*1 $-1 *1 :-2")]
    [InlineData("HGETEX h PERSIST FIELDS 1 f", "*1 $-1 *1 :-2")]
    [InlineData("HPERSIST h FIELDS 1 f", "*1 :-2 *1 :-2")]
    [InlineData("HEXPIRE h 100 FIELDS 1 f", "*1 :-2 *1 :-2")]
    public void A_write_takes_an_expired_field_for_absent_and_removes_a_few(string write, string replies)
    {
        foreach (var others in (int[])[0, 200])
        {
            Run("FLUSHALL; CONFIG RESETSTAT; HSETEX h PX 20 FIELDS 1 f 41");
            Fill("h", others, ms: 10);
            Pass(20);
            Assert.Equal(replies, Run($"{write}; HTTL h FIELDS 1 f"));
            Assert.InRange(_node.Keys.ExpiredFields, 1, Keyspace.ExpiredPerTurn + 1);
            Cycle();
            Assert.Equal(others + 1, _node.Keys.ExpiredFields);
        }
    }

    [Fact]
    public void The_cycle_removes_fields_and_the_key_with_the_last_and_says_so()
    {
        using var listener = _node.Session.Another();
        listener.Call("PSUBSCRIBE __keyevent@0__:*");
        Run("HSETEX h PX 10 FIELDS 2 a 1 b 2; HSETEX h PX 20 FIELDS 1 c 3; CONFIG SET notify-keyspace-events Ehg");
        Assert.Contains(
            "keys=1,expires=0,avg_ttl=0,keys_with_volatile_items=1", Run("INFO keyspace"), StringComparison.Ordinal);
        Pass(10);
        Assert.Equal((2, ":1"), (Cycle(), Run("EXISTS h")));
        Pass(10);
        Assert.Equal((1, ":0"), (Cycle(), Run("EXISTS h")));
        Assert.Contains(" expired_fields:3 ", Run("INFO stats"), StringComparison.Ordinal);
        Assert.Equal(0, _node.Keys.Bytes);
        listener.Server.Member.CommitLog();
        Assert.Equal(
            ["hexpired", "hexpired", "del"],
            listener.Send("").Split("\r\n")
                .Where(line => line.StartsWith("__", StringComparison.Ordinal) && line[^1] != '*')
                .Select(channel => channel.Split(':')[1]));
    }

    [Fact]
    public void Many_fields_expire_in_bounded_steps_while_other_slots_get_their_turn()
    {
        Fill("many", 10_000, ms: 10);
        Run("SET a 1 PX 10; SET b 1 PX 10");
        Pass(10);
        for (var step = 0; step < 3; step++)
        {
            Assert.InRange(_node.Keys.ExpireCycle(_node.Server.NowMs, TimeSpan.Zero), 1, Keyspace.ExpiredPerTurn);
        }

        Assert.Equal((1, ":0"), (_node.Keys.Count, Run("HLEN many")));
        Assert.Equal((10_000 - Keyspace.ExpiredPerTurn, 0), (Cycle(), _node.Keys.Count));
    }

    [Fact]
    public void Random_fields_are_the_few_that_have_not_expired()
    {
        Fill("h", 2000, ms: 10);
        Pass(10);
        Assert.Equal("$-1 *0 *0", Run("HRANDFIELD h; HRANDFIELD h 5; HRANDFIELD h -5"));
        Run("HSET h a 1; HSETEX h EX 100 FIELDS 2 b 1 c 1");
        foreach (var count in (string[])["", " 1", " 2", " -2", " 100", " -100"])
        {
            var drawn = Enumerable.Range(0, 60).SelectMany(_ => Run($"HRANDFIELD h{count}").Split(' ')).ToHashSet();
            Assert.Equal(
                ["a", "b", "c"], drawn.Where(word => word[0] is not ('*' or '$')).Order(StringComparer.Ordinal));
        }
    }

    [Fact]
    public void A_watch_breaks_when_a_field_expires_after_it_began()
    {
        Run("HSET h stays 1; HSETEX h PX 10 FIELDS 1 a 1; HSETEX h PX 20 FIELDS 1 b 1");
        Pass(10);
        Assert.Equal("+OK +OK *0 +OK", Run("WATCH h; MULTI; EXEC; WATCH h"));
        Pass(10);
        Assert.Equal("+OK *-1", Run("MULTI; EXEC"));
    }

    [Fact]
    public void The_source_of_an_import_sees_expired_fields_until_the_import_ends()
    {
        using var source = _node.Session.Another();
        Run("HSETEX h PX 10 FIELDS 1 f 1; CONFIG SET import-mode yes");
        Pass(20);
        Assert.Equal("+OK $-1", Run("WATCH h; HGET h f"));
        Assert.Equal("+OK :2 *1 :0", source.Run("CLIENT IMPORT-SOURCE ON; HINCRBY h f 1; HPTTL h FIELDS 1 f"));
        Assert.Equal(":1 :2", source.Run("HSETEX h PXAT 1 FIELDS 1 g 1; HLEN h"));
        Run("CONFIG SET import-mode no");
        Assert.Equal(2, Cycle());
    }

    [Fact]
    public void A_client_that_caches_a_hash_hears_when_a_field_expires_even_in_its_own_write()
    {
        using var cache = _node.Session.Another();
        Run("HSET h stays 1; HSETEX h PX 10 FIELDS 1 goes 1; HSETEX h PX 20 FIELDS 1 later 1");
        cache.Run("HELLO 3; CLIENT TRACKING ON NOLOOP; HGETALL h");
        Pass(10);
        Cycle();
        cache.Client.TakeMail();
        Assert.Equal(">2 $10 invalidate *1 $1 h", cache.Send("").Flat());

        cache.Run("HGETALL h");
        Pass(10);
        var heard = cache.Run("HDEL h none");
        cache.Client.TakeMail();
        Assert.Equal(":0 >2 $10 invalidate *1 $1 h", $"{heard} {cache.Send("").Flat()}".TrimEnd());
    }

    [Theory]
    [InlineData("RENAME h to", 0)]
    [InlineData("RENAME h {h}to", 0)]
    [InlineData("COPY h to; DEL h", 0)]
    [InlineData("COPY h {h}to; SET h 1; DEL h", 0)]
    [InlineData("MOVE h 3", 3)]
    [InlineData("SWAPDB 0 3", 3)]
    [InlineData("EXPIRE h 100", 0)]
    [InlineData("DEBUG RELOAD", 0)]
    public void Fields_expire_wherever_their_hash_goes(string commands, int database)
    {
        Run("HSETEX h PX 10 FIELDS 2 a 1 b 2");
        Assert.All(commands.Split("; "), command => Assert.DoesNotMatch("^-", _node.Session.CallAndWait(command)));
        Assert.Contains($"db{database}:keys=1,", Run("INFO keyspace"), StringComparison.Ordinal);
        Assert.Equal(1, _node.Keys.VolatileHashesOf(database));
        Pass(10);
        Assert.Equal((2, 0, 0), (Cycle(), _node.Keys.Count, _node.Keys.VolatileHashesOf(database)));
    }

    [Fact]
    public void A_replica_hides_expired_fields_and_waits_for_the_log()
    {
        using var replica = Copy.Open(new MemoryDisk(), _clock, cluster: StandaloneCluster.OfOne());
        var pipe = new Pipe(new Prng(1)) { IsBad = false };
        Run("HSET h stays 1; HSETEX h PX 10 FIELDS 1 goes 2");
        pipe.CatchUp(_node, replica);
        Pass(10);
        var (table, now) = (replica.Keys.Table(HashSlot.Of("h"u8)), replica.Server.NowMs);
        table.ExpireIfDue("h"u8, now);
        Assert.Equal(0, table.RemoveExpired(now, 100) + replica.Keys.ExpireCycle(now, TimeSpan.MaxValue));
        Assert.Equal(
            (2, 1), (table.Look("h"u8, now).Hash!.Value.Count, table.Look("h"u8, now).Hash!.Value.CountAt(now)));

        Assert.Equal(1, Cycle());
        pipe.CatchUp(_node, replica);
        Assert.Equal((_node.Contents(), 0), (replica.Contents(), replica.Keys.VolatileHashesOf(0)));
    }

    [Theory]
    [InlineData("PING")]
    [InlineData("SAVE")]
    public void Nothing_expires_during_recovery(string save)
    {
        Run("HSETEX h PX 10 FIELDS 3 kept 1 later 2 gone 3");
        Assert.DoesNotMatch("^-", _node.Session.CallAndWait(save));
        Run("HPERSIST h FIELDS 1 kept; HPEXPIRE h 100 FIELDS 1 later");
        var before = _node.Contents();
        _node.Pump();
        _node.Dispose();
        Pass(50);
        _node = Lead(2);
        Assert.Equal(before, _node.Contents());
        Assert.Equal((1, "*3 :-1 :50 :-2"), (Cycle(), Run("HPTTL h FIELDS 3 kept later gone")));
    }

    [Fact]
    public void Nothing_expires_on_either_side_while_the_slot_changes_its_owner()
    {
        using var shards = new TwoShards();
        shards.Source.Session.Call("HSETEX a PX 10 FIELDS 1 f 1");
        shards.Source.Server.Member.CommitLog();
        shards.Begin(TwoShards.SlotsOf("a"));
        shards.Freeze(shards.CopyAll(() => { }));
        var later = shards.Source.Server.NowMs + 10;
        Assert.Equal(0, shards.Source.Keys.ExpireCycle(later, TimeSpan.MaxValue)
            + shards.Target.Keys.ExpireCycle(later, TimeSpan.MaxValue));
        shards.Complete();
        Assert.Equal(1, shards.Target.Keys.ExpireCycle(later, TimeSpan.MaxValue));
    }

    [Theory]
    [MemberData(nameof(Stored))]
    public void Payloads_of_redis_and_valkey_keep_their_times_through_a_restart(
        string name, string kind, string elements, string payload)
    {
        var bytes = Encoding.Latin1.GetString(Convert.FromHexString(payload));
        Assert.True(_node.Session.Call("RESTORE", "h", "0", bytes) == "+OK\r\n", name);
        Assert.Equal("+" + kind.ToLowerInvariant(), Run("TYPE h"));
        _node.Pump();
        _node.Dispose();
        _node = Lead(2);
        foreach (var pair in elements.Split(',').Chunk(2))
        {
            Assert.Equal(
                $"*1 :{pair[1].Split('@').ElementAtOrDefault(1) ?? "-1"}", Run($"HPEXPIRETIME h FIELDS 1 {pair[0]}"));
        }
    }

    [Fact]
    public void A_script_can_give_a_time_and_only_eviction_of_all_keys_takes_the_hash()
    {
        const string Script = "redis.call('HSETEX', 'h', 'EX', 5, 'FIELDS', 1, 'f', 1) "
            + "return redis.call('HTTL', 'h', 'FIELDS', 1, 'f')";
        Assert.Equal("*1 :5", _node.Session.Call("EVAL", Script, "1", "h").Flat());
        Assert.False(_node.Keys.EvictOne(EvictionPolicy.VolatileLru, 5));
        Assert.True(_node.Keys.EvictOne(EvictionPolicy.AllKeysLru, 5));
        Assert.Equal((0, 0), (_node.Keys.Bytes, _node.Keys.VolatileHashesOf(0)));
    }

    private Copy Lead(ulong epoch)
    {
        var node = Copy.Open(_disk, _clock, cluster: StandaloneCluster.OfOne());
        node.Lead(Cluster, epoch);
        return node;
    }

    private string Run(string commands)
    {
        var replies = _node.Session.Run(commands);
        _node.Server.Member.CommitLog();
        return replies;
    }

    private void Fill(string key, int fields, int ms) => _node.Session.Call(
        ["HSETEX", key, "PX", $"{ms}", "FIELDS", $"{fields}",
            .. Enumerable.Range(0, 2 * fields).Select(word => $"{word}")]);

    private void Pass(int ms) => _clock.Advance(TimeSpan.FromMilliseconds(ms));

    private int Cycle()
    {
        var removed = _node.Keys.ExpireCycle(_node.Server.NowMs, TimeSpan.MaxValue);
        _node.Server.Member.CommitLog();
        return removed;
    }
}
