using Google.Protobuf;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Cluster.Messages;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Service;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.Rpc;
using Trefoil.Unit.Testing;
using Trefoil.Unit.TimeSeries.Store;
using Trefoil.Wire.Grpc;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Cluster;

/// <summary>What a node answers to others that bring it points.</summary>
public sealed class PointCallTests : IDisposable
{
    private const string Placement = "sharding_strategy = \"BySeries\" and shard_count = 4";
    private readonly SeriesWorld _sender = SeriesWorld.Open();
    private readonly FakePointHost _host = new() { Memory = new(() => 1 << 20) };
    private readonly FakeClock _clock = new();
    private readonly TimeSeriesService _service;
    private readonly PointCalls _calls;
    private readonly List<HybridTime> _observed = [];

    public PointCallTests()
    {
        var placement = new ShardPlacement(new ShardingStrategy.BySeries(), 4);
        var opened = (StoreOpenResult.Opened)TimeSeriesStore.Open(
            new MemoryDisk(), "wal/ts", new MemoryOrderedStore(), new TimeSeriesOptions { Placement = placement },
            _host);
        _service = new TimeSeriesService(
            opened.Store, _host, () => new HybridTime(1, 0, default), _clock, new QueryLimits(),
            error => throw error, OneNode.Links(TimeProvider.System));
        _calls = new PointCalls(_service, _observed.Add);
    }

    private ulong Now => (ulong)(_service.NowNs / 1_000_000) << 16;

    public void Dispose()
    {
        _service.Dispose();
        _sender.Dispose();
    }

    [Fact]
    public async Task Each_write_is_judged_by_itself()
    {
        await _service.Pump.ChangeAsync(new StoreChange.CreateDatabase("db"));

        var outcomes = await StoreAsync(
            Write("db", Now, "m v=1 1", "m v=true 2"), Write("none", Now, "m v=1 1"), Write("db", Now + (601_000ul << 16), "m v=1 3"),
            new PointWrite { Database = "db", Version = Now, Points = ByteString.CopyFrom(9, 9) });

        Assert.Equal([PointStatus.Stored, PointStatus.NoDatabase, PointStatus.ClockAhead, PointStatus.Malformed], outcomes.Select(outcome => outcome.Status));
        Assert.Equal((1u, 1u), (outcomes[0].Written, outcomes[0].Refused));
        var refusal = Assert.Single(outcomes[0].Refusals);
        Assert.Equal((1u, (uint)RefusalKind.FieldType), (refusal.Point, refusal.Reason));
        Assert.Equal(2, _observed.Count);
        Assert.Equal(1, _service.Store.SeriesCount);
    }

    [Fact]
    public async Task Copies_that_do_not_fit_into_memory_are_refused_as_by_a_full_queue()
    {
        await _service.Pump.ChangeAsync(new StoreChange.CreateDatabase("db"));
        var write = Write("db", Now, "m v=1 1");

        using (_host.Memory.TryHoldCopy(1 << 20))
        {
            Assert.Equal([PointStatus.Busy, PointStatus.Busy], (await StoreAsync(write, write)).Select(o => o.Status));
            Assert.Equal(0, _service.Store.SeriesCount);
        }

        Assert.Equal(PointStatus.Stored, (await StoreAsync(write))[0].Status);
        Assert.Equal(0, _host.Memory.All.Taken);
    }

    [Fact]
    public async Task Series_that_were_admitted_for_a_peer_keep_their_room_until_they_come_or_cannot_any_more()
    {
        await _service.Pump.ChangeAsync(new StoreChange.CreateDatabase("db"));
        var (room, stop) = (_service.Store.Memory, TestContext.Current.CancellationToken);
        _host.CatalogLimit = 1 << 20;

        await _calls.AdmitAsync(Write("db", 0, "m v=1 1"), stop);
        Assert.InRange(Reserved(), 100, 2000);
        await StoreAsync(Write("db", Now, "m v=1 1"));
        Assert.Equal(0, Reserved());

        await _calls.AdmitAsync(Write("db", 0, "lost v=1 1"), stop);
        Assert.InRange(Reserved(), 100, 2000);
        _clock.Advance(PromisedRoom.Patience);
        await Eventually.True("the room is free", () => Reserved() == 0, TimeSpan.FromSeconds(30));

        long Reserved() => room.Limit - room.Used - room.Free;
    }

    [Fact]
    public async Task Nodes_that_place_points_differently_take_none_from_each_other()
    {
        var answer = await _calls.StoreAsync(new StorePointsRequest { Placement = "no shards" }, TestContext.Current.CancellationToken);

        Assert.Equal(new GrpcStatus(GrpcCode.FailedPrecondition, $"the sender has no shards, this node {Placement}: they must be the same on all nodes"), answer.Status);
    }

    [Fact]
    public async Task Points_that_are_kept_for_a_node_whose_clock_is_behind_are_sent_until_it_takes_them()
    {
        await _service.Pump.ChangeAsync(new StoreChange.CreateDatabase("db"));
        var placement = new ShardPlacement(new ShardingStrategy.BySeries(), 4);
        await using var calls = await RpcWorld.StartAsync(PointService.Handlers(_service, _observed.Add));
        var node = new ShardNode(new NodeId(0, 2), "node2", new NodeEndpoints("127.0.0.1", RpcPort: calls.Peer.Port));
        var router = new ShardRouter(
            new NodeId(0, 1), placement, ReplicationMode.Quorum, [node], Enumerable.Range(0, 4).Select(shard => new Shard(shard, node.Id, default, [], ShardState.Active)));
        using var peers = new PointPeers(calls.Client, () => router, _service.Store);

        Assert.False(await DeliverAsync(Now + (601_000ul << 16)));
        Assert.True(await DeliverAsync(Now));

        Task<bool> DeliverAsync(ulong version) => peers.DeliverAsync(node.Id, [Write("db", version, "m v=1 1").ToByteArray()], TestContext.Current.CancellationToken);
    }

    private async Task<IReadOnlyList<PointOutcome>> StoreAsync(params PointWrite[] writes) =>
        (await _calls.StoreAsync(new StorePointsRequest { Placement = Placement, Writes = { writes } }, TestContext.Current.CancellationToken)).Message!.Outcomes;

    private PointWrite Write(string database, ulong version, params string[] points) =>
        new() { Database = database, Version = version, Points = ByteString.CopyFrom(_sender.Batch(points).Bytes) };
}
