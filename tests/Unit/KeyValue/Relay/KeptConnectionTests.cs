using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Relay;
using Trefoil.KeyValue.Transport;
using Trefoil.Unit.KeyValue.Transport;
using Trefoil.Unit.Testing;
using Trefoil.Wire.Resp;
using Xunit;

namespace Trefoil.Unit.KeyValue.Relay;

/// <summary>
/// Which connections outlive their primary. Each server has its own keys, so they show where a command ran.
/// </summary>
public sealed class KeptConnectionTests
{
    public static IEnumerable<ITheoryDataRow> Transports => RelayTests.Transports;

    [Theory]
    [MemberData(nameof(Transports))]
    internal async Task After_a_crash_only_connections_without_unanswered_commands_or_lost_state_remain(
        RespTransport transport)
    {
        await using var nodes = await StartAsync(transport);
        using var staying = await OpenSessionAsync(nodes[1]);
        using var moving = await OpenSessionAsync(nodes[2]);
        var doomed = new List<LoopbackClient>();
        string[] commands = ["MULTI", "SUBSCRIBE c", "CLIENT TRACKING ON", "PING\r\nBLPOP l 0"];
        foreach (var command in commands)
        {
            doomed.Add(await nodes[2].ConnectAsync());
            await doomed[^1].SendAsync(command + "\r\n");
            await doomed[^1].ReplyAsync();
        }

        nodes[0].Server.Gate.Close();
        foreach (var client in nodes[0].Server.Clients.All)
        {
            client.Abort();
        }

        await nodes.CountAsync(1, RouteState.Waiting, 1);
        await nodes.CountAsync(2, RouteState.Waiting, 1);
        await moving.SendAsync("INCR n\r\n");
        Promote(nodes, 1, seenBy: [1, 2]);

        Assert.Equal(":1", await moving.ReplyAsync());
        Assert.Equal(":2", await staying.CallAsync("INCR", "n"));
        foreach (var client in new[] { staying, moving })
        {
            Assert.Matches("name=app .* db=4 sub=1 .* resp=3 lib-name=mine", await client.CallAsync("CLIENT", "INFO"));
        }

        Assert.All(
            await Task.WhenAll(doomed.Select(client => client.ReadToEndAsync())), rest => Assert.Equal("", rest));
        doomed.ForEach(client => client.Dispose());
    }

    [Theory]
    [MemberData(nameof(Transports))]
    internal async Task A_hand_over_moves_commands_that_have_not_run_even_half_of_one(RespTransport transport)
    {
        await using var nodes = await StartAsync(transport);
        LoopbackClient[] clients =
            [await nodes[0].ConnectAsync(), await nodes[1].ConnectAsync(), await nodes[2].ConnectAsync()];
        foreach (var (index, client) in clients.Index())
        {
            await client.CallAsync("INCR", $"n{index}");
            await client.CallAsync("MULTI");
            await client.CallAsync("INCR", $"n{index}");
        }

        nodes[0].Server.Gate.Close();
        await Task.WhenAll(clients.Select(client => client.SendAsync("EXEC\r\n*2\r\n$4\r\nECHO\r\n$4\r\nha")));
        await Eventually.True(
            "they wait", () => nodes[0].Server.Clients.All.Count(client => client.Waiting) == 3,
            StandaloneNodes.Deadline);
        Promote(nodes, 1, seenBy: [1, 2, 0]);

        foreach (var client in clients)
        {
            Assert.Equal("*[:1]", await client.ReplyAsync());
            await client.SendAsync("lf\r\n");
            Assert.EndsWith("half", await client.ReplyAsync());
            client.Dispose();
        }
    }

    [Theory]
    [MemberData(nameof(Transports))]
    internal async Task A_hand_over_moves_blocked_commands_and_breaks_watches(RespTransport transport)
    {
        await using var nodes = await StartAsync(transport);
        LoopbackClient[] clients =
            [await nodes[0].ConnectAsync(), await nodes[1].ConnectAsync(), await nodes[2].ConnectAsync()];
        foreach (var (index, client) in clients.Index())
        {
            await client.CallAsync("WATCH", "k");
            await client.SendAsync($"BLPOP l{index} 0\r\nMULTI\r\nEXEC\r\n");
        }

        await AwaitBlockedAsync(nodes[0]);
        Promote(nodes, 1, seenBy: [1, 2, 0]);
        await AwaitBlockedAsync(nodes[1]);

        using var pusher = await nodes[1].ConnectAsync();
        foreach (var (index, client) in clients.Index())
        {
            await pusher.CallAsync("RPUSH", $"l{index}", "x");
            Assert.Equal(
                ($"*[$l{index},$x]", "+OK", "_"),
                ((await client.ReplyAsync()).Replace(" ", ""), await client.ReplyAsync(), await client.ReplyAsync()));
            client.Dispose();
        }

        static Task AwaitBlockedAsync(LoopbackServer node) => Eventually.True(
            "all are blocked", () => node.Server.Clients.All.Count(client => client.Blocked is not null) == 3,
            StandaloneNodes.Deadline);
    }

