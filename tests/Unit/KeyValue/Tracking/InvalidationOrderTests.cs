using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Engine.Log;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Transport;
using Trefoil.Primitives;
using Trefoil.Unit.KeyValue.Engine.Persistence;
using Trefoil.Unit.KeyValue.Transport;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.KeyValue.Tracking;

/// <summary>
/// An invalidation never overtakes the reply that carried the old value. Four io threads, and replies that wait for the
/// disk.
/// </summary>
public sealed class InvalidationOrderTests : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(20);

    private readonly GatedDisk _disk = new();
    private readonly Keyspace _keys = new();
    private readonly KeyStorage _storage;

    public InvalidationOrderTests()
    {
        var opened =
            KeyStorage.Open(_disk, new() { Sync = SyncPolicy.Always }, _keys, new Prng(1), TimeProvider.System);
        _storage = Assert.IsType<KeyStorageResult.Opened>(opened).Storage;
        _storage.Start(failure => throw failure);
    }

    public void Dispose()
    {
        _disk.Release();
        _storage.Dispose();
    }

    [Theory]
    [InlineData(RespTransport.Epoll)]
    [InlineData(RespTransport.Kestrel)]
    internal async Task Readers_that_race_with_a_writer_keep_no_stale_value(RespTransport transport)
    {
        await using var node = await StartAsync(transport);

        await CachingClient.RaceAsync(node.ConnectAsync, ["a", "b", "c"], rounds: 200);
    }

    [Theory]
    [InlineData(RespTransport.Epoll)]
    [InlineData(RespTransport.Kestrel)]
    internal async Task A_redirected_invalidation_waits_for_a_held_reply(RespTransport transport)
    {
        await using var node = await StartAsync(transport);
        using LoopbackClient reader = await node.ConnectAsync(), listener = await node.ConnectAsync();
        using var writer = await node.ConnectAsync();
        await listener.CallAsync("HELLO", "3");
        await reader.CallAsync("CLIENT", "TRACKING", "ON", "REDIRECT", (await listener.CallAsync("CLIENT", "ID"))[1..]);
        _disk.Shut();

        await reader.SendAsync("SET a old\r\nGET a\r\n");
        await Eventually.True("the read has run", () => node.Server.Tracking.Counts.Keys == 1, Deadline);
        await writer.SendAsync("SET a new\r\n");
        await Eventually.True("the write has run", () => node.Server.Tracking.Counts.Keys == 0, Deadline);
        for (var i = 0; i < 20; i++)
        {
            Assert.Equal("+PONG", await listener.CallAsync("PING"));
        }

        _disk.Release();
        Assert.Equal(CachingClient.Invalidates("a"), await listener.ReplyAsync());
        Assert.Equal(("+OK", "$old"), (await reader.ReplyAsync(), await reader.ReplyAsync()));
    }

    [Fact]
    public async Task Without_a_lease_an_idle_client_gets_a_flush_and_one_whose_replies_are_held_is_closed()
    {
        var gate = ServingGate.AlwaysOpen();
        await using var node = await StartAsync(RespTransport.Epoll, gate);
        using LoopbackClient idle = await node.ConnectAsync(), held = await node.ConnectAsync();
        foreach (var client in new[] { idle, held })
        {
            await client.CallAsync("HELLO", "3");
            await client.CallAsync("CLIENT", "TRACKING", "ON");
            await client.CallAsync("GET", "a");
        }

        _disk.Shut();
        await held.SendAsync("SET b 1\r\n");
        await Eventually.True("the write waits for the disk", () => _disk.Waiting == 1, Deadline);
        gate.Lease(0);

        Assert.Equal(CachingClient.Flush, await idle.ReplyAsync());
        Assert.Equal("", await held.ReadToEndAsync());
        _disk.Release();
    }

    private Task<LoopbackServer> StartAsync(RespTransport transport, ServingGate? gate = null) =>
        LoopbackServer.StartAsync(transport, keys: _keys, storage: _storage, gate: gate, threads: 4);
}
