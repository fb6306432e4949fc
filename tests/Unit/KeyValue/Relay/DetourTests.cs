using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Relay;
using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.Transport;
using Trefoil.Primitives;
using Trefoil.Unit.KeyValue.Transport;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.KeyValue.Relay;

/// <summary>The relay with broken links and hung disks: real sockets, and scripted knowledge of the faults.</summary>
public sealed class DetourTests : IDisposable
{
    private static KeyReadiness ReadinessOf(KeyValueServer server, bool isInDoubt, TimeSpan tolerance) =>
        new(server.Primary, server.TcpDialer(), server.Guard.Access, server.Time, () => isInDoubt) { Tolerance = tolerance };

    private static readonly TimeSpan Deadline = StandaloneNodes.Deadline;

    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-detour-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData(RespTransport.Epoll, false)]
    [InlineData(RespTransport.Epoll, true)]
    [InlineData(RespTransport.Kestrel, true)]
    [Slow]
    internal async Task A_broken_link_closes_its_subscribers_and_other_clients_go_on_through_a_third_node(
        RespTransport transport, bool tls)
    {
        await using var nodes = await StandaloneNodes.StartAsync(
            transport, tls ? StandaloneNodes.NewTls(_directory) : null, secret: "shared");
        using var before = await nodes[1].ConnectAsync();
        using var client = await nodes[1].ConnectAsync();
        await before.CallAsync("SUBSCRIBE", "c");
        await client.CallAsync("PING");

        Cut(nodes[1], from: 0);

        Assert.Equal("", await before.ReadToEndAsync());
        await nodes.CountAsync(2, RouteState.Outgoing, 1);
        Assert.Equal(":1", await client.CallAsync("INCR", "n"));
        Assert.Contains($" addr={client.Address} laddr={nodes[1].Endpoint} ", await client.CallAsync("CLIENT", "INFO"));
        Assert.Equal((1, 1), (nodes[0].Server.Store.Count, nodes[2].Server.Primary.Count(RouteState.Outgoing)));

        Cut(nodes[1], from: 2);
        Assert.Equal("", await client.ReadToEndAsync());
    }

    [Fact]
    public async Task A_third_node_takes_no_detour_itself_and_the_client_waits_for_a_path()
    {
        await using var nodes = await StandaloneNodes.StartAsync(RespTransport.Epoll);
        Cut(nodes[1], from: 0);
        Cut(nodes[2], from: 0);
        using var client = await nodes[1].ConnectAsync();

        await client.SendAsync("INCR n\r\n");
        await Eventually.True("it was refused once", () => nodes[2].Server.Statistics.Connections.Value >= 2, Deadline);
        Assert.Equal(1, nodes[1].Server.Statistics.Connections.Value);
        Assert.StartsWith("this node cannot reach the primary at 127.0.0.1:", nodes[1].Server.Primary.Obstacle);

        nodes[2].Cluster.Health.Clear();
        Assert.Equal((":1", ":2"), (await client.ReplyAsync(), await client.CallAsync("INCR", "n")));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_primary_whose_disk_hangs_closes_its_clients_and_relays_to_a_successor_that_it_does_not_know(
        int next)
    {
        await using var nodes = await StandaloneNodes.StartAsync(RespTransport.Epoll);
        using var before = await nodes[0].ConnectAsync();
        await before.CallAsync("PING");

        nodes[0].Server.Member.DiskHangs = true;
        nodes[0].Server.Gate.Lease(0);

        Assert.Equal("", await before.ReadToEndAsync());
        using var client = await nodes[0].ConnectAsync();
        await client.SendAsync("INCR n\r\n");
        await nodes.CountAsync(1, RouteState.Waiting, 1);
        nodes.Promote(next, seenBy: [1, 2]);
        Assert.Equal(":1", await client.ReplyAsync());
        Assert.Equal((0, 1), (nodes[0].Server.Store.Count, nodes[next].Server.Store.Count));
    }

    [Fact]
    public async Task A_replica_whose_disk_hangs_keeps_its_clients_and_follows_a_failover_that_it_does_not_see()
    {
        await using var nodes = await StandaloneNodes.StartAsync(RespTransport.Epoll);
        using var before = await nodes[1].ConnectAsync();
        await before.CallAsync("PING");

        nodes[1].Server.Member.DiskHangs = true;
        nodes[1].Server.Gate.Lease(0);
        nodes[1].Server.Primary.Tick();

        Assert.Equal("+PONG", await before.CallAsync("PING"));
        nodes.Promote(2, seenBy: [0, 2]);
        Assert.Equal(":1", await before.CallAsync("INCR", "n"));
        Assert.Equal(1, nodes[2].Server.Store.Count);
    }

    [Fact]
    [Slow]
    public async Task Without_a_path_a_client_is_refused_early_and_the_node_is_unready()
    {
        var reason = "this node cannot reach a majority";
        await using var nodes = await StandaloneNodes.StartAsync(RespTransport.Epoll);
        await using var readiness = ReadinessOf(nodes[1].Server, isInDoubt: false, Deadline);
        Cut(nodes[1], from: [0, 2]);
        using var client = await nodes[1].ConnectAsync();

        Assert.StartsWith($"-CLUSTERDOWN No primary within 2 s: {reason}", await client.CallAsync("PING"));
        Assert.StartsWith($"no key can be written: {reason}", readiness.Problem);
        Assert.Equal(0, nodes[2].Server.Statistics.Connections.Value);
    }

    [Fact]
    public async Task A_primary_that_takes_no_connection_is_doubted_and_dead_members_do_not_hide_isolation()
    {
        await using var nodes = await StandaloneNodes.StartAsync(RespTransport.Epoll);
        var (paths, doubted) = (nodes[1].Server.Primary.Paths, new TaskCompletionSource<NodeId>());
        paths.Doubt = node => doubted.TrySetResult(node);
        nodes[0].Server.Gate.Close();
        using var client = await nodes[1].ConnectAsync();

        await client.SendAsync("PING\r\n");

        Assert.Equal(
            nodes[0].Cluster.Self, await doubted.Task.WaitAsync(Deadline, TestContext.Current.CancellationToken));
        Cut(nodes[1], from: 0);
        Assert.False(paths.IsIsolated);
        nodes[1].Cluster.Health[nodes[2].Cluster.Self] = new(NodeLiveness.Dead);
        Assert.True(paths.IsIsolated);
    }

    [Fact]
    public async Task A_node_is_unready_once_a_doubted_primary_has_not_served_for_a_while()
    {
        await using var nodes = await StandaloneNodes.StartAsync(RespTransport.Epoll);
        await using var patient = ReadinessOf(nodes[1].Server, isInDoubt: true, 2 * Deadline);
        await using var readiness = ReadinessOf(nodes[1].Server, isInDoubt: true, TimeSpan.FromSeconds(1));
        Cut(nodes[1], from: 0);
        nodes[0].Server.Gate.Close();
        readiness.Start();

        await Eventually.True("it is unready", () => readiness.Problem is not null, Deadline);
        Assert.Null(patient.Problem);

        nodes[0].Server.Gate.Open(0);
        await Eventually.True("a detour makes it ready", () => readiness.Problem is null, Deadline);
    }

    private static void Cut(LoopbackServer node, params int[] from)
    {
        Array.ForEach(
            from, other => node.Cluster.Health[node.Cluster.Ids[other]] = new(NodeLiveness.Alive) { IsCutOff = true });
        node.Cluster.Changed();
    }
}
