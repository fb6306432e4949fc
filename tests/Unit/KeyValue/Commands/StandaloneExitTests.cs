using Trefoil.KeyValue.Commands;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Unit.KeyValue.Server;
using Xunit;

namespace Trefoil.Unit.KeyValue.Commands;

/// <summary>CONFIG SET sharded yes on a standalone primary. One tick checks the databases, and the next answers.</summary>
public sealed class StandaloneExitTests : IDisposable
{
    private const string Ok = "+OK\r\n";

    private readonly ScriptedCluster _cluster = new(2);
    private readonly RespSession _admin;
    private readonly RespSession _client;

    public StandaloneExitTests()
    {
        _cluster.Commit(id => new TopologyCommand.SetSetting(id, PlacementSettings.StandaloneKey, "true"));
        _cluster.Assign(0, 0, HashSlot.Count - 1);
        _admin = new(_cluster);
        _client = _admin.Another();
        Assert.Equal(Ok, _client.Call("SELECT 3"));
    }

    [Fact]
    public void A_key_written_before_the_request_is_committed_stops_the_switch()
    {
        _cluster.Hold = true;
        Assert.Equal("", _admin.Call("CONFIG SET sharded yes"));
        Assert.Equal(Ok, _client.Call("SET a 1"));
        _cluster.Hold = false;
        _cluster.Release();

        Tick(2);

        Assert.StartsWith("-ERR database 3 holds keys", _admin.Resume());
        Assert.Equal(Ok, _client.Call("SET a 2"));
        Assert.Contains("database 3 holds keys", _admin.Call("CONFIG SET sharded yes"));
    }

    [Fact]
    public void No_key_is_written_between_the_check_and_the_commit()
    {
        Assert.Equal("", _admin.Call("CONFIG SET sharded yes"));
        Tick(1);
        Assert.Equal($"-{DataErrors.DatabasesClosing}\r\n", _client.Call("SET a 1"));

        Tick(1);

        Assert.Equal(Ok, _admin.Resume());
        Assert.False(_cluster.Topology.IsStandalone());
        Assert.StartsWith("-ERR The cluster is sharded now", _client.Call("SET a 1"));
    }

    [Fact]
    public void A_check_does_not_count_for_a_later_request()
    {
        _admin.Call("CONFIG SET sharded yes");
        Tick(1);
        Assert.Equal(Ok, _client.CallAndWait("CONFIG SET sharded no"));
        Assert.Contains("was cancelled", _admin.Resume());
        Assert.Equal(Ok, _client.Call("SET a 1"));
        _cluster.Commit(id => new TopologyCommand.SetSetting(id, PlacementSettings.ShardedKey, "true"));

        Tick(2);

        Assert.StartsWith("database 3 holds keys", _cluster.Topology.ShardingProblem());
    }

    [Fact]
    public void An_asynchronous_primary_waits_for_its_gate_and_for_every_replica_that_could_succeed_it()
    {
        _cluster.Follow(1, 0);
        _cluster.Join(1);
        _admin.Call("CONFIG SET sharded yes");
        Tick(3);
        Assert.True(_cluster.Topology.IsStandalone());

        _admin.Server.Gate.Depose();
        _admin.Server.Replication.Publish(_cluster.Primary(0, (1, 0, 0)), TimeSpan.Zero);
        Tick(3);
        Assert.True(_cluster.Topology.IsStandalone());

        _admin.Server.Gate.Lease(long.MaxValue);
        _admin.Server.Gate.Open(1);
        Tick(2);
        Assert.False(_cluster.Topology.IsStandalone());
    }

    public void Dispose()
    {
        _client.Dispose();
        _admin.Dispose();
    }

    private void Tick(int times)
    {
        for (var i = 0; i < times; i++)
        {
            _admin.Server.Tick();
        }
    }
}
