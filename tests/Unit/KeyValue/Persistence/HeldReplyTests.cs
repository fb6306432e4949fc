using Trefoil.KeyValue.Engine.Log;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Transport;
using Trefoil.Primitives;
using Trefoil.Unit.KeyValue.Engine.Persistence;
using Trefoil.Unit.KeyValue.Transport;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.KeyValue.Persistence;

/// <summary>Under always a reply waits for the disk; nobody else does.</summary>
public class HeldReplyTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(20);

    [Theory]
    [InlineData(RespTransport.Epoll)]
    [InlineData(RespTransport.Kestrel)]
    internal async Task A_write_is_acknowledged_only_once_it_is_synced_and_other_slots_go_on(RespTransport transport)
    {
        var disk = new GatedDisk();
        using var storage = Open(disk, SyncPolicy.Always, out var keys);
        await using var service = await LoopbackServer.StartAsync(transport, keys: keys, storage: storage);
        using var writer = await service.ConnectAsync();
        using var reader = await service.ConnectAsync();
        using var other = await service.ConnectAsync();
        Assert.Equal("+OK", await writer.CallAsync("SET", "a", "0"));
        disk.Shut();

        await writer.SendAsync("SET a 1\r\nGET a\r\n");
        await Eventually.True("the write waits for the disk", () => disk.Waiting == 1, Deadline);
        await reader.SendAsync("GET a\r\n");
        Assert.Equal("_", await other.CallAsync("GET", "b"));
        Assert.False(writer.HasReply);
        Assert.False(reader.HasReply, "a read showed what a power cut could still take back");

        disk.Release();
        Assert.Equal("+OK", await writer.ReplyAsync());
        Assert.Equal("$1", await writer.ReplyAsync());
        Assert.Equal("$1", await reader.ReplyAsync());
    }

    [Theory]
    [InlineData(RespTransport.Epoll)]
    [InlineData(RespTransport.Kestrel)]
    internal async Task Every_second_no_reply_waits_for_the_disk(RespTransport transport)
    {
        var disk = new GatedDisk();
        using var storage = Open(disk, SyncPolicy.EverySecond, out var keys);
        await using var service = await LoopbackServer.StartAsync(transport, keys: keys, storage: storage);
        using var client = await service.ConnectAsync();
        disk.Shut();
        try
        {
            Assert.Equal("+OK", await client.CallAsync("SET", "a", "1"));
            await Eventually.True("the sync is under way", () => disk.Waiting == 1, Deadline);
            Assert.Equal("+OK", await client.CallAsync("SET", "a", "2"));
        }
        finally
        {
            disk.Release();
        }
    }

    [Theory]
    [InlineData(RespTransport.Epoll)]
    [InlineData(RespTransport.Kestrel)]
    internal async Task A_client_that_never_stops_sending_gets_its_answers_across_many_segments(RespTransport transport)
    {
        using var storage = Open(new GatedDisk(), SyncPolicy.Always, out var keys, segmentBytes: 4096);
        await using var service = await LoopbackServer.StartAsync(transport, keys: keys, storage: storage);
        using var client = await service.ConnectAsync();
        const int Count = 5000;
        var sending = client.SendAsync(string.Concat(Enumerable.Range(0, Count).Select(n => $"SET key:{n} {n}\r\n")));
        for (var n = 0; n < Count; n++)
        {
            Assert.Equal("+OK", await client.ReplyAsync());
        }

        await sending;
        Assert.Equal((ulong)Count, storage.Log.DurableLsn);
        Assert.Equal($":{Count}", await client.CallAsync("DBSIZE"));
    }

    /// <summary>Under everysec the I/O thread itself writes, and is replaced once the hang is noticed.</summary>
    [Theory]
    [InlineData(SyncPolicy.Always)]
    [InlineData(SyncPolicy.EverySecond)]
    internal async Task While_a_write_hangs_other_clients_are_served_and_no_write_is_acknowledged(SyncPolicy policy)
    {
        var disk = new GatedDisk();
        using var storage = Open(disk, policy, out var keys);
        await using var service = await LoopbackServer.StartAsync(RespTransport.Epoll, keys: keys, storage: storage);
        using var first = await service.ConnectAsync();
        using var second = await service.ConnectAsync();
        disk.Freeze();
        try
        {
            await first.SendAsync("SET a 1\r\n");
            await Eventually.True("the write hangs", () => disk.Waiting == 1, Deadline);
            service.Server.SetDiskStalled(true);
            await second.SendAsync("SET b 2\r\n");
            using var third = await service.ConnectAsync();
            Assert.Equal("+PONG", await third.CallAsync("PING"));
            Assert.False(first.HasReply || second.HasReply);
        }
        finally
        {
            disk.Release();
        }

        service.Server.SetDiskStalled(false);
        Assert.Equal(("+OK", "+OK"), (await first.ReplyAsync(), await second.ReplyAsync()));
        Assert.Equal("+OK", await first.CallAsync("SET", "a", "3"));
    }

    [Fact]
    public async Task Two_replicas_acknowledge_a_durable_write_that_the_primary_cannot_write()
    {
        var disk = new GatedDisk();
        using var storage = Open(disk, SyncPolicy.EverySecond, out var keys);
        (storage.Log.SyncsAtOnce, storage.Log.KeepsBacklog) = (true, true);
        storage.Log.Acked(0);
        await using var service = await LoopbackServer.StartAsync(RespTransport.Epoll, keys: keys, storage: storage);
        using var client = await service.ConnectAsync();
        disk.Freeze();
        try
        {
            await client.SendAsync("SET a 1\r\n");
            await Eventually.True("it can be shipped", () => storage.Log.CommittedLsn == 1, Deadline);
            Assert.Equal(2UL, storage.Log.Read(new(1, 0), 1000, new ByteWriter()).Lsn);
            Assert.False(client.HasReply);

            storage.Log.Acked(1);
            Assert.Equal("+OK", await client.ReplyAsync());
            Assert.Equal(0UL, storage.Log.WrittenLsn);
        }
        finally
        {
            disk.Release();
        }
    }

    private static KeyStorage Open(GatedDisk disk, SyncPolicy policy, out Keyspace keys, long segmentBytes = 1 << 20)
    {
        keys = new Keyspace();
        var options = new KeyStorageOptions { Sync = policy, SegmentBytes = segmentBytes };
        var opened = Assert.IsType<KeyStorageResult.Opened>(KeyStorage.Open(disk, options, keys, new Prng(1), TimeProvider.System));
        opened.Storage.Start(failure => throw failure);
        return opened.Storage;
    }
}
