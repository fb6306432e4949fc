using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Relay;
using Trefoil.KeyValue.Transport;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.KeyValue.Transport;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.KeyValue.Relay;

/// <summary>Relayed clients that share a connection to the primary must not notice each other.</summary>
public sealed class SharedConnectionTests
{
    [Fact]
    public async Task Clients_of_an_event_loop_share_a_socket()
    {
        await using var nodes = await StartAsync();
        var loops = nodes[1].Server.Threads.Count;
        var relayed = new List<LoopbackClient>();
        while (relayed.Count < 3 * loops)
        {
            relayed.Add(await RelayedAsync(nodes));
        }

        var clients = nodes[0].Server.Clients.All;

        Assert.Equal(relayed.Count, clients.Count);
        Assert.Equal(loops, clients.DistinctBy(client => client.Descriptor).Count());
        relayed.ForEach(client => client.Dispose());
    }

    [Fact]
    public async Task Clients_that_are_blocked_do_not_read_or_are_not_read_hold_up_no_other()
    {
        await using var nodes = await StartAsync();
        using var blocked = await RelayedAsync(nodes);
        using var deaf = await RelayedAsync(nodes);
        using var paused = await RelayedAsync(nodes);
        using var other = await RelayedAsync(nodes);
        var large = new string('v', 1 << 20);
        await other.CallAsync("SET", "large", large);
        await blocked.SendAsync("BLPOP q 0\r\n");
        await deaf.SendAsync(string.Concat(Enumerable.Repeat("GET large\r\n", 50)));
        await other.CallAsync("CLIENT", "PAUSE", "60000", "WRITE");
        var writing = paused.SendAsync("INCR n\r\n" + RespSession.Encode("APPEND", "more", large));
        await Eventually.True(
            "replies pile up", () => nodes[0].Server.Clients.All.Any(client => client.Pending > MuxStream.WindowBytes),
            StandaloneNodes.Deadline);

        for (var i = 0; i < 20; i++)
        {
            Assert.Equal("$" + large, await other.CallAsync("GET", "large"));
        }

        await other.CallAsync("CLIENT", "UNPAUSE");
        await other.CallAsync("RPUSH", "q", "job");
        await writing;
        Assert.Equal("*[$q,$job]", await blocked.ReplyAsync());
        Assert.Equal((":1", $":{large.Length}"), (await paused.ReplyAsync(), await paused.ReplyAsync()));
        for (var i = 0; i < 50; i++)
        {
            Assert.Equal("$" + large, await deaf.ReplyAsync());
        }
    }

    [Fact]
    public async Task A_busy_script_is_killed_through_the_connection_that_brought_it()
    {
        await using var nodes = await StartAsync();
        using var looping = await RelayedAsync(nodes);
        using var earlier = await RelayedAsync(nodes);
        await looping.CallAsync("CONFIG", "SET", "busy-reply-threshold", "20");
        await looping.SendAsync(RespSession.Encode("EVAL", "while true do end", "0"));
        while (await earlier.CallAsync("GET", "k") is var reply && !reply.StartsWith("-BUSY", StringComparison.Ordinal))
        {
            Assert.DoesNotMatch("^-", reply);
        }

        using var later = await nodes[1].ConnectAsync();

        Assert.Equal("+OK", await later.CallAsync("SCRIPT", "KILL"));
        Assert.Contains("killed", await looping.ReplyAsync());
    }

    [Fact]
    public async Task A_client_whose_address_is_not_believed_is_killed_alone()
    {
        await using var nodes = await StartAsync();
        nodes[0].Server.Guard.SetPassword("right");
        using var victim = await nodes[1].ConnectAsync();
        using var other = await nodes[1].ConnectAsync();
        await victim.CallAsync("AUTH", "right");
        var address = nodes[0].Server.Clients.All.Single().Address;
        await other.CallAsync("AUTH", "right");
        var id = await other.CallAsync("CLIENT", "ID");

        Assert.Equal(":1", await other.CallAsync("CLIENT", "KILL", "ADDR", address, "SKIPME", "no"));

        Assert.StartsWith("127.0.0.1:", address);
        Assert.Equal(id, await other.CallAsync("CLIENT", "ID"));
    }

    [Fact]
    public async Task Each_stream_counts_as_a_client()
    {
        await using var nodes = await StartAsync();
        nodes[0].Server.Settings.MaxClients = 2;
        using var first = await RelayedAsync(nodes);
        using var second = await RelayedAsync(nodes);
        using var surplus = await nodes[1].ConnectAsync();

        Assert.Equal("-ERR max number of clients reached", await surplus.CallAsync("PING"));
        Assert.Equal("+PONG", await first.CallAsync("PING"));
    }

    [Fact]
    public async Task A_connection_that_sends_no_frames_is_closed_and_harms_no_other()
    {
        await using var nodes = await StartAsync();
        using var relayed = await RelayedAsync(nodes);
        using var stranger = await nodes[0].ConnectAsync();
        await stranger.SendAsync(Multiplexer.Greeting);
        Assert.Equal("+OK", await stranger.ReplyAsync());

        await stranger.SendAsync("SET key value\r\n");

        Assert.Equal("", await stranger.ReadToEndAsync());
        Assert.Equal(":0", await relayed.CallAsync("DBSIZE"));
    }

    [Fact]
    public async Task The_clients_of_a_relay_that_stops_are_closed_at_the_primary()
    {
        await using var nodes = await StartAsync();
        using var blocked = await RelayedAsync(nodes);
        using var idle = await RelayedAsync(nodes);
        await blocked.SendAsync("BLPOP q 0\r\n");

        await nodes.StopAsync(1);

        await nodes.CountAsync(0, RouteState.Incoming, 0);
    }

    private static Task<StandaloneNodes> StartAsync() =>
        StandaloneNodes.StartAsync(RespTransport.Epoll);

    private static async Task<LoopbackClient> RelayedAsync(StandaloneNodes nodes)
    {
        var client = await nodes[1].ConnectAsync();
        Assert.Equal("+PONG", await client.CallAsync("PING"));
        return client;
    }
}
