using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Rpc.Barriers;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Service;
using Trefoil.TimeSeries.Store;
using Trefoil.TimeSeries.Sync;
using Trefoil.Unit.Rpc;
using Trefoil.Unit.TimeSeries.Store;
using Xunit;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.TimeSeries.Sync;

/// <summary>A node's points on a disk in memory, and the calls by which others compare them, over loopback.</summary>
internal sealed class PointsNode : IAsyncDisposable
{
    public static readonly ShardPlacement Placement = new(new ShardingStrategy.BySeries(), 2);
    private readonly SeriesWorld _batches = SeriesWorld.Open();
    private readonly RpcWorld _calls;
    private readonly ShardAnswers _answers;
    private readonly ShardClient _client;
    private readonly BarrierService _polls = new();
    private BarrierDriver? _barriers;
    private ShardSyncer? _syncer;

    private PointsNode(int number, TimeSeriesService service, ShardAnswers answers, RpcWorld calls)
    {
        (Number, Service, _answers, _calls) = (number, service, answers, calls);
        _client = new ShardClient(calls.Client, Member(number), Placement);
        calls.Server.Add(_polls.Handlers);
    }

    public int Number { get; }

    public TimeSeriesService Service { get; }

    public ShardNode Record => new(Member(Number), $"node{Number}", new NodeEndpoints("127.0.0.1", RpcPort: _calls.Peer.Port));

    public bool HasCaughtUp => _syncer?.HasCaughtUp == true;

    /// <summary>Starts it with one database.</summary>
    /// <param name="number">Its name.</param>
    /// <param name="nowMs">Its clock, for what expires.</param>
    public static async Task<PointsNode> StartAsync(int number, long nowMs = 1)
    {
        var opened = (StoreOpenResult.Opened)TimeSeriesStore.Open(
            new MemoryDisk(), "wal/ts", new MemoryOrderedStore(),
            new TimeSeriesOptions { Placement = Placement, SealBytes = 1500 }, new FakePointHost());
        var service = new TimeSeriesService(
            opened.Store, new FakePointHost(), () => new HybridTime(nowMs, 0, Member(number)), TimeProvider.System,
            new QueryLimits(), error => throw error, OneNode.Links(TimeProvider.System));
        var answers = new ShardAnswers(service, _ => { });
        PointsNode? node = null;
        var map = OneNode.Map(Member(number), new NodeEndpoints("127.0.0.1"), Placement);
        var calls = new ShardCalls(answers.AnswerAsync, asker => node?._syncer?.Asked(asker), () => map);
        node = new PointsNode(number, service, answers, await RpcWorld.StartAsync([.. calls.Handlers, .. PointService.Handlers(service, _ => { })]));
        await service.Pump.ChangeAsync(new StoreChange.CreateDatabase("db", new RetentionPolicy("rp", 24 * RetentionPolicy.HourNs, RetentionPolicy.HourNs)));
        return node;
    }

    /// <summary>Takes a batch as it was accepted somewhere.</summary>
    public async Task MergeAsync(ulong version, params string[] points) =>
        Assert.IsType<WriteResult.Stored>(await Service.Pump.MergeAsync("db", "rp", _batches.Batch(points), version));

    /// <summary>What all its points come to, by shard.</summary>
    public async Task<string> DigestAsync()
    {
        var question = new ShardRequest.GetDigests(DigestLevel.Shards, 0, 0, 0, 0, ulong.MaxValue);
        return string.Join(' ', ((ShardAnswer.Digests)await _answers.AnswerAsync(question, CancellationToken.None)).Parts);
    }

    public string Show()
    {
        using var reader = Service.Store.Read();
        return SeriesWorld.Show(reader);
    }

    /// <summary>Takes what it lacks from another node, once.</summary>
    public async Task<ShardReport> TakeAsync(PointsNode other, TakenWindows? taken = null)
    {
        var session = new ShardSession(
            new SortedSet<int> { 0, 1 }, SyncSide.Remote, ulong.MaxValue, taken ?? new TakenWindows());
        while (session.Next() is { } step)
        {
            session.Handle(step.Side == SyncSide.Local
                ? await _answers.AnswerAsync(step.Request, CancellationToken.None)
                : await _client.AskAsync(other.Record.Rpc, step.Request, CancellationToken.None));
        }

        return session.Report;
    }

    public Task<ShardAnswer> AskAsync(PointsNode other, ShardRequest request) =>
        _client.AskAsync(other.Record.Rpc, request, CancellationToken.None);

    /// <summary>Compares with others from now on, by itself.</summary>
    public void Compare(ShardRouter map, Action? beforeCall = null)
    {
        _barriers = NodeBarriers.Of(RangeKind.TimeSeries, () => map.Ownership, id => map.Find(id)?.Rpc);
        _polls.Open(RangeKind.TimeSeries, _barriers);
        var surroundings = new SyncSurroundings(
            () => map, () => new HybridTime(1_000_000, 0, Member(Number)), _answers.AnswerAsync, CallAsync, ActAsync,
            (_, _) => { }, () => Service.Store.Rules)
        {
            TakeLack = () => false,
            AwakeFor = () => TimeSpan.Zero,
            IsUp = _ => true,
            Barriers = _barriers,
            PullSchema = (_, _) => Task.CompletedTask,
            Promote = (_, _) => throw new InvalidOperationException("No node learns a shard here."),
        };
        _syncer = new(surroundings, new Prng((ulong)Number), TimeProvider.System, Task.CompletedTask, _ => { });

        Task<ShardAnswer> CallAsync(HostPort peer, ShardRequest request, CancellationToken ended)
        {
            beforeCall?.Invoke();
            return _client.AskAsync(peer, request, ended);
        }

        Task ActAsync(ShardOutcome outcome, CancellationToken ended) =>
            outcome is ShardOutcome.LetGo(var shard, var digest)
                ? Service.Pump.LetGoAsync(shard, digest)
                : Task.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        await (_syncer?.DisposeAsync() ?? ValueTask.CompletedTask);
        await _calls.DisposeAsync();
        _barriers?.Dispose();
        Service.Dispose();
        _batches.Dispose();
    }
}
