using Trefoil.KeyValue.Cluster;
using Trefoil.Sharding;
using Trefoil.Unit.KeyValue.Server;
using Xunit;

namespace Trefoil.Unit.KeyValue.Commands;

public sealed class ManagedServingTests
{
    private const string Ok = "+OK\r\n";

    [Fact]
    public void A_write_waits_for_the_second_copy_while_reads_go_on()
    {
        using var writer = new RespSession();
        using var reader = writer.Another();
        writer.Server.Replication.Publish(writer.Cluster.Primary(0) with { LacksCopies = true }, TimeSpan.Zero);

        Assert.Equal("", writer.Call("SET a 1"));
        Assert.Equal("$-1\r\n", reader.Call("GET a"));

        writer.Server.Replication.Publish(writer.Cluster.Primary(0), TimeSpan.Zero);
        Assert.Equal(Ok, writer.Resume());
    }

    [Fact]
    public void A_dead_shard_stops_the_others_only_in_a_manual_cluster_or_on_request()
    {
        var (cluster, key) = (new ScriptedCluster(2), ReplicaCommandTests.KeyIn(0, 8000));
        cluster.Assign(0, 0, 8000);
        cluster.Assign(1, 8001, 16383);
        cluster.Health[cluster.Ids[1]] = new NodeHealth(NodeLiveness.Dead);
        using var session = new RespSession(cluster);
        Assert.StartsWith("-CLUSTERDOWN", session.Call("SET", key, "1"));

        Assert.Equal(Ok, session.Call("CONFIG SET sharded yes placement auto"));
        Assert.Equal(Ok, session.Call("SET", key, "1"));
        Assert.EndsWith("no\r\n", session.Call("CONFIG GET cluster-require-full-coverage"));

        Assert.Equal(Ok, session.Call("CONFIG SET cluster-require-full-coverage yes"));
        Assert.StartsWith("-CLUSTERDOWN", session.Call("SET", key, "1"));
    }

    [Fact]
    public void Any_node_of_a_managed_cluster_but_the_last_can_be_drained()
    {
        var cluster = new ScriptedCluster(2);
        using var session = new RespSession(cluster);
        Assert.Equal(Ok, session.Call("CONFIG SET placement auto"));

        Assert.Equal("-ERR Unknown node x\r\n", session.Call("TREFOIL.DRAIN x"));
        Assert.Equal("-ERR syntax error\r\n", session.Call("TREFOIL.DRAIN", cluster.RespId(0), "now"));
        Assert.Equal(Ok, session.Call("TREFOIL.DRAIN", cluster.RespId(0)));
        Assert.True(cluster.Topology.IsDraining(cluster.Ids[0]));
        Assert.StartsWith("-ERR No other node", session.Call("TREFOIL.DRAIN", cluster.RespId(1)));
        Assert.Equal(Ok, session.Call("TREFOIL.DRAIN", cluster.RespId(0), "cancel"));
        Assert.False(cluster.Topology.IsDraining(cluster.Ids[0]));
    }
}
