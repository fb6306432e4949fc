using Microsoft.Extensions.Logging.Abstractions;
using Trefoil.Http;
using Trefoil.Node.Configuration;
using Trefoil.Node.TimeSeries;
using Trefoil.Primitives;
using Trefoil.Replication.Quorums;
using Trefoil.Rpc;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Agreement;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Cluster.Messages;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Service;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.Rpc;
using Trefoil.Unit.Testing;
using Trefoil.Unit.TimeSeries.Store;

namespace Trefoil.Unit.TimeSeries.Cluster;

/// <summary>Nodes in one process that write to each other over real calls; shard s is kept by nodes s, s + 1, ... as many as there are copies.</summary>
internal sealed class PointCluster : IAsyncDisposable
{
    public const string Database = SeriesWorld.Database;

    private static readonly ShardPlacement Placement = new(new ShardingStrategy.BySeries(), 12);
    private readonly int _copies;
    private readonly ReplicationMode _mode;
    private readonly Member[] _members;
    private volatile ShardRouter[] _routers = [];

    private PointCluster(int nodes, int copies, ReplicationMode mode) =>
        (_copies, _mode, _members) = (copies, mode, [.. Enumerable.Range(0, nodes).Select(number => new Member(number, () => _routers[number], Clock, Replaced.Add))]);

    public static async Task<PointCluster> StartAsync(int nodes, int copies, ReplicationMode mode = ReplicationMode.Quorum)
    {
        var cluster = new PointCluster(nodes, copies, mode);
        foreach (var member in cluster._members)
        {
            await member.ListenAsync();
        }

        cluster.Route();
        Array.ForEach(cluster._members, member => member.Join());
        await cluster.ChangeAsync(0, new StoreChange.CreateDatabase(Database));
        return cluster;
    }

    /// <summary>Of who waits for others to have heard of a change.</summary>
    public FakeClock Clock { get; } = new();

    /// <summary>What nodes said that they do not show any more.</summary>
    public List<ReplacedType> Replaced { get; } = [];

    /// <summary>Changes something for all nodes; the error if it is refused.</summary>
    public async Task<string?> ChangeAsync(int node, StoreChange change) => (await _members[node].Service.ChangeAsync(change) as ChangeResult.Refused)?.Error;

    /// <summary>Runs a statement that changes something; the error if it is refused.</summary>
    public async Task<string?> RunAsync(int node, string statement) => (await _members[node].Service.Queries
        .RunAsync(((ParsedQuery.Parsed)ParsedQuery.Parse(statement)).Statements, new() { Database = Database })
        .SingleAsync()).Error;

    /// <summary>What a node has agreed on for a database, without times.</summary>
    public async Task<string?> SchemaAsync(int node, string database) => await _members[node].Service.Pump.LookAsync(
        registers => string.Join(", ", registers.Of(database).Select(record => record switch
        {
            SchemaRecord.KeepPolicy keep => $"{keep.Settings.Name} {keep.Settings.DurationNs / RetentionPolicy.HourNs}h",
            SchemaRecord.PreferPolicy prefer => $"default {prefer.Policy}",
            SchemaRecord.KeepQuery query => query.Text.Split(' ')[8],
            _ => null,
        }).OfType<string>()));

    /// <summary>Sets the clocks of all nodes forward.</summary>
    public void SetClocks(long ms) => Array.ForEach(_members, member => member.Observe(new(ms, 0, NodeId.None)));

    public void SetClock(int node, long ms) => _members[node].Observe(new(ms, 0, NodeId.None));

    public TimeSeriesService Service(int node) => _members[node].Service;

    public WorkingMemory Memory(int node) => _members[node].Memory;

    public WriteCoordinator Coordinator(int node) => _members[node].Replication.Coordinator;

    /// <summary>Writes through a node; completes when nobody needs the batch any more.</summary>
    public async Task<WriteResult> WriteAsync(int node, Consistency? level, params string[] points)
    {
        using var world = new SeriesWorld();
        var write = Coordinator(node).Write(Database, "", world.Batch(points), level, TimeSpan.FromSeconds(20));
        await write.Released;
        return await write.Done;
    }

    /// <summary>Everything that a node has, a line for each series and field.</summary>
    public string Show(int node)
    {
        using var reader = _members[node].Service.Store.Read();
        return SeriesWorld.Show(reader);
    }

    /// <summary>The databases that a node knows.</summary>
    public string Databases(int node)
    {
        using var reader = _members[node].Service.Store.Read();
        return string.Join(' ', reader.Databases.Select(database => database.Name));
    }

    /// <summary>The node compares with the others what all agree on, from now on.</summary>
    public SchemaSyncer Compare(int node) => _members[node].Compare();

    /// <summary>What a node answers to records that another one hands over.</summary>
    public Task<TakenSchema?> TakeAsync(int node, params SchemaRecord[] records) => _members[node].Agreed.TakeAsync([.. records.Select(record => SchemaMessages.Write(record).Memory)]);

    /// <summary>The last reading of a node's clock.</summary>
    public long Now(int node) => _members[node].Now;

    public long HintBytes(int node) => Coordinator(node).HintBytes();

