using Trefoil.KeyValue.Cluster;
using Trefoil.Sharding;
using Trefoil.Storage.Files;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.KeyValue.Replication;

/// <summary>The former primary may redirect to a replica that has not heard yet of the end of the hand-over.</summary>
public sealed class HandOverRedirectTests : IDisposable
{
    private readonly ScriptedCluster _cluster = new(3) { SelfIndex = 1 };
    private readonly FakeClock _clock = new();
    private readonly Copy _replica;

    public HandOverRedirectTests()
    {
        _cluster.Assign(0, 0, 16383);
        foreach (var node in new[] { 1, 2 })
        {
            _cluster.Follow(node, 0);
            _cluster.Join(node);
        }

        _replica = Copy.Open(new MemoryDisk(), _clock, cluster: _cluster);
        _cluster.Commit(id =>
            new TopologyCommand.BeginElection(id, Shard.Id, Shard.Epoch, _cluster.Ids[2], IsForced: false));
    }

    private ShardRecord Shard => _cluster.Topology.ShardOf(_cluster.Self)!;

    public void Dispose() => _replica.Dispose();

    [Fact]
    public void A_replica_redirects_only_once_it_knows_the_new_primary()
    {
        Assert.Equal("", _replica.Session.Call("SET a 1"));

        _cluster.Commit(id =>
            new TopologyCommand.Promote(id, Shard.Id, Shard.Epoch, _cluster.Ids[2], Shard.ReplicaSet));

        Assert.Equal($"-MOVED 15495 {AddressOf(2)}\r\n", _replica.Session.Resume());
    }

    [Fact]
    public void If_the_hand_over_does_not_end_it_names_the_former_primary()
    {
        Assert.Equal("", _replica.Session.Call("SET a 1"));

        _clock.Advance(ParkedCommands.MaxWait);
        _replica.Server.Gate.Tick(_clock.GetTimestamp());

        Assert.Equal($"-MOVED 15495 {AddressOf(0)}\r\n", _replica.Session.Resume());
    }

    private string AddressOf(int node)
    {
        var endpoints = _cluster.Topology.Find(_cluster.Ids[node])!.Endpoints;
        return $"{endpoints.Host}:{endpoints.RespPort}";
    }
}
