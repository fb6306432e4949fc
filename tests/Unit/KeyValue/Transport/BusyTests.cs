using Trefoil.KeyValue.Transport;
using Trefoil.Security;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.KeyValue.Transport;

/// <summary>What other clients get while a script holds a slot's lock past the threshold.</summary>
public sealed class BusyTests : IDisposable
{
    private const string Refusal = "-BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.";
    private const string Spin = "EVAL 'while true do end' 1 k\r\n";
    private const string SpinAlone = "EVAL 'while true do end' 0\r\n";
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-busy-").FullName;
    private readonly List<LoopbackClient> _clients = [];

    public static IEnumerable<ITheoryDataRow> Servers => new TheoryData<RespTransport, int, bool, bool>
    {
        { RespTransport.Epoll, 1, false, false }, { RespTransport.Epoll, 1, true, false },
        { RespTransport.Epoll, 4, false, false }, { RespTransport.Epoll, 4, true, true },
        { RespTransport.Kestrel, 1, true, false },
    };

    public void Dispose()
    {
        _clients.ForEach(client => client.Dispose());
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [MemberData(nameof(Servers))]
    internal async Task Old_and_new_clients_are_refused_and_one_of_them_kills_the_script(
        RespTransport transport, int threads, bool tls, bool runsAlone)
    {
        await using var service = await StartAsync(transport, threads, tls);
        var old = await ConnectAsync(service, 5);

        await BeginAsync(service, old[1], $"{(runsAlone ? SpinAlone : Spin)}ECHO after\r\n");

        foreach (var client in old.Where(client => client != old[1]).Concat(await ConnectAsync(service, 4)))
        {
            Assert.Equal(Refusal, await client.CallAsync("SET", "k", new string('x', 300)));
            Assert.Contains("proto", await client.CallAsync("HELLO", "2"), StringComparison.Ordinal);
        }

        Assert.Equal(Refusal, await old[0].CallAsync("SHUTDOWN"));
        Assert.Equal("+OK", await old[0].CallAsync("SCRIPT", "KILL"));
        Assert.StartsWith("-ERR Script killed by user", await old[1].ReplyAsync(), StringComparison.Ordinal);
        Assert.Equal("$after", await old[1].ReplyAsync());
        Assert.Equal(":0", await old[2].CallAsync("EXISTS", "k"));
        Assert.StartsWith("-NOTBUSY", await old[0].CallAsync("SCRIPT", "KILL"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_loop_that_waits_for_the_scripts_slot_still_serves_its_other_clients()
    {
        await using var service = await StartAsync(RespTransport.Epoll, 2, tls: false);
        service.Server.Settings.BusyReplyThresholdMs = 0;
        var clients = await ConnectAsync(service, 4);
        var id = long.Parse((await clients[0].CallAsync("CLIENT", "ID"))[1..], null);

        // The first tick applies the settings alone. It would wait for the script, and its loop would not read INCR.
        await Eventually.True("the settings are applied", () => !service.Server.HasNewSettings, Deadline);
        await clients[1].SendAsync(Spin);
        await Eventually.True("the script runs", () => service.Server.Busy.Any, Deadline);
        await clients[0].SendAsync("INCR k\r\n");
        await Eventually.True("INCR waits", () => service.Server.Clients.Find(id)!.LastCommand!.Name == "incr", Deadline);

        service.Server.Settings.BusyReplyThresholdMs = 1;

        Assert.Equal(Refusal, await clients[2].CallAsync("PING"));
        Assert.Equal("+OK", await (await ConnectAsync(service, 1))[0].CallAsync("SCRIPT", "KILL"));
        Assert.Equal(":1", await clients[0].ReplyAsync());
    }

    [Fact]
    public async Task Transactions_are_voided_and_a_watch_counts_as_broken()
    {
        await using var service = await StartAsync(RespTransport.Epoll, 1, tls: false);
        var clients = await ConnectAsync(service, 3);
        await BeginAsync(service, clients[0], Spin);

        Assert.Equal("+OK", await clients[1].CallAsync("MULTI"));
        Assert.Equal(Refusal, await clients[1].CallAsync("INCR", "k"));
        Assert.Equal($"-EXECABORT Transaction discarded because of: {Refusal[1..]}", await clients[1].CallAsync("EXEC"));
        Assert.Equal("+OK", await clients[2].CallAsync("WATCH", "k"));
        await clients[1].CallAsync("SCRIPT", "KILL");
        await clients[0].ReplyAsync();

        await clients[2].SendAsync("MULTI\r\nINCR k\r\nEXEC\r\nEXISTS k\r\n");
        const string Replies = "+OK\r\n+QUEUED\r\n*-1\r\n:0\r\n";
        Assert.Equal(Replies, await clients[2].ReadAsync(Replies.Length));
    }

    [Fact]
    public async Task A_pop_that_was_served_before_is_answered_and_one_whose_client_left_takes_nothing()
    {
        await using var service = await StartAsync(RespTransport.Epoll, 1, tls: false);
        var clients = await ConnectAsync(service, 3);
        await clients[1].SendAsync("BLPOP {k}a 0\r\n");
        await clients[2].SendAsync("BLPOP {k}b 0\r\n");
        await Eventually.True("both wait", () => service.Server.Clients.All.Count(client => client.Waiting) == 2, Deadline);

        await BeginAsync(service, clients[0], "RPUSH {k}a x\r\n" + Spin + "RPUSH {k}b y\r\nLLEN {k}b\r\n");

        Assert.Equal("*[${k}a,$x]", await clients[1].ReplyAsync());
        clients[2].Dispose();
        await Eventually.True("the client is gone", () => service.Server.Clients.Count == 2, Deadline);
        await clients[1].CallAsync("SCRIPT", "KILL");
        Assert.Equal(":1", await clients[0].ReplyAsync());
        await clients[0].ReplyAsync();
        Assert.Equal(":1:1", await clients[0].ReplyAsync() + await clients[0].ReplyAsync());
    }

    private static async Task BeginAsync(LoopbackServer service, LoopbackClient client, string commands)
    {
        await client.SendAsync(commands);
        await Eventually.True("the script is busy", () => service.Server.Busy.IsOn, Deadline);
    }

    private async Task<List<LoopbackClient>> ConnectAsync(LoopbackServer service, int count)
    {
        for (var i = 0; i < count; i++)
        {
            _clients.Add(await service.ConnectAsync());
            await _clients[^1].CallAsync("PING");
        }

        return _clients[^count..];
    }

    private async Task<LoopbackServer> StartAsync(RespTransport transport, int threads, bool tls)
    {
        if (tls)
        {
            var now = TimeProvider.System.GetUtcNow();
            using var authority = CertificateAuthority.Create(now.AddDays(-9), now.AddDays(9));
            CertificateAuthority.WriteNode(_directory, authority, ["localhost"], now.AddDays(-1), now.AddDays(1));
        }

        var service = await LoopbackServer.StartAsync(
            transport, tls: tls ? new(_directory, TlsMode.Require, Assert.Fail, TimeProvider.System) : null, threads: threads);
        service.Server.Settings.BusyReplyThresholdMs = 1;
        return service;
    }
}
