using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Transport;
using Trefoil.Security;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.KeyValue.Transport;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.KeyValue.Relay;

/// <summary>The relay over real sockets, with scripted topologies.</summary>
public sealed class RelayTests : IDisposable
{
    private static readonly TimeSpan Deadline = StandaloneNodes.Deadline;

    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-relay-").FullName;

    public static IEnumerable<ITheoryDataRow> Transports =>
        new TheoryData<RespTransport>(RespTransport.Epoll, RespTransport.Kestrel);

    public static IEnumerable<ITheoryDataRow> WithAndWithoutTls =>
        new MatrixTheoryData<RespTransport, bool>([RespTransport.Epoll, RespTransport.Kestrel], [false, true]);

    public void Dispose()
    {
        Directory.Delete(_directory, recursive: true);
        GC.SuppressFinalize(this);
    }

    [Theory]
    [MemberData(nameof(WithAndWithoutTls))]
    internal async Task A_pipeline_that_is_read_only_after_a_half_close_comes_back_whole(RespTransport transport, bool tls)
    {
        await using var nodes = await StartAsync(transport, tls ? StandaloneNodes.NewTls(_directory) : null);
        using var client = await nodes[1].ConnectAsync();
        var values = Enumerable.Range(0, 50).Select(i => new string((char)('A' + i), 1 + (i * 9973))).ToList();

        await client.SendAsync(string.Concat(values.Select(value => RespSession.Encode("ECHO", value))) + "SET k v\r\n");
        client.HalfClose();

        Assert.Equal(string.Concat(values.Select(v => $"${v.Length}\r\n{v}\r\n")) + "+OK\r\n", await client.ReadToEndAsync());
        Assert.Equal((1, 0), (nodes[0].Server.Store.Count, nodes[1].Server.Store.Count));
        await nodes.CountAsync(1, RouteState.Outgoing, 0);
    }

    [Theory]
    [MemberData(nameof(Transports))]
    internal async Task A_subscriber_that_does_not_read_meets_the_primarys_limit_not_the_relays_memory(RespTransport transport)
    {
        await using var nodes = await StartAsync(transport);
        using var subscriber = await nodes[1].ConnectAsync();
        using var publisher = await nodes[0].ConnectAsync();
        await publisher.CallAsync("CONFIG", "SET", "client-output-buffer-limit", "pubsub 1mb 0 0");
        await subscriber.CallAsync("SUBSCRIBE", "c");
        var (relayed, message) = (nodes[1].Server.Clients.All.Single(), new string('m', 256 << 10));

        for (var sent = 0; nodes[0].Server.Primary.Count(RouteState.Incoming) > 0; sent++)
        {
            await publisher.CallAsync("PUBLISH", "c", message);
            Assert.InRange(relayed.Pending, 0, 1 << 20);
            Assert.InRange(sent, 0, 1000);
        }

        await subscriber.ReadToEndAsync();
        Assert.Equal(1, nodes[0].Server.Statistics.OutputLimitDisconnections.Value);
    }

    [Theory]
    [MemberData(nameof(Transports))]
    internal async Task What_a_relay_holds_for_its_clients_counts_towards_its_own_bound(RespTransport transport)
    {
        await using var nodes = await StartAsync(transport);
        using var subscriber = await nodes[1].ConnectAsync();
        using var publisher = await nodes[0].ConnectAsync();
        await subscriber.CallAsync("SUBSCRIBE", "c");
        var (relay, message) = (nodes[1].Server, new string('m', 1 << 20));
        for (var sent = 0; sent < 16; sent++)
        {
            await publisher.CallAsync("PUBLISH", "c", message);
        }

        await Eventually.True("counted", () => relay.Member.Group.Output.Bytes > 100_000, Deadline);
        subscriber.Dispose();
        await Eventually.True("released", () => relay.Member.Group.Output.Bytes == 0, Deadline);
    }

    [Theory]
    [MemberData(nameof(Transports))]
    internal async Task A_blocked_client_that_leaves_takes_nothing(RespTransport transport)
    {
        await using var nodes = await StartAsync(transport);
        using var other = await nodes[2].ConnectAsync();
        using (var blocked = await nodes[1].ConnectAsync())
        {
            await blocked.SendAsync("BLPOP l 0\r\n");
            await BlockedAsync(nodes[0]);
        }

        await nodes.CountAsync(1, RouteState.Outgoing, 0);
        await nodes.CountAsync(0, RouteState.Incoming, 0);
        await other.CallAsync("RPUSH", "l", "item");
        Assert.Equal(":1", await other.CallAsync("LLEN", "l"));
    }