    [Fact]
    public async Task More_connections_than_may_search_at_once_all_move()
    {
        await using var nodes = await StartAsync(RespTransport.Auto);
        var clients = await Task.WhenAll(Enumerable.Range(0, 4 * SearchQueue.MaxRunning).Select(_ => OpenSessionAsync(nodes[2])));

        nodes[0].Server.Gate.Close();
        foreach (var client in nodes[0].Server.Clients.All)
        {
            client.Abort();
        }

        await nodes.CountAsync(2, RouteState.Waiting, clients.Length);
        await clients[^1].SendAsync("INCR n\r\n");
        Promote(nodes, 1, seenBy: [1, 2]);

        Assert.Equal(":1", await clients[^1].ReplyAsync());
        await nodes.CountAsync(1, RouteState.Incoming, clients.Length);
        Array.ForEach(clients, client => client.Dispose());
    }

    [Fact]
    public async Task Checkpoints_that_arrive_with_the_acceptance_are_not_lost()
    {
        var (reply, rest) = (new PreambleReply(), new byte[10]);
        using var stream = new MemoryStream("+OK 7\r\nmore"u8.ToArray());

        Assert.Equal("OK 7", (await reply.ReadAsync(buffer => stream.ReadAsync(buffer)))?.Text);
        Assert.Equal("more", Encoding.ASCII.GetString(rest, 0, reply.TakeRest(rest)));
    }

    [Theory]
    [InlineData("CLIENT KILL SKIPME no\r\n")]
    [InlineData("QUIT\r\n")]
    public async Task A_connection_that_its_primary_closes_stays_closed(string command)
    {
        await using var nodes = await StartAsync(RespTransport.Auto);
        using var client = await OpenSessionAsync(nodes[1]);
        using var other = await nodes[0].ConnectAsync();

        await (command[0] == 'Q' ? client : other).SendAsync(command);

        Assert.Equal(command[0] == 'Q' ? "+OK\r\n" : "", await client.ReadToEndAsync());
    }

    [Fact]
    public async Task A_login_that_the_next_primary_refuses_closes_the_connection_before_its_commands_run()
    {
        await using var nodes = await StartAsync(RespTransport.Auto);
        nodes[0].Server.Guard.SetPassword("old");
        nodes[2].Server.Guard.SetPassword("new");
        using var client = await nodes[1].ConnectAsync();
        await client.CallAsync("AUTH", "old");

        Promote(nodes, 2, seenBy: [2, 1, 0]);
        await client.SendAsync("SET k v\r\n");

        Assert.Equal("", await client.ReadToEndAsync());
        Assert.Equal(0, nodes[2].Server.Store.Count);
    }

    [Fact]
    public void Checkpoints_are_found_wherever_the_stream_is_cut()
    {
        var token = Checkpoint.NewToken();
        using var stream = new RespWriter();
        byte[] binary = [.. "$5\r\n"u8, .. token[..5], .. "\r\n"u8];
        stream.Raw(binary);
        new Checkpoint(CheckpointKind.Movable, 10, 1, 3).Write(stream, token);
        stream.Raw("abc+OK\r\n"u8);
        var last = new Checkpoint(CheckpointKind.Final, 25, 1, -1);
        last.Write(stream, token);

        for (var size = 1; size <= stream.Length; size++)
        {
            var reader = new CheckpointReader(token);
            var replies = stream.Written.ToArray().Chunk(size).SelectMany(chunk => reader.Take(chunk)).ToArray();

            Assert.Equal([.. binary, .. "+OK\r\n"u8], replies);
            Assert.Equal((last, "abc"), (reader.Last, Encoding.ASCII.GetString(reader.Script)));
        }
    }

    [Theory]
    [MemberData(nameof(Transports))]
    internal async Task After_a_crash_the_winner_closes_the_connections_that_knew_it_as_a_replica(RespTransport transport)
    {
        await using var nodes = await StartAsync(transport);
        nodes[1].Server.Primary.DataPort = nodes[1].Endpoint.Port;
        using var client = await nodes[1].ConnectAsync();
        Assert.StartsWith("-READONLY", await client.CallAsync("SET", "k", "v"), StringComparison.Ordinal);

        Promote(nodes, 1, seenBy: [1, 2]);

        Assert.Equal("", await client.ReadToEndAsync());
    }

    private static async Task<StandaloneNodes> StartAsync(RespTransport transport)
    {
        var nodes = await StandaloneNodes.StartAsync(transport);
        nodes[0].Server.Gate.Open(epoch: 1);
        return nodes;
    }

    private static void Promote(StandaloneNodes nodes, int primary, int[] seenBy)
    {
        nodes[primary].Server.Gate.Open(epoch: 2);
        nodes.Promote(primary, seenBy);
    }

    private static async Task<LoopbackClient> OpenSessionAsync(LoopbackServer node)
    {
        var client = await node.ConnectAsync();
        await client.CallAsync("HELLO", "3", "SETNAME", "app");
        await client.CallAsync("CLIENT", "SETINFO", "LIB-NAME", "mine");
        await client.CallAsync("SELECT", "4");
        await client.CallAsync("SUBSCRIBE", "__Booksleeve_MasterChanged");
        return client;
    }
}
