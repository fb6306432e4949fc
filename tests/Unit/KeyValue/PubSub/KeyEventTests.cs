using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Storage.Files;
using Trefoil.Unit.KeyValue.Replication;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.KeyValue.Standalone;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.KeyValue.PubSub;

/// <summary>
/// Keyspace notifications on replicas and across nodes. The differential tests check those of each command.
/// </summary>
public sealed class KeyEventTests
{
    [Fact]
    public void The_primary_announces_writes_and_expiry_and_a_replica_only_its_own_misses()
    {
        var clock = new FakeClock();
        using var primary = Copy.Open(new MemoryDisk(), clock);
        using var replica = Copy.Open(new MemoryDisk(), clock);
        using var reader = replica.ReadAsReplica();
        using var server = reader.Server;
        using RespSession onPrimary = Subscriber(primary.Session), onReplica = Subscriber(reader);
        var pipe = new Pipe(new Prng(1)) { IsBad = false };
        primary.Lead(ClusterId.Draw(new Prng(1)), 1);
        Replicate();
        primary.Session.Run("SET k v PX 100; RPUSH l a");
        Replicate();
        clock.Advance(TimeSpan.FromMilliseconds(100));
        Assert.Equal("$-1", reader.Run("GET k"));
        primary.Keys.ExpireCycle(primary.Server.NowMs, TimeSpan.FromSeconds(1));
        Replicate();

        Assert.Equal(["new", "set", "expire", "new", "rpush", "expired"], Heard(onPrimary));
        Assert.Equal(["keymiss"], Heard(onReplica));

        void Replicate()
        {
            primary.Server.Member.CommitLog();
            pipe.CatchUp(primary, replica);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void With_automatic_placement_the_setting_reaches_other_nodes_and_replaces_their_own(bool isManaged)
    {
        var cluster = RespSession.Whole().Upgraded();
        if (isManaged)
        {
            cluster.Set(PlacementSettings.Key, PlacementSettings.Auto);
        }

        using RespSession one = new(cluster), other = new(cluster);
        const KeyEvents own = KeyEvents.KeyspaceChannel | KeyEvents.List;
        Assert.Null(other.Server.Configure("notify-keyspace-events", "Kl"));
        Assert.Equal(own, other.Server.Store.Events);

        Assert.Equal("+OK\r\n", one.CallAndWait("CONFIG SET notify-keyspace-events Ex"));
        Assert.Equal(KeyEvents.KeyeventChannel | KeyEvents.Expired, one.Server.Store.Events);
        Assert.Equal(isManaged ? one.Server.Store.Events : own, other.Server.Store.Events);

        Assert.Equal("+OK\r\n", one.CallAndWait("CONFIG SET notify-keyspace-events "));
        using var restarted = new RespSession(cluster);
        restarted.Server.Configure("notify-keyspace-events", "Kl");
        Assert.Equal(isManaged ? KeyEvents.None : own, restarted.Server.Store.Events);
    }

    private static RespSession Subscriber(RespSession beside)
    {
        var subscriber = beside.Another();
        subscriber.Run("CONFIG SET notify-keyspace-events KAnm; PSUBSCRIBE *");
        return subscriber;
    }

    private static IEnumerable<string> Heard(RespSession subscriber) =>
        subscriber.Call("PING").Split("\r\n").Chunk(9).Where(lines => lines[2] == "pmessage").Select(lines => lines[8]);
}
