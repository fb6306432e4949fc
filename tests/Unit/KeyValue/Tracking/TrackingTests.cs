using Trefoil.KeyValue.Blocking;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Server;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Storage.Files;
using Trefoil.Unit.KeyValue.Replication;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.KeyValue.Standalone;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.KeyValue.Tracking;

/// <summary>What invalidates a cached key apart from a command that writes it, and the limits of the table.</summary>
public sealed class TrackingTests
{
    private const string Flush = ">2 $10 invalidate _";
    private const string KeyA = ">2 $10 invalidate *1 $1 a";
    private const int SlotOfA = 15495;

    private static readonly ClusterId Cluster = new(7, 7);

    [Fact]
    public void An_expiry_is_announced_even_to_a_client_with_NOLOOP_whose_write_finds_it()
    {
        var clock = new FakeClock();
        using var node = Copy.Open(new MemoryDisk(), clock);
        node.Lead(Cluster, 1);
        using var client = Tracking(node.Session, "NOLOOP");
        client.Run("SET a 1 PX 10; SET b 1 PX 10; GET a; GET b");
        clock.Advance(TimeSpan.FromMilliseconds(10));

        Assert.Equal($"_ {KeyA}", client.Run("SET a 2 XX"));
        node.Server.Tick();
        Assert.Equal(">2 $10 invalidate *1 $1 b", Heard(client));
    }

    [Fact]
    public void An_invalidation_waits_for_the_reply_while_another_thread_serves_the_blocked_command()
    {
        using var writer = new RespSession();
        using var client = Tracking(writer);
        client.Run("GET a");
        client.Call("BLPOP l 0");
        var blocked = (BlockedCommand)client.Client.Blocked!;

        Assert.True(blocked.TryClaim());
        writer.Run("SET a 1");
        client.Client.TakeMail();
        blocked.Complete(output => output.Integer(1));

        Assert.Equal($":1 {KeyA}", client.Resume().Flat());
    }

    [Fact]
    public void An_invalidation_waits_for_the_reply_if_the_command_is_served_just_as_the_loop_takes_its_mail()
    {
        using var writer = new RespSession();
        using var client = Tracking(writer);
        client.Run("GET a");
        client.Call("BLPOP l 0");
        var (blocked, tracker) = ((BlockedCommand)client.Client.Blocked!, client.Client.Tracker!);
        client.Client.Tracker = new PreemptedTracker(tracker, () =>
        {
            Assert.True(blocked.TryClaim());
            writer.Run("SET a 1");
        });

        client.Client.TakeMail();
        client.Client.Tracker = tracker;
        blocked.Complete(output => output.Integer(1));

        Assert.Equal($":1 {KeyA}", client.Resume().Flat());
    }

    [Fact]
    public void An_invalidation_waits_for_the_reply_if_the_client_is_unblocked_but_not_yet_answered()
    {
        using var writer = new RespSession();
        using var client = Tracking(writer);
        client.Run("GET a");
        client.Call("BLPOP l 0");
        var blocked = (BlockedCommand)client.Client.Blocked!;
        Assert.True(blocked.TryClaim());
        writer.Run("SET a 1");

        client.Client.Blocked = null; // as Complete does just before it passes the reply
        client.Client.TakeMail();
        blocked.Complete(output => output.Integer(1));

        Assert.Equal($":1 {KeyA}", client.Resume().Flat());
    }

    [Fact]
    public void An_eviction_is_announced_before_the_reply_of_the_command_that_causes_it()
    {
        using var writer = new RespSession();
        using var client = Tracking(writer);
        client.Run("SET a 1; GET a");
        writer.Run("CONFIG SET maxmemory-policy allkeys-lru");
        writer.Server.Settings.MaxMemory = 1;

        Assert.Equal($"{KeyA} _", client.Run("GET a"));
    }

    [Fact]
    public void A_replica_announces_its_primarys_writes_and_flushes_and_a_full_sync()
    {
        using var primary = Copy.Open(new MemoryDisk());
        using var replica = Copy.Open(new MemoryDisk());
        primary.Lead(Cluster, 1);
        using var client = Tracking(replica.Session, "BCAST");
        var pipe = new Pipe(new Prng(1)) { IsBad = false };
        Ship("SET b 1");

        Assert.Equal(KeyA, Ship("SET a 1"));
        Assert.Equal(Flush, Ship("FLUSHALL"));
        replica.Keys.Adopt(new Keyspace());
        Assert.Equal(Flush, Heard(client));

        string Ship(string command)
        {
            primary.Session.Run(command);
            primary.Server.Member.CommitLog();
            pipe.CatchUp(primary, replica);
            return Heard(client);
        }
    }

    [Theory]
    [InlineData("SWAPDB 0 1")]
    [InlineData("FLUSHDB")]
    [InlineData("MULTI; FLUSHALL; EXEC")]
    public void A_change_of_a_whole_database_is_one_flush(string commands)
    {
        using var writer = new RespSession(StandaloneCluster.OfOne());
        using var client = Tracking(writer);
        client.Run("MSET a 1 b 2; GET a");

        writer.Run(commands);

        Assert.Equal(Flush, Heard(client));
    }

