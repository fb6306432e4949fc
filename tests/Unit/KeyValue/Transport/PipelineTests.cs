using System.Text.RegularExpressions;
using Trefoil.KeyValue.Engine.Log;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Transport;
using Trefoil.Primitives;
using Trefoil.Unit.KeyValue.Engine.Persistence;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.KeyValue.Transport;

/// <summary>Clients that write before they read, or half-close, on both transports.</summary>
public sealed class PipelineTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(20);
    private static readonly string Value = new('v', 100_000);

    [Theory]
    [InlineData(RespTransport.Epoll)]
    [InlineData(RespTransport.Kestrel)]
    internal async Task A_client_that_writes_a_whole_pipeline_first_gets_every_reply(RespTransport transport)
    {
        await using var service = await LoopbackServer.StartAsync(transport);
        using var client = await service.ConnectAsync();

        await EchoAsync(client, 300);
        client.HalfClose();

        Assert.Equal(string.Concat(Enumerable.Repeat($"$100000\r\n{Value}\r\n", 300)), await client.ReadToEndAsync());
    }

    [Theory]
    [InlineData(RespTransport.Epoll)]
    [InlineData(RespTransport.Kestrel)]
    internal async Task Commands_that_wait_for_their_client_to_read_count_against_the_query_limit(RespTransport transport)
    {
        await using var service = await LoopbackServer.StartAsync(transport);
        using var client = await service.ConnectAsync();
        Assert.Equal("+OK", await client.CallAsync("CONFIG", "SET", "client-query-buffer-limit", "2mb"));

        await Assert.ThrowsAsync<System.Net.Sockets.SocketException>(() => EchoAsync(client, 1000));

        Assert.Equal(1, service.Server.Statistics.QueryBufferLimitDisconnections.Value);
    }

    [Theory]
    [InlineData(RespTransport.Epoll, "")]
    [InlineData(RespTransport.Kestrel, "")]
    [InlineData(RespTransport.Epoll, "BLPOP list 0\r\nPING\r\n")]
    [InlineData(RespTransport.Kestrel, "BLPOP list 0\r\nPING\r\n")]
    internal async Task Held_replies_survive_a_half_close_and_a_blocked_command_ends_the_connection(
        RespTransport transport, string blocked)
    {
        var (disk, keys) = (new GatedDisk(), new Keyspace());
        var options = new KeyStorageOptions { Sync = SyncPolicy.Always };
        using var storage =
            ((KeyStorageResult.Opened)KeyStorage.Open(disk, options, keys, new Prng(1), TimeProvider.System)).Storage;
        storage.Start(failure => throw failure);
        await using var service = await LoopbackServer.StartAsync(transport, keys: keys, storage: storage);
        using var client = await service.ConnectAsync();
        using var other = await service.ConnectAsync();
        disk.Shut();

        await client.SendAsync("INCR a\r\nINCR a\r\n" + blocked);
        client.HalfClose();
        await Eventually.True("the writes wait for the disk", () => disk.Waiting == 1, Deadline);
        Assert.Equal("+PONG", await other.CallAsync("PING")); // the server has had a round to see the end
        disk.Release();

        Assert.Equal(":1\r\n:2\r\n", await client.ReadToEndAsync());
    }

    [Theory]
    [InlineData(RespTransport.Epoll)]
    [InlineData(RespTransport.Kestrel)]
    internal async Task Tcp_keepalive_applies_to_accepted_connections(RespTransport transport)
    {
        await using var service = await LoopbackServer.StartAsync(transport);
        using var client = await service.ConnectAsync();
        Assert.Equal("+PONG", await client.CallAsync("PING"));

        // Columns: local address, remote address, state (01: established), queues, timer (02: keep-alive).
        var socket = $@"^ *\d+: 0100007F:{service.Endpoint.Port:X4} \S+ 01 \S+ 02:";
        await Eventually.True(
            "the timer runs", () => File.ReadLines("/proc/net/tcp").Any(line => Regex.IsMatch(line, socket)), Deadline);
    }

    private static async Task EchoAsync(LoopbackClient client, int count)
    {
        var command = RespSession.Encode("ECHO", Value);
        for (var i = 0; i < count; i++)
        {
            await client.SendAsync(command).WaitAsync(Deadline);
        }
    }
}
