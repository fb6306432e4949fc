using System.Net;
using System.Net.Sockets;
using Trefoil.Gateway.Keys;
using Trefoil.KeyValue.Transport;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.KeyValue.Tracking;
using Trefoil.Unit.KeyValue.Transport;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Gateway.Keys;

/// <summary>
/// Client tracking through a gateway in front of two servers. Keys <c>b</c> and <c>c</c> are on the first, <c>a</c> on
/// the second.
/// </summary>
public sealed class GatewayTrackingTests : IAsyncLifetime
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(20);

    private readonly List<LoopbackServer> _nodes = [];
    private readonly List<LoopbackClient> _clients = [];
    private KeyProxy _proxy = null!;
    private LoopbackClient _writer = null!;

    public async ValueTask InitializeAsync()
    {
        for (var self = 0; self < 2; self++)
        {
            var cluster = new ScriptedCluster(2) { SelfIndex = self };
            cluster.Assign(0, 0, 8191);
            cluster.Assign(1, 8192, HashSlot.Count - 1);
            Assert.IsType<CommandResult.Done>(
                cluster.Commit(
                    id => new TopologyCommand.SetSetting(id, FeatureLevel.Key, FeatureLevel.Text(FeatureLevel.Newest))),
                exactMatch: false);
            cluster.Move(1 - self, "127.0.0.1", Loopback.FreePort());
            _nodes.Add(await LoopbackServer.StartAsync(RespTransport.Epoll, cluster, threads: 4));
        }

        _nodes.ForEach(
            node => Array.ForEach([0, 1], other => node.Cluster.Move(other, "127.0.0.1", _nodes[other].Endpoint.Port)));
        _proxy = KeyProxy.Listen(
            new(IPAddress.Loopback, Loopback.FreePort()), [new("127.0.0.1", _nodes[0].Endpoint.Port)], () => "", 100,
            TimeProvider.System, new Prng(1), out _)!;
        _writer = await ConnectAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(client => client.Dispose());
        await _proxy.DisposeAsync();
        foreach (var node in _nodes)
        {
            await node.DisposeAsync();
        }
    }

    [Fact]
    public Task Readers_that_race_with_a_writer_keep_no_stale_value() =>
        CachingClient.RaceAsync(() => ConnectAsync(), ["a", "b", "c"], rounds: 150);

    [Theory]
    [InlineData("", "MGET a b", "a b")]
    [InlineData("", "EVAL return(redis.call('get',KEYS[1])) 1 a", "a")]
    [InlineData("", "MULTI; GET a; EXEC; WATCH b; MULTI; GET b; EXEC", "a b")]
    [InlineData("OPTIN", "GET b; CLIENT CACHING YES; GET a; MGET b c", "a")]
    [InlineData("OPTOUT", "CLIENT CACHING NO; MGET a b; GET b", "b")]
    [InlineData("OPTOUT", "CLIENT CACHING NO; MULTI; PING; EXEC; GET a", "a")]
    [InlineData("NOLOOP", "MGET a b; SET a 0", "b")]
    [InlineData("BCAST PREFIX a PREFIX b NOLOOP", "MSET a 0 b 0", "a b")]
    public async Task Each_mode_announces_its_keys_on_all_shards(string options, string reads, string announced)
    {
        var client = await ConnectAsync($"HELLO 3; CLIENT TRACKING ON {options}; {reads}");

        await _writer.CallAsync("MSET", "a", "1", "b", "1", "c", "1");

        var expected = announced.Split(' ').Select(CachingClient.Invalidates).ToList();
        List<string> heard =
            [await client.ReplyAsync(), .. expected.Count > 1 ? [await client.ReplyAsync()] : Array.Empty<string>()];
        Assert.Equal(expected, heard.Order(StringComparer.Ordinal));
        Assert.Equal(":0", await client.CallAsync("DEL", "{a}none", "{b}none"));
    }

    [Fact]
    public async Task An_invalidation_waits_behind_the_reply_of_a_slower_shard()
    {
        var client = await ConnectAsync("HELLO 3; CLIENT TRACKING ON");
        _nodes[1].Server.Gate.Close();
        Assert.Equal(CachingClient.Flush, await client.ReplyAsync());

        await client.SendAsync("GET a\r\nGET b\r\n");
        await Eventually.True("b is read", () => _nodes[0].Server.Tracking.Counts.Keys == 1, Deadline);
        await _writer.CallAsync("SET", "b", "1");
        _nodes[1].Server.Gate.Open(1);

        Assert.Equal(("_", "_"), (await client.ReplyAsync(), await client.ReplyAsync()));
        Assert.Equal(CachingClient.Invalidates("b"), await client.ReplyAsync());
    }

    [Fact]
    public async Task A_RESP2_client_redirects_to_a_subscriber_and_learns_when_that_has_gone()
    {
        var listener = await ConnectAsync();
        var id = (await listener.CallAsync("CLIENT", "ID"))[1..];
        await listener.CallAsync("SUBSCRIBE", "__redis__:invalidate");
        await listener.CallAsync("PING");
        var client = await ConnectAsync($"CLIENT TRACKING ON REDIRECT {id}");
        Assert.Equal("*[]", await client.CallAsync("HGETALL", "a"));

        await _writer.CallAsync("SET", "a", "1");
        Assert.Equal("*[$message,$__redis__:invalidate,*[$a]]", await listener.ReplyAsync());
        await client.CallAsync("HELLO", "3");
        Assert.Equal("*[$message,$__redis__:invalidate,_]", await listener.ReplyAsync());

        Assert.Equal("$1", await client.CallAsync("GET", "a"));
        listener.Dispose();
        await Eventually.True("the listener has gone", () => _proxy.Clients == 2, Deadline);
        await _writer.CallAsync("SET", "a", "2");
        Assert.Equal($">[$tracking-redir-broken,:{id}]", await client.ReplyAsync());
        Assert.Contains("$broken_redirect", await client.CallAsync("CLIENT", "TRACKINGINFO"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_lost_connection_or_a_moved_slot_is_a_flush_and_tracking_goes_on(bool isLost)
    {
        var client = await ConnectAsync("HELLO 3; CLIENT TRACKING ON; GET a");

        if (isLost)
        {
            _nodes[1].Server.Tracking.Trackers.Single().Client.Abort();
        }
        else
        {
            _nodes.ForEach(node => node.Cluster.Commit(
                id => new TopologyCommand.SetSlotOwner(id, HashSlot.Of("a"u8), node.Cluster.Ids[0])));
        }

        Assert.Equal(CachingClient.Flush, await client.ReplyAsync());
        Assert.Equal("_", await client.CallAsync("GET", "a"));
        await _writer.CallAsync("SET", "a", "1");
        Assert.Equal(CachingClient.Invalidates("a"), await client.ReplyAsync());
    }

    [Fact]
    public async Task A_broadcast_client_is_reconnected_unasked_and_flushes_what_it_may_have_missed()
    {
        var client = await ConnectAsync("HELLO 3; CLIENT TRACKING ON BCAST");

        _nodes[1].Server.Tracking.Trackers.Single().Client.Abort();

        Assert.Equal(
            (CachingClient.Flush, CachingClient.Flush), (await client.ReplyAsync(), await client.ReplyAsync()));
        await _writer.CallAsync("SET", "a", "1");
        Assert.Equal(CachingClient.Invalidates("a"), await client.ReplyAsync());
    }

    [Fact]
    public async Task A_blocked_client_gets_invalidations_and_one_for_the_stream_that_it_waited_for()
    {
        var client = await ConnectAsync("HELLO 3; CLIENT TRACKING ON; GET b");
        await client.SendAsync("XREAD BLOCK 0 STREAMS a 0\r\n");

        await _writer.CallAsync("SET", "b", "1");
        Assert.Equal(CachingClient.Invalidates("b"), await client.ReplyAsync());
        await _writer.CallAsync("XADD", "a", "1-1", "f", "v");
        while (await client.ReplyAsync() is ['>', ..])
        {
            // The node's own invalidation may come first.
        }

        Assert.Equal(CachingClient.Invalidates("a"), await client.ReplyAsync());
    }

    [Theory]
    [InlineData("CLIENT TRACKING OFF")]
    [InlineData("RESET")]
    [InlineData("QUIT")]
    public async Task The_end_of_tracking_closes_the_clients_own_connections(string command)
    {
        await ConnectAsync($"CLIENT TRACKING ON; WATCH a; UNWATCH; {command}");

        await Eventually.True(
            "no node tracks", () => _nodes.All(node => node.Server.Tracking.Counts.Clients == 0), Deadline);
    }

    /// <summary>Connects, and runs commands that are separated by semicolons and must succeed.</summary>
    private async Task<LoopbackClient> ConnectAsync(string commands = "PING")
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        var client = new LoopbackClient(socket);
        _clients.Add(client);
        await socket.ConnectAsync(_proxy.EndPoint);
        foreach (var command in commands.Split(';'))
        {
            Assert.DoesNotMatch(
                "^[->]", await client.CallAsync(command.Split(' ', StringSplitOptions.RemoveEmptyEntries)));
        }

        return client;
    }
}
