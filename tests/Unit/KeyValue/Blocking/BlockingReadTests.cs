using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Sharding;
using Trefoil.Storage.Files;
using Trefoil.Unit.KeyValue.Replication;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.KeyValue.SlotMigration;
using Trefoil.Unit.KeyValue.Standalone;
using Xunit;

namespace Trefoil.Unit.KeyValue.Blocking;

/// <summary>
/// XREAD and XREADGROUP that wait, where Valkey cannot be compared: the log, replicas and moving slots.
/// </summary>
public sealed class BlockingReadTests
{
    private const string Read = "XREAD BLOCK 0 STREAMS s $";
    private const string GroupRead = "XREADGROUP GROUP g c BLOCK 0 STREAMS s >";
    private const string Entry = "*1 *2 $1 s *1 *2 $3 1-1 *2 $1 f $1 v";
    private const string NoGroup = "-NOGROUP No such key 's' or consumer group 'g' in XREADGROUP with GROUP option";
    private static readonly ClusterId Cluster = new(7, 7);
    private static readonly int Slot = HashSlot.Of("s"u8);

    [Theory]
    [InlineData(Read)]
    [InlineData(GroupRead)]
    public void The_reply_leaves_only_when_the_entry_and_its_delivery_are_acknowledged(string read)
    {
        using var primary = Copy.Open(new MemoryDisk());
        primary.Lead(Cluster, 1);
        using var reader = Waiting(primary.Session, read);
        var before = primary.Log.LastLsn;

        primary.Session.Call("XADD s 1-1 f v");

        Assert.Equal(Entry, reader.Resume().Flat());
        Assert.Equal(before + (read == Read ? 1UL : 2UL), primary.Log.LastLsn);
        Assert.Equal(primary.Log.LastLsn, reader.Client.NeededLsn);
    }

    [Theory]
    [InlineData("FLUSHALL")]
    [InlineData("MULTI; FLUSHALL; EXEC")]
    [InlineData("expiry")]
    [InlineData("eviction")]
    public void A_group_reader_learns_that_its_stream_is_gone_and_a_plain_reader_waits_on(string cause)
    {
        using var session = new RespSession(new Keyspace());
        using var member = Waiting(session, GroupRead);
        using var reader = Waiting(session, Read);
        session.Call("EXPIRE s 1000");
        var (server, store) = (session.Server, session.Server.Store);

        Assert.True(cause switch
        {
            "expiry" => store.ExpireCycle(server.NowMs + 2_000_000, TimeSpan.FromMinutes(1)) == 1,
            "eviction" => store.EvictOne(EvictionPolicy.AllKeysLru, 5),
            _ => session.Run(cause).EndsWith("+OK", StringComparison.Ordinal),
        });
        Assert.Equal(cause == "FLUSHALL", member.CanResume);
        server.Tick();

        Assert.Equal(NoGroup, member.Resume().Flat());
        Assert.Matches(
            "(?s)cmdstat_xreadgroup:calls=1,[^\r]*failed_calls=1.*errorstat_NOGROUP:count=1", session.Call("INFO all"));
        Assert.False(reader.CanResume);
        session.Call("XADD s 1-1 f v");
        Assert.Equal(Entry, reader.Resume().Flat());
    }

    [Fact]
    public void A_replica_serves_a_waiting_XREAD_when_the_entry_arrives()
    {
        var map = Replicated(self: 1);
        using var primary = Copy.Open(new MemoryDisk());
        using var replica = Copy.Open(new MemoryDisk(), cluster: map);
        primary.Lead(Cluster, 1);
        replica.Server.Replication.Publish(
            new ReplicaStatus { Role = ReplicaRole.Replica, Consistent = true }, TimeSpan.Zero);
        Assert.Equal($"+OK -MOVED {Slot} 10.0.0.1:7000", replica.Session.Run($"READONLY; {GroupRead}"));
        Assert.Equal("", replica.Session.Call(Read));
        replica.Server.Tick();
        Assert.False(replica.Session.CanResume);

        primary.Session.Call("XADD s 1-1 f v");
        primary.Server.Member.CommitLog();
        new Pipe(new Prng(1)) { IsBad = false }.CatchUp(primary, replica);

        Assert.Equal(Entry, replica.Session.Resume().Flat());
    }

    [Theory]
    [InlineData(Read)]
    [InlineData(GroupRead)]
    public void A_reader_follows_a_failover(string read)
    {
        var map = Replicated(self: 0);
        using var session = new RespSession(map);
        using var reader = Waiting(session, read);

        map.Promote(1);
        session.Server.Tick();

        Assert.Equal($"-MOVED {Slot} 10.0.0.2:7001", reader.Resume().Flat());
    }

    [Theory]
    [InlineData(Read)]
    [InlineData(GroupRead)]
    public void A_reader_follows_its_slot(string read)
    {
        using var shards = new TwoShards();
        using var reader = Waiting(shards.Source.Session, read);
        shards.Source.Server.Member.CommitLog();
        shards.Begin(TwoShards.SlotsOf("s"));
        shards.Freeze(shards.CopyAll(() => { }));
        shards.Complete();
        shards.From.Thaw(shards.Record.Ranges);

        Assert.Equal($"-MOVED {Slot} 10.0.0.2:7001", reader.Resume().Flat());
    }

    [Fact]
    public void A_group_reader_is_sent_after_a_stream_that_has_left_a_migrating_slot()
    {
        var map = new ScriptedCluster(2).Upgraded();
        map.Assign(0, 0, HashSlot.Count - 1);
        using var session = new RespSession(map);
        using var reader = Waiting(session, GroupRead);

        Assert.Equal(
            "+OK :1", session.Run($"CLUSTER SETSLOT {Slot} MIGRATING {NodeRecord.RespIdOf(map.Ids[1])}; DEL s"));

        Assert.Equal($"-ASK {Slot} 10.0.0.2:7001", reader.Resume().Flat());
    }

    [Fact]
    public void INFO_counts_each_awaited_key_once()
    {
        using var session = new RespSession(new Keyspace());
        using RespSession member = Waiting(session, GroupRead), reader = Waiting(session, Read);
        using var popper = Waiting(session, "BLPOP l 0");

        Assert.Contains("total_blocking_keys:2 total_blocking_keys_on_nokey:1", session.Run("INFO clients"),
            StringComparison.Ordinal);
    }

    [Fact]
    public void Moving_a_group_back_serves_its_reader()
    {
        using var session = new RespSession(new Keyspace());
        session.Call("XADD s 1-1 f v");
        using var reader = Waiting(session, GroupRead);

        session.Call("XGROUP SETID s g 0");

        Assert.Equal(Entry, reader.Resume().Flat());
    }

    private static ScriptedCluster Replicated(int self)
    {
        var map = new ScriptedCluster(2) { SelfIndex = self }.Upgraded();
        map.Assign(0, 0, HashSlot.Count - 1);
        map.Follow(1, 0);
        map.Join(1);
        return map;
    }

    /// <summary>Another client that waits at the stream s, which has the group g.</summary>
    private static RespSession Waiting(RespSession session, string read)
    {
        session.Call("XGROUP CREATE s g $ MKSTREAM");
        var reader = session.Another();
        Assert.Equal("", reader.Call(read));
        return reader;
    }
}