    [Fact]
    public async Task The_primary_sees_the_client_and_not_the_node()
    {
        await using var nodes = await StartAsync(RespTransport.Epoll, secret: "shared");
        nodes[0].Server.Guard.SetPassword("right");
        using var client = await nodes[1].ConnectAsync();

        Assert.StartsWith("-NOAUTH", await client.CallAsync("GET", "k"));
        Assert.Equal("+OK", await client.CallAsync("AUTH", "right"));

        var info = await client.CallAsync("CLIENT", "INFO");
        Assert.Contains($" addr={client.Address} laddr={nodes[1].Endpoint} ", info);
        Assert.Contains(" user=default ", info);
        Assert.Contains("relay_incoming_clients:1", await client.CallAsync("INFO", "clients"));
        Assert.StartsWith("-ERR TREFOIL.LOCAL must be", await client.CallAsync("TREFOIL.LOCAL"));
    }

    [Theory]
    [InlineData("shared", "", "wrong 192.0.2.1:1 192.0.2.2:2", null)]
    [InlineData("shared", "", "- nowhere 192.0.2.2:2", null)]
    [InlineData("shared", "", "- 192.0.2.1:1 192.0.2.2:2", "127.0.0.1:")]
    [InlineData("", "password", "- 192.0.2.1:1 192.0.2.2:2", "127.0.0.1:")]
    [InlineData("", "", "- 192.0.2.1:1 192.0.2.2:2", "192.0.2.1:1")]
    public async Task Only_a_node_can_name_another_address_where_logins_are_checked(
        string secret, string password, string claim, string? address)
    {
        await using var nodes = await StartAsync(RespTransport.Epoll, secret: secret);
        nodes[0].Server.Guard.SetPassword(password);
        using var client = await nodes[0].ConnectAsync();

        await client.SendAsync($"TREFOIL.RELAY {nodes[0].Cluster.Self} {claim}\r\n");

        if (address is null)
        {
            Assert.StartsWith("-ERR TREFOIL.RELAY is only for nodes", await client.ReadToEndAsync());
            Assert.Equal("trefoil.relay", Assert.Single(nodes.Audit).Action);
        }
        else
        {
            Assert.Equal("+OK", await client.ReplyAsync());
            Assert.StartsWith(address, nodes[0].Server.Clients.All.Single().Address);
        }
    }

    [Fact]
    public async Task Nodes_that_take_each_other_for_the_primary_make_no_loop()
    {
        await using var nodes = await StartAsync(RespTransport.Epoll);
        nodes.Promote(1, seenBy: 0);
        using var client = await nodes[1].ConnectAsync();

        await client.SendAsync("INCR n\r\n");
        await Eventually.True("it was refused once", () => nodes[0].Server.Statistics.Connections.Value >= 2, Deadline);
        Assert.Equal(1, nodes[1].Server.Statistics.Connections.Value);

        nodes.Promote(1, seenBy: 1);
        Assert.Equal(":1", await client.ReplyAsync());
        Assert.Equal((0, 1), (nodes[0].Server.Store.Count, nodes[1].Server.Store.Count));
    }

    [Theory]
    [MemberData(nameof(Transports))]
    internal async Task A_new_connection_waits_for_the_next_primary(RespTransport transport)
    {
        await using var nodes = await StartAsync(transport);
        nodes[0].Server.Gate.Close();
        using var first = await nodes[0].ConnectAsync();
        using var second = await nodes[1].ConnectAsync();
        await first.SendAsync("INCR a\r\n");
        await second.SendAsync("INCR b\r\n");
        await nodes.CountAsync(0, RouteState.Waiting, 1);
        await nodes.CountAsync(1, RouteState.Waiting, 1);

        nodes.Promote(2, seenBy: [0, 1, 2]);

        Assert.Equal((":1", ":1"), (await first.ReplyAsync(), await second.ReplyAsync()));
        Assert.Equal(2, nodes[2].Server.Store.Count);
    }

    [Fact]
    public async Task The_wait_ends_with_the_reason_and_a_full_primary_is_reported_at_once()
    {
        await using var nodes = await StartAsync(RespTransport.Epoll);
        nodes[1].Server.Primary.Patience = TimeSpan.FromMilliseconds(200);
        nodes[1].Cluster.HasMajority = false;
        Declare(nodes[1], NodeLiveness.Dead);
        nodes[0].Server.Settings.MaxClients = 0;
        using var waiting = await nodes[1].ConnectAsync();
        using var surplus = await nodes[2].ConnectAsync();

        Assert.Matches("^-CLUSTERDOWN No primary within .* cannot reach a majority", await waiting.CallAsync("PING"));
        Assert.Equal("-ERR max number of clients reached", await surplus.CallAsync("PING"));
        Assert.Equal(("", ""), (await waiting.ReadToEndAsync(), await surplus.ReadToEndAsync()));
    }

    [Theory]
    [MemberData(nameof(WithAndWithoutTls))]
    [Slow]
    internal async Task A_blocked_client_that_closes_takes_nothing_however_much_it_has_sent(
        RespTransport transport, bool usesTls)
    {
        var tls = usesTls ? StandaloneNodes.NewTls(_directory) : null;
        await using var nodes = await StartAsync(transport, tls);
        var (primary, value) = (nodes[0].Server, new string('v', 20_000_000));
        foreach (var (node, command) in new[] { (0, "BLPOP q 0"), (1, "BZPOPMIN q 0"), (1, "WAIT 9 0") })
        {
            using (var client = await nodes[node].ConnectAsync())
            {
                await client.SendAsync($"{command}\r\n*3\r\n$3\r\nSET\r\n$1\r\nx\r\n${value.Length}\r\n{value}\r\n")
                    .WaitAsync(Deadline, TestContext.Current.CancellationToken);
                await BlockedAsync(nodes[0]);
            }

            await Eventually.True("the primary has closed it", () => primary.Clients.Count == 0, Deadline);
        }

        Assert.Equal(0, primary.Store.Count);
    }