    [Theory]
    [InlineData("frozen")]
    [InlineData("moved")]
    [InlineData("migrating")]
    [InlineData("closed")]
    [InlineData("deposed")]
    public void A_node_that_may_miss_changes_flushes_even_a_cached_absence(string cause)
    {
        var cluster = new ScriptedCluster(2);
        cluster.Assign(0, 0, HashSlot.Count - 1);
        using var admin = new RespSession(cluster);
        using var client = Tracking(admin);
        client.Run("GET a");
        admin.Server.Tick();
        cluster.Move(1, "127.0.0.1", Loopback.FreePort());
        Assert.Equal("", Heard(client));

        Action act = cause switch
        {
            "frozen" => () => admin.Server.Holds.TryFreeze([new SlotRange(SlotOfA, SlotOfA)]),
            "moved" => () => cluster.Commit(id => new TopologyCommand.SetSlotOwner(id, SlotOfA, cluster.Ids[1])),
            "migrating" => () => admin.CallAndWait($"CLUSTER SETSLOT {SlotOfA} MIGRATING {cluster.RespId(1)}"),
            "closed" => admin.Server.Gate.Close,
            _ => admin.Server.Gate.Depose,
        };
        act();
        client.Client.Sent(0); // as a transport does once the replies have left
        admin.Server.Tick();

        Assert.Equal(Flush, Heard(client));
    }

    [Fact]
    public void The_reply_of_a_read_that_waited_is_followed_by_an_invalidation()
    {
        using var writer = new RespSession(StandaloneCluster.OfOne());
        using var client = Tracking(writer);
        client.Run("XREAD BLOCK 0 STREAMS a 0");

        writer.Run("XADD a 1-1 f v");

        Assert.EndsWith($"$1 v {KeyA}", client.Resume().Flat(), StringComparison.Ordinal);
    }

    [Fact]
    public void The_table_forgets_the_oldest_keys_beyond_its_limits_and_all_when_nobody_tracks()
    {
        var cluster = RespSession.Whole();
        using var server = new KeyValueServer(
            new Keyspace(), cluster, TimeProvider.System, new() { MemoryRoom = 16 << 10 }, new Prng(1));
        using var admin = new RespSession(cluster, server);
        using var client = Tracking(admin);
        admin.Run("CONFIG SET tracking-table-max-keys 2");

        Assert.Equal($"_ _ _ {KeyA}", client.Run("GET a; GET b; GET c"));
        Assert.Contains(
            "tracking_total_keys:2 tracking_total_items:2", admin.Run("INFO stats"), StringComparison.Ordinal);

        Assert.EndsWith("xxx", client.Run($"GET {new string('x', 2000)}"), StringComparison.Ordinal);
        Assert.Equal((1, 0, 0, 0), admin.Server.Tracking.Counts);

        client.Run("GET a; CLIENT TRACKING OFF");
        Assert.Equal((0, 0, 0, 0), admin.Server.Tracking.Counts);
        Assert.Null(admin.Server.Store.Tracking);
    }

    [Fact]
    public void Too_many_waiting_invalidations_become_one_flush_and_too_many_prefixes_are_refused()
    {
        using var writer = new RespSession();
        using var client = Tracking(writer, "BCAST");
        for (var i = 0; i < 10; i++)
        {
            writer.Call("SET", new string('k', 1 << 20), "1");
        }

        Assert.Equal(Flush, Heard(client));
        Assert.StartsWith(
            "-ERR A client can track at most 1024 prefixes",
            writer.Run(
                "CLIENT TRACKING ON BCAST" + string.Concat(Enumerable.Range(0, 1025).Select(i => $" PREFIX {i}:"))),
            StringComparison.Ordinal);
    }

    [Fact]
    public void In_import_mode_nothing_expires_or_is_evicted_by_itself_and_a_replica_ends_with_the_same_keys()
    {
        var clock = new FakeClock();
        using var primary = Copy.Open(new MemoryDisk(), clock);
        using var replica = Copy.Open(new MemoryDisk(), clock);
        primary.Lead(Cluster, 1);
        using var source = primary.Session.Another();
        source.Run("CONFIG SET import-mode yes maxmemory-policy allkeys-lru; CLIENT IMPORT-SOURCE ON");
        source.Run("RPUSH a 1; RPUSH b 1; PEXPIRE a 10; PEXPIRE b 10");
        clock.Advance(TimeSpan.FromSeconds(1));
        primary.Server.Settings.MaxMemory = 1;
        primary.Server.Tick();
        primary.Server.Settings.MaxMemory = 0;

        Assert.Equal(":0 :2 :1", primary.Session.Run("LLEN a; DBSIZE; RPUSH b 2"));
        Assert.Equal(":2 :1", source.Run("RPUSH a 2; PERSIST a"));
        primary.Server.Member.CommitLog();
        new Pipe(new Prng(1)) { IsBad = false }.CatchUp(primary, replica);
        Assert.Equal(primary.Contents(), replica.Contents());
    }

    private static RespSession Tracking(RespSession other, string options = "")
    {
        var client = other.Another();
        Assert.EndsWith(
            "+OK", client.Run($"HELLO 3; CLIENT TRACKING ON {options}".TrimEnd()), StringComparison.Ordinal);
        return client;
    }

    private static string Heard(RespSession client) => client.Send("").Flat();

    /// <summary>Does another thread's work at the last moment before invalidations are sent.</summary>
    private sealed class PreemptedTracker(ITracker tracker, Action meanwhile) : ITracker
    {
        public void SendOwed()
        {
            meanwhile();
            tracker.SendOwed();
        }

        public void Sent(int bytes) => tracker.Sent(bytes);
    }
}
