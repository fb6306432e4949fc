using Trefoil.KeyValue.Engine.Log;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Transport;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Storage.Files;
using Trefoil.Unit.KeyValue.Engine.Persistence;
using Trefoil.Unit.KeyValue.Transport;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.KeyValue.Replication;

/// <summary>A primary's WAL and event loops. The test stands for replication and the WAL thread, and has no timer.</summary>
public sealed class BatchedLogTests : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(20);

    private readonly Keyspace _keys = new();
    private readonly KeyStorage _storage;
    private readonly KeyLog _log;
    private int _wakes;

    public BatchedLogTests()
    {
        var opened = KeyStorage.Open(new GatedDisk(), new KeyStorageOptions(), _keys, new Prng(1), TimeProvider.System);
        _storage = Assert.IsType<KeyStorageResult.Opened>(opened).Storage;
        _log = _storage.Log;
        _log.SyncsAtOnce = true;
        _log.Wanted = () => Interlocked.Increment(ref _wakes);
        _log.Acked(0);
        _log.LimitSyncs(0);
    }

    public void Dispose() => _storage.Dispose();

    [Theory]
    [InlineData("the next batch")]
    [InlineData("a switch to received")]
    [InlineData("a request for a sync")]
    [InlineData("a deposition")]
    public void A_record_behind_the_batch_is_written_after(string cause)
    {
        var lsn = _log.Record("record"u8);
        _log.Commit();
        RunWalThread();
        Assert.Equal((0, 0UL), (_wakes, _log.WrittenLsn));

        switch (cause)
        {
            case "a request for a sync":
                Assert.False(_log.MakeDurable());
                break;
            case "a deposition":
                _log.Follow();
                break;
            default:
                _log.SyncsAtOnce = cause == "the next batch";
                _log.LimitSyncs(lsn);
                _log.EndRound();
                break;
        }

        RunWalThread();
        Assert.Equal((1, lsn), (_wakes, _log.WrittenLsn));
    }

    [Fact]
    public void A_sync_that_releases_no_reply_wakes_no_event_loop()
    {
        var woken = 0;
        _log.Released = () => woken++;
        _log.LimitSyncs(_log.Record("record"u8));
        _log.Commit();
        RunWalThread();
        Assert.Equal((0, 1UL), (woken, _log.DurableLsn));
    }

    [Fact]
    public void Clients_that_wait_for_copies_tell_replication_before_it_forgets_them()
    {
        var clock = new FakeClock();
        using var copy = Copy.Open(new MemoryDisk(), clock);
        copy.Lead(new ClusterId(1, 1), 1);
        foreach (var expected in new[] { 1, 1, 2 })
        {
            clock.Advance(ReplicaInput.CopiesAwaited.Duration / 3);
            copy.Session.Another().Call("WAIT 2 0");
            Assert.Equal(expected, copy.Inputs.Count(input => input is ReplicaInput.CopiesAwaited));
        }
    }

    /// <summary>Few clients are answered by the acknowledging thread, and many make their loop gather.</summary>
    [Theory]
    [InlineData(1, 1)]
    [InlineData(4, 1)]
    [InlineData(7, 1)]
    [InlineData(30, 1)]
    [InlineData(4, 3)]
    [InlineData(30, 3)]
    public async Task Each_client_gets_each_reply_once_and_only_after_its_acknowledgement(int clients, int threads)
    {
        using var grown = new AutoResetEvent(false);
        _log.Appended = () => grown.Set();
        await using var service = await LoopbackServer.StartAsync(
            RespTransport.Epoll, keys: _keys, storage: _storage, threads: threads);
        var total = (ulong)clients * 200;
        var replicating = Task.Factory.StartNew(
            () => AcknowledgeBatches(grown, total), TestContext.Current.CancellationToken,
            TaskCreationOptions.LongRunning, TaskScheduler.Default);

        var counts = await Task.WhenAll(Enumerable.Range(0, clients).Select(_ => CountAsync(service, 200)));

        await replicating;
        Assert.Equal(Enumerable.Range(1, (int)total), counts.SelectMany(each => each).Order());
    }

    [Theory]
    [InlineData("SET a 1\r\nQUIT\r\n", false, "+OK\r\n+OK\r\n")]
    [InlineData("SET a 1\r\n", true, "+OK\r\n")]
    public async Task A_connection_that_ends_behind_a_held_reply_is_closed(string request, bool closes, string replies)
    {
        await using var service = await LoopbackServer.StartAsync(RespTransport.Epoll, keys: _keys, storage: _storage);
        using var client = await service.ConnectAsync();
        await client.SendAsync(request);
        if (closes)
        {
            client.HalfClose();
        }

        await Eventually.True("the write is committed", () => _log.CommittedLsn == 1, Deadline);
        _log.Acked(1);
        Assert.Equal(replies, await client.ReadToEndAsync());
    }

    /// <summary>The counter's value is also the LSN of the record that set it.</summary>
    private async Task<List<int>> CountAsync(LoopbackServer service, int times)
    {
        using var client = await service.ConnectAsync();
        List<int> counts = [];
        while (counts.Count < times)
        {
            var reply = await client.CallAsync("INCR", "counter");
            counts.Add(int.Parse(reply[1..], System.Globalization.CultureInfo.InvariantCulture));
            Assert.InRange((ulong)counts[^1], 1UL, _log.AckedLsn);
        }

        return counts;
    }

    private void AcknowledgeBatches(AutoResetEvent grown, ulong total)
    {
        while (_log.AckedLsn < total && grown.WaitOne(Deadline))
        {
            if (!_log.Batch.IsGathering)
            {
                var end = _log.CommittedLsn;
                _log.LimitSyncs(end);
                RunWalThread();
                _log.Acked(end);
            }
        }
    }

    private void RunWalThread()
    {
        while (_log.Begin(syncIsDue: false) is { } task)
        {
            task.Run();
            _log.End(task);
        }
    }
}
