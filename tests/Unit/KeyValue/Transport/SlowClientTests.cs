using System.Globalization;
using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.Transport;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.KeyValue.Transport;

/// <summary>The output of clients that do not read, on both transports.</summary>
public sealed class SlowClientTests : IDisposable
{
    private const int MiB = 1 << 20;

    /// <summary>With few keys, half of it is the bound of all output.</summary>
    private const long Room = 48 * MiB;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-slow-").FullName;
    private readonly List<LoopbackClient> _clients = [];

    public void Dispose()
    {
        _clients.ForEach(client => client.Dispose());
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [Slow]
    [InlineData(RespTransport.Epoll, false)]
    [InlineData(RespTransport.Epoll, true)]
    [InlineData(RespTransport.Kestrel, false)]
    [InlineData(RespTransport.Kestrel, true)]
    internal async Task A_backlog_is_held_once_and_arrives_whole_before_later_replies(RespTransport transport, bool hasTls)
    {
        await using var service = await LoopbackServer.StartAsync(transport, tls: hasTls ? NewTls() : null, room: Room);
        var (publisher, subscribers) = (await ConnectAsync(service), new List<LoopbackClient>());
        for (var i = 0; i < 6; i++)
        {
            subscribers.Add(await ConnectAsync(service, "SUBSCRIBE", "c"));
        }

        // Short messages, which are never split, between long ones.
        string[] messages = [.. Enumerable.Range(0, 24).Select(i => $"{i}".PadRight(i % 2 == 0 ? MiB : 20_000, 'm'))];
        foreach (var message in messages)
        {
            Assert.Equal(":6", await publisher.CallAsync("PUBLISH", "c", message));
        }

        Assert.InRange(await InfoAsync(publisher, "mem_clients_normal"), MiB, 16 * MiB);
        var all = string.Concat(messages.Select(message => RespSession.Encode("message", "c", message)));
        AssertSame(all, await subscribers[0].ReadAsync(all.Length));
        await subscribers[1].SendAsync("UNSUBSCRIBE\r\n");
        AssertSame(all, await subscribers[1].ReadAsync(all.Length));
        Assert.Equal("*[$unsubscribe,$c,:0]", await subscribers[1].ReplyAsync());
        if (!hasTls)
        {
            subscribers[2].HalfClose();
            AssertSame(all, await subscribers[2].ReadToEndAsync());
        }

        Assert.Equal(0, await InfoAsync(publisher, "evicted_clients"));
        subscribers.ForEach(subscriber => subscriber.Dispose());
        await AwaitNoOutputAsync(publisher);
    }

    [Theory]
    [Slow]
    [InlineData(RespTransport.Epoll)]
    [InlineData(RespTransport.Kestrel)]
    internal async Task The_slowest_readers_are_evicted_and_a_reply_beyond_the_bound_is_still_read(RespTransport transport)
    {
        await using var service = await LoopbackServer.StartAsync(transport, room: Room);
        var (value, warnings) = (new string('v', MiB), 0);
        service.Server.Warn = warning => Interlocked.Add(ref warnings, warning.Contains("is closed") ? 1 : 0);
        var prompt = await ConnectAsync(service, "SET", "k", value);
        var exempt = await ConnectAsync(service, "CLIENT", "NO-EVICT", "ON");
        await exempt.SendAsync(Values(8));
        await Eventually.True("its reply", () => exempt.HasReply, Deadline);
        for (var i = 0; i < 6; i++)
        {
            await (await ConnectAsync(service)).SendAsync(Values(12));
        }

        await Eventually.True("evicted", async () => await InfoAsync(prompt, "evicted_clients") >= 4, Deadline);
        await prompt.SendAsync(Values(30));
        await ReadValuesAsync(prompt, 30);
        await ReadValuesAsync(exempt, 8);
        await Eventually.True("logged", async () => await InfoAsync(prompt, "evicted_clients") == warnings, Deadline);

        static string Values(int count) => RespSession.Encode(["MGET", .. Enumerable.Repeat("k", count)]);

        async Task ReadValuesAsync(LoopbackClient client, int count)
        {
            var reply = RespSession.Encode([.. Enumerable.Repeat(value, count)]);
            AssertSame(reply, await client.ReadAsync(reply.Length));
        }
    }

    [Theory]
    [InlineData(RespTransport.Epoll, "MONITOR")]
    [InlineData(RespTransport.Kestrel, "MONITOR")]
    [InlineData(RespTransport.Epoll, "CLIENT TRACKING ON BCAST")]
    internal async Task Monitors_and_tracking_clients_count_towards_the_bound(RespTransport transport, string command)
    {
        await using var service = await LoopbackServer.StartAsync(transport, room: Room / 4);
        var (writer, key) = (await ConnectAsync(service), new string('k', 200_000));
        var stalled = await ConnectAsync(service, "HELLO", "3");
        Assert.Equal("+OK", await stalled.CallAsync(command.Split(' ')));
        for (var i = 0; i < 100; i++)
        {
            Assert.Equal("+OK", await writer.CallAsync("SET", key, "v"));
        }

        await Eventually.True("evicted", async () => await InfoAsync(writer, "evicted_clients") == 1, Deadline);
        await AwaitNoOutputAsync(writer);
    }

    [Fact]
    public void An_unread_reply_does_not_count_towards_maxmemory()
    {
        using var writer = new RespSession();
        using var reader = writer.Another();
        writer.Call("CONFIG SET maxmemory 8mb");
        writer.Call("SET", "k", new string('v', MiB));
        var (request, start) = ("MGET k k k k k k k k k k\r\n"u8.ToArray(), 0);

        reader.Loop.Run(request, ref start, request.Length);
        writer.Server.Tick();

        Assert.InRange(reader.Client.Output.Length, 10 * MiB, 11 * MiB);
        Assert.Equal(":1\r\n", writer.Call("INCR n"));
    }

    [Theory]
    [InlineData("GET k")]
    [InlineData("GETDEL k")]
    [InlineData("EVAL \"return redis.call('GETDEL', KEYS[1])\" 1 k")]
    public void Beyond_the_bound_a_large_reply_waits_and_short_ones_do_not(string command)
    {
        using var writer = new RespSession();
        using RespSession first = writer.Another(), second = writer.Another(), waiting = writer.Another();
        writer.Call("SET", "k", new string('v', 2 * MiB));
        Run(first, "GET k");
        Run(second, "GET k");
        writer.Server.Member.Group.Output.Limit = MiB;

        Assert.Equal((LoopState.Deferred, 0), (Run(waiting, command), waiting.Client.Output.Length));
        Assert.Equal(":1\r\n$1\r\n1\r\n", writer.Call("INCR n") + writer.Call("GET n"));
        Assert.False(waiting.Loop.IsWorkDone);
        first.Client.Sent(first.Client.Output.Length);

        Assert.True(waiting.Loop.IsWorkDone);
        waiting.Loop.Resume();
        Run(waiting, command);
        Assert.Equal(second.Client.Output.Length, waiting.Client.Output.Length);
    }

    [Fact]
    public void The_bound_follows_the_memory_limit_before_the_first_tick()
    {
        var cluster = RespSession.Whole();
        using var server = new KeyValueServer(
            new Keyspace(), cluster, TimeProvider.System, new() { MemoryRoom = Room }, new Prng(1));
        using var writer = new RespSession(cluster, server);
        using RespSession first = writer.Another(), second = writer.Another(), waiting = writer.Another();
        writer.Call("SET", "k", new string('v', 7 * MiB));
        Run(first, "MGET k k");
        Run(second, "MGET k k");

        Assert.Equal((LoopState.Deferred, 0), (Run(waiting, "MGET k k"), waiting.Client.Output.Length));
    }

    private static LoopState Run(RespSession session, string line)
    {
        var (request, start) = (Encoding.ASCII.GetBytes($"{line}\r\n"), 0);
        return session.Loop.Run(request, ref start, request.Length);
    }

    /// <summary>Assert.Equal takes seconds for megabytes.</summary>
    private static void AssertSame(string expected, string actual) =>
        Assert.Equal((expected.Length, expected.Length), (actual.Length, actual.AsSpan().CommonPrefixLength(expected)));

    private static Task AwaitNoOutputAsync(LoopbackClient client) =>
        Eventually.True("released", async () => await InfoAsync(client, "mem_not_counted_for_evict") == 0, Deadline);

    private static async Task<long> InfoAsync(LoopbackClient client, string field) =>
        long.Parse((await client.CallAsync("INFO")).Split($"\n{field}:")[1].Split('\r')[0], CultureInfo.InvariantCulture);

    private async Task<LoopbackClient> ConnectAsync(LoopbackServer service, params string[] command)
    {
        var client = await service.ConnectAsync();
        _clients.Add(client);
        await client.CallAsync(command is [] ? ["PING"] : command);
        return client;
    }

    private Tls NewTls()
    {
        var now = TimeProvider.System.GetUtcNow();
        using var authority = CertificateAuthority.Create(now.AddDays(-9), now.AddDays(9));
        CertificateAuthority.WriteNode(_directory, authority, ["localhost"], now.AddDays(-1), now.AddDays(1));
        return new(_directory, TlsMode.Require, Assert.Fail, TimeProvider.System);
    }
}