    [Theory]
    [MemberData(nameof(Transports))]
    internal async Task What_a_blocked_client_sends_runs_after_it_and_counts_against_the_query_limit(
        RespTransport transport)
    {
        await using var nodes = await StartAsync(transport);
        using var client = await nodes[1].ConnectAsync();
        using var other = await nodes[0].ConnectAsync();
        var append = $"*3\r\n$6\r\nAPPEND\r\n$1\r\nx\r\n$900000\r\n{new string('v', 900_000)}\r\n";
        await client.SendAsync("BLPOP q 0\r\n" + append + append);
        await BlockedAsync(nodes[0]);

        await other.CallAsync("RPUSH", "q", "job");
        Assert.Equal("*[$q,$job] :900000 :1800000",
            $"{await client.ReplyAsync()} {await client.ReplyAsync()} {await client.ReplyAsync()}");

        await other.CallAsync("CONFIG", "SET", "client-query-buffer-limit", "1mb");
        await client.SendAsync("BLPOP q 0\r\n" + append + append);
        await Eventually.True(
            "it is closed", () => nodes[0].Server.Statistics.QueryBufferLimitDisconnections.Value == 1, Deadline);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Slow]
    public async Task A_new_connection_waits_for_a_primary_that_is_only_busy(bool usesTls)
    {
        var tls = usesTls ? StandaloneNodes.NewTls(_directory) : null;
        await using var nodes = await StartAsync(RespTransport.Epoll, tls);
        nodes[1].Server.Primary.Patience = TimeSpan.FromSeconds(1);
        using var sleeper = await nodes[0].ConnectAsync();
        using var client = await nodes[1].ConnectAsync();

        await sleeper.SendAsync("INCR n\r\nDEBUG SLEEP 3.5\r\n");
        await Eventually.True("the primary sleeps", () => nodes[0].Server.Store.Count == 1, Deadline);

        Assert.Equal(":2", await client.CallAsync("INCR", "n"));
    }

    [Theory]
    [MemberData(nameof(Transports))]
    [Slow]
    internal async Task A_relay_closes_its_clients_when_a_silent_primary_is_replaced_or_given_up(RespTransport transport)
    {
        await using var nodes = await StartAsync(transport);
        using var first = await nodes[1].ConnectAsync();
        using var second = await nodes[2].ConnectAsync();
        await second.CallAsync("SUBSCRIBE", "c");
        await first.SendAsync("BLPOP l 0\r\nINCR n\r\n");
        await BlockedAsync(nodes[0]);

        nodes.Promote(1, seenBy: 1);
        Declare(nodes[2], NodeLiveness.Dead);

        Assert.Equal(("", ""), (await first.ReadToEndAsync(), await second.ReadToEndAsync()));
        Assert.Equal(0, nodes[1].Server.Store.Count);
    }

    [Theory]
    [MemberData(nameof(Transports))]
    internal async Task The_end_of_the_mode_closes_connections_behind_the_reply_that_they_wait_for(RespTransport transport)
    {
        await using var nodes = await StartAsync(transport);
        using var idle = await nodes[0].ConnectAsync();
        using var asking = await nodes[1].ConnectAsync();
        await idle.CallAsync("PING");
        nodes[0].Cluster.Hold = true;
        await asking.SendAsync("CONFIG SET slot-migration-rate 12345\r\nPING\r\n");
        await Eventually.True("it is proposed", () => nodes[0].Cluster.HasHeld, Deadline);

        nodes[1].Cluster.SetStandalone(false);
        nodes[0].Cluster.SetStandalone(false);
        Assert.Equal("", await idle.ReadToEndAsync());
        nodes[0].Cluster.Release();

        Assert.Equal("+OK\r\n", await asking.ReadToEndAsync());
        using var later = await nodes[1].ConnectAsync();
        Assert.StartsWith("-MOVED", await later.CallAsync("GET", "k"));
    }

    private static Task<StandaloneNodes> StartAsync(RespTransport transport, Tls? tls = null, string secret = "") =>
        StandaloneNodes.StartAsync(transport, tls, secret);

    private static Task BlockedAsync(LoopbackServer node) => Eventually.True(
        "a client is blocked", () => node.Server.Clients.All.Any(client => client.Blocked is not null), Deadline);

    /// <summary>What a node thinks of the first one.</summary>
    private static void Declare(LoopbackServer node, NodeLiveness state)
    {
        node.Cluster.Health[node.Cluster.Ids[0]] = new(state);
        node.Cluster.Changed();
    }
}
