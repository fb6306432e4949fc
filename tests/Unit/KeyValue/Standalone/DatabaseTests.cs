using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Dispatch;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Handlers.Data;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Unit.KeyValue.Server;
using Xunit;

namespace Trefoil.Unit.KeyValue.Standalone;

/// <summary>Sixteen databases, and clients that wait or watch across slots.</summary>
public sealed class DatabaseTests : IDisposable
{
    private readonly RespSession _session = new(StandaloneCluster.OfOne());

    public void Dispose() => _session.Dispose();

    [Fact]
    public void Databases_are_apart_until_a_command_names_another()
    {
        Assert.Equal("+OK +OK $-1 +OK :1 *1 $1 b", _session.Run("SET a 0; SELECT 15; GET a; SET b 15; DBSIZE; KEYS *"));
        Assert.Equal(":1 :1 :0 :0", _session.Run("COPY b c DB 3; MOVE b 0; MOVE b 0; DBSIZE"));
        Assert.Equal("+OK +OK *2 $1 0 $2 15", _session.Run("SWAPDB 0 7; SELECT 7; MGET a b"));
        Assert.Contains("db3:keys=1,expires=0,avg_ttl=0,keys_with_volatile_items=0 db7:keys=2,",
            _session.Run("INFO keyspace"), StringComparison.Ordinal);
        Assert.Contains(" db=7 ", _session.Run("CLIENT INFO"), StringComparison.Ordinal);
        Assert.Equal("+OK +OK $1 c *2 $1 0 *1 $1 c", _session.Run("FLUSHDB; SELECT 3; RANDOMKEY; SCAN 0"));
        Assert.Equal("+RESET :0 -ERR DB index is out of range", _session.Run("RESET; DBSIZE; SELECT 16"));
    }

    [Fact]
    public void Keys_of_every_database_expire_and_are_evicted()
    {
        _session.Run("SET a 1 PX 100000; SELECT 15; SET a 1 PX 100000; SET b 1");
        var store = _session.Server.Store;

        Assert.Equal(2, store.ExpireCycle(_session.Server.NowMs + 200_000, TimeSpan.FromSeconds(60)));
        Assert.True(store.EvictOne(EvictionPolicy.AllKeysLru, 5));
        Assert.Equal(0, store.TotalCount);
    }

    [Fact]
    public void A_pop_waits_for_keys_of_several_slots_and_takes_once()
    {
        using var waiter = _session.Another();
        waiter.Call("BLPOP a b 0");

        Assert.Equal(":1 :1 :1 :0", _session.Run("RPUSH b 1; RPUSH a 2; LLEN a; LLEN b"));
        Assert.Equal("*2 $1 b $1 1", waiter.Resume().Flat());
    }

    [Theory]
    [InlineData("MULTI; RPUSH b 1; RPUSH a 2; EXEC", "*2 $1 a $1 2")]
    [InlineData("SET a x; RPUSH b 1", "-WRONGTYPE")]
    public void A_pop_that_wakes_goes_by_the_first_of_its_keys_that_exists(string commands, string reply)
    {
        using var waiter = _session.Another();
        waiter.Call("BLPOP a b 0");

        _session.Run(commands);

        Assert.StartsWith(reply, waiter.Resume().Flat(), StringComparison.Ordinal);
        Assert.Equal(":1", _session.Run("LLEN b"));
    }

    [Fact]
    public void Moves_between_slots_wake_each_other()
    {
        using var first = _session.Another();
        using var second = _session.Another();
        second.Call("BLMOVE b c LEFT LEFT 0");
        first.Call("BLMOVE a b LEFT LEFT 0");

        Assert.Equal(":1 :0 *1 $1 x", _session.Run("RPUSH a x; EXISTS a b; LRANGE c 0 -1"));
        Assert.Equal(("$1 x", "$1 x"), (first.Resume().Flat(), second.Resume().Flat()));
    }