    /// <summary>The node answers nobody any more.</summary>
    public ValueTask StopListeningAsync(int node) => _members[node].Rpc.DisposeAsync();

    /// <summary>The node takes calls, and never answers.</summary>
    public async Task FreezeAsync(int node)
    {
        await _members[node].FreezeAsync();
        Route();
    }

    /// <summary>Each comparison with the node waits for <paramref name="asked"/>, and then fails.</summary>
    public async Task HoldComparisonsAsync(int node, Func<CancellationToken, Task> asked)
    {
        await _members[node].HoldComparisonsAsync(asked);
        Route();
    }

    /// <summary>It answers again, elsewhere.</summary>
    public async Task ListenAgainAsync(int node)
    {
        await _members[node].ListenAsync();
        Route();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var member in _members)
        {
            await member.Replication.DisposeAsync();
        }

        foreach (var member in _members)
        {
            await member.Rpc.DisposeAsync();
            member.Service.Dispose();
            member.Service.Barriers.Dispose();
            member.Calls.Dispose();
        }
    }

    private void Route() => _routers = [.. _members.Select(self => new ShardRouter(
        self.Id, Placement, _mode, _members.Select(member => new ShardNode(member.Id, $"node{member.Number}", new NodeEndpoints("127.0.0.1", RpcPort: member.Rpc.Peer.Port))),
        Enumerable.Range(0, Placement.ShardCount).Select(shard => new Shard(
            shard, Owner(shard, 0), new HostPort("127.0.0.1", 1), [.. Enumerable.Range(1, _copies - 1).Select(copy => Owner(shard, copy))], ShardState.Active))))];

    private NodeId Owner(int shard, int copy) => _members[(shard + copy) % _members.Length].Id;

    private sealed class Member
    {
        private readonly Func<ShardRouter> _router;
        private readonly SchemaPeers _peers;
        private long _ticks;

        public Member(int number, Func<ShardRouter> router, TimeProvider patience, Action<ReplacedType> replaced)
        {
            var barriers = NodeBarriers.Of(RangeKind.TimeSeries, () => router().Ownership, _ => null);
            _peers = new SchemaPeers(Calls, router, Observe, patience) { Barriers = barriers };
            (Number, Id, _router) = (number, new NodeId(1, (ulong)number + 1), router);
            var opened = (StoreOpenResult.Opened)TimeSeriesStore.Open(
                new MemoryDisk(), "wal/ts", new MemoryOrderedStore(), new TimeSeriesOptions { Placement = Placement },
                new FakePointHost());
            Service = new TimeSeriesService(
                opened.Store, new FakePointHost { Memory = Memory }, Read, TimeProvider.System, new QueryLimits(),
                error => throw error, OneNode.Links(TimeProvider.System) with { Barriers = barriers, Schema = _peers });
            Service.Queries.Sink = (database, policy, batch) =>
                Replication.Coordinator.Write(database, policy, batch, level: null, Timeout.InfiniteTimeSpan).Done;
            Service.Answers = Agreed = new SchemaAnswers(Service, Observe, replaced);
        }

        public int Number { get; }

        public NodeId Id { get; }

        public TimeSeriesService Service { get; }

        public RpcClient Calls { get; } = RpcWorld.NewClient();

        public WorkingMemory Memory { get; } = new(() => 1L << 40);

        public SchemaAnswers Agreed { get; }

        public long Now => Interlocked.Read(ref _ticks);

        public RpcWorld Rpc { get; private set; } = null!;

        public PointReplication Replication { get; private set; } = null!;

        public async Task ListenAsync() => Rpc = await RpcWorld.StartAsync([.. PointService.Handlers(Service, Observe), .. new SchemaCalls(Agreed).Handlers]);

        public async Task FreezeAsync()
        {
            await Rpc.DisposeAsync();
            Rpc = await RpcWorld.StartAsync([RpcHandler.Unary(PointMethods.MergeSchema, async (_, ended) =>
            {
                await new TaskCompletionSource().Task.WaitAsync(ended);
                return new MergeSchemaResponse();
            })]);
        }

        public async Task HoldComparisonsAsync(Func<CancellationToken, Task> asked)
        {
            await Rpc.DisposeAsync();
            Rpc = await RpcWorld.StartAsync([RpcHandler.Unary(PointMethods.GetSchemaDigests, async (_, ended) =>
            {
                await asked(ended);
                return new();
            })]);
        }

        public SchemaSyncer Compare() =>
            new(_router, Agreed, _peers, _ => { }, new Prng((ulong)Number), TimeProvider.System, _ => { });

        public void Join() => Replication = PointReplication.Start(
            Service, _router, Read, new NodeConfig(), NullLogger.Instance,
            new MemoryDisk(), new Prng(1), TimeProvider.System, error => throw error, () => RpcWorld.NewClient(),
            out _)!;

        public void Observe(HybridTime at) => Interlocked.Exchange(ref _ticks, Math.Max(_ticks, at.PhysicalMs));

        private HybridTime Read() => new(Interlocked.Increment(ref _ticks), 0, Id);
    }
}