    [Fact]
    public void A_pop_waits_in_its_database_through_a_swap()
    {
        using var served = _session.Another();
        using var later = _session.Another();
        served.Call("BLPOP a b 0");
        later.Call("BLPOP b 0");

        _session.Run("SELECT 1; RPUSH b one; SWAPDB 0 1; RPUSH b elsewhere");
        Assert.Equal("*2 $1 b $3 one", served.Resume().Flat());
        Assert.False(later.CanResume);
        _session.Run("MOVE b 0");
        Assert.Equal("*2 $1 b $9 elsewhere", later.Resume().Flat());
    }

    [Theory]
    [InlineData("SET b 1", "*-1")]
    [InlineData("SELECT 1; SET b 1", "*1 +OK")]
    [InlineData("SELECT 1; SET b 1; MOVE b 0", "*-1")]
    [InlineData("SELECT 1; SET b 1; SWAPDB 0 1", "*-1")]
    [InlineData("SWAPDB 0 1", "*1 +OK")]
    [InlineData("SWAPDB 0 1; SELECT 1; SET b 1", "*1 +OK")]
    [InlineData("SWAPDB 0 1; SET b 1", "*-1")]
    [InlineData("SWAPDB 0 1; SWAPDB 0 2; SWAPDB 0 1; SET b 1", "*-1")]
    [InlineData("SWAPDB 2 1", "*1 +OK")]
    [InlineData("SET x 1; RENAME x a", "*-1")]
    public void Watches_span_slots(string meanwhile, string exec)
    {
        using var other = _session.Another();
        _session.Run("WATCH a b");
        other.Run(meanwhile);

        Assert.Equal($"+OK +QUEUED {exec}", _session.Run("MULTI; SET c 1; EXEC"));
    }

    [Fact]
    public void Closing_names_used_databases_and_else_returns_database_0_to_its_slots()
    {
        using var stale = _session.Another();
        stale.Run("SELECT 2; SET a 1 EX 1000; RPUSH b x y; SWAPDB 0 2; SELECT 5; SET c 1");
        Assert.Equal([5], Close());
        stale.Run("DEL c");

        _session.Cluster.Set(PlacementSettings.ShardedKey, "true");
        Assert.All(["SET c 1", "SWAPDB 0 1"],
            command => Assert.Equal($"-{DataErrors.DatabasesClosing}", stale.Run(command)));
        Assert.Equal($"-{DataErrors.DatabasesClosing}", _session.Run("MOVE a 1"));
        Assert.Empty(Close());
        _session.Cluster.Set(PlacementSettings.StandaloneKey, "");

        Assert.Equal((2, 1), (_session.Server.Store.TotalCount, _session.Server.Store.CountIn(HashSlot.Of("a"u8))));
        using var sharded = _session.Another();
        Assert.Equal(":2 :1 *2 $1 x $1 y", sharded.Run("DBSIZE; PERSIST a; LRANGE b 0 -1"));
        Assert.All(["GET a", "FLUSHDB"], command => Assert.StartsWith("-ERR The cluster is sharded", stale.Run(command), StringComparison.Ordinal));
    }

    [Fact]
    public void A_transaction_that_was_queued_before_the_switch_to_sharded_does_not_run()
    {
        _session.Run("MULTI; MSET a 1 b 2");
        _session.Cluster.Set(PlacementSettings.StandaloneKey, "");

        Assert.StartsWith("-EXECABORT", _session.Run("EXEC"), StringComparison.Ordinal);
        Assert.Equal(0, _session.Server.Store.TotalCount);
    }

    [Fact]
    public void A_layout_is_read_only_if_it_names_each_database_once()
    {
        var layout = default(DatabaseLayout).Swapped(0, 15).Swapped(3, 0);
        Assert.Equal((3, 15, 0, 15), (layout.Physical(0), layout.Physical(3), layout.Physical(15), layout.Logical(0)));
        Assert.True(DatabaseLayout.TryRead(layout.ToBytes(), out var read) && read == layout);
        Assert.All<byte[]>(
            [[], new byte[16], [.. layout.ToBytes(), 0], [16, .. layout.ToBytes()[1..]]],
            bytes => Assert.False(DatabaseLayout.TryRead(bytes, out _)));
    }

    private List<int> Close()
    {
        using var hold = new CommandHold(_session.Client.Context);
        return Databases.TryClose(_session.Client.Context);
    }
}
