using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Rpc;
using Trefoil.Assertions.Service;
using Trefoil.Assertions.Store;
using Trefoil.Backup;
using Trefoil.Backup.Claims;
using Trefoil.Backup.Models;
using Trefoil.Node.Backup;
using Trefoil.Node.Context;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.Unit.Assertions;
using Trefoil.Unit.Assertions.Store;
using Trefoil.Unit.Rpc;
using Trefoil.Unit.Sharding.Ranges;
using static Trefoil.Unit.Sharding.Cluster;
using Record = Trefoil.Assertions.Records.Record;

namespace Trefoil.Unit.Backup.Claims;

/// <summary>Stores in memory that answer the calls of a backup and replicate to each other, without repair.</summary>
internal sealed class ClaimNodes(RangeCluster ranges) : IClusterLink, IAsyncDisposable
{
    private readonly Dictionary<NodeId, Store> _stores = [];

    public RangeCluster Ranges => ranges;

    public HashSet<int> Dead { get; } = [];

    /// <summary>Runs before each call, one at a time.</summary>
    public Action? Calling { get; set; }

    /// <summary>A client with pages of a few records.</summary>
    public ClaimBackup Backup => field ??= new(this, TimeProvider.System) { PageBytes = 1024 };

    public Store this[int number] => _stores[Member(number)];

    /// <summary>Starts the members; without owners there are no ranges, as in a static cluster.</summary>
    public static async Task<ClaimNodes> StartAsync(int members, params int[][] owners)
    {
        var nodes = new ClaimNodes(new RangeCluster(members, owners));
        for (var number = 1; number <= members; number++)
        {
            nodes.Ranges.Keep(number, owners.Length > 0);
            await nodes.ResetAsync(number);
        }

        return nodes;
    }

    /// <summary>Gives a member an empty store.</summary>
    public async Task ResetAsync(int number, StoreOrigin? origin = null)
    {
        var self = Member(number);
        if (_stores.Remove(self, out var old))
        {
            await old.DisposeAsync();
        }

        var ordered = new MemoryOrderedStore();
        var opened = (StoreOpenResult.Opened)AssertionStore.Open(new MemoryDisk(), StoreWorld.LogDirectory, ordered, new());
        opened.Store.Migrate();
        var service = new AssertionService(
            opened.Store, self, new FakeClaimHost(), () => new(1, 0, self), TimeProvider.System, error => throw error);
        var rpc = await RpcWorld.StartAsync([]);
        var access = new ClusterAccess(
            alone => new(self, ranges.Topology, IsUp, alone), (_, _) => throw new NotSupportedException(), new(rpc.Client));
        var cluster = new AssertionCluster(
            service, access, map => NodeBarriers.Of(RangeKind.Assertions, () => map().Ownership, _ => null),
            TimeProvider.System);
        rpc.Server.Add(SyncService.Handlers(service, cluster, _ => { }));
        var store = _stores[self] = new Store(service, cluster, rpc);
        new ClaimReads(service, ordered, () => store.Hints) { Origin = origin }.AddTo(store.Calls);
        new ClaimRestore(service, store.Cluster, _ => { }, awaitsAll: () => true).AddTo(store.Calls);
        var endpoints = new NodeEndpoints("127.0.0.1", ApiPort: number, RpcPort: rpc.Peer.Port);
        ranges.Cluster.Do(id => new TopologyCommand.UpdateNode(id, self, endpoints, ""));
    }

    public Task PutAsync(int[] on, params Record[] records) =>
        Task.WhenAll(on.Select(number => this[number].Service.Pump.PostAsync(records)));

    public Task<Topology> TopologyAsync(CancellationToken cancellation) => Task.FromResult(ranges.Topology);

    public async Task<byte[]> CallAsync(NodeRecord node, string path, ReadOnlyMemory<byte> body, CancellationToken cancellation)
    {
        var store = _stores[node.Id];
        lock (_stores)
        {
            Calling?.Invoke();
            if (!IsUp(node.Id))
            {
                throw new BackupFailure($"node {node.Endpoints.ApiPort} is down") { IsTransient = true };
            }
        }

        store.Cluster.Changed();
        var calls = path.StartsWith("/v1/restore/", StringComparison.Ordinal) ? store.Calls.Writes : store.Calls.Reads;
        try
        {
            return (await calls[path.Split('/', 4)[3]](body, cancellation)).ToArray();
        }
        catch (BackupRefusal refusal)
        {
            var status = ProblemCodes.Of(refusal.Code).Status;
            throw new BackupFailure(refusal.Message) { Status = status, IsTransient = status != 400 };
        }
    }

    public async Task<T> RetryAsync<T>(Func<Topology, Task<T>> step, CancellationToken cancellation)
    {
        for (var attempt = 0; ; attempt++)
        {
            try
            {
                return await step(ranges.Topology);
            }
            catch (BackupFailure failure) when (failure.IsTransient && attempt < 20)
            {
                await Task.Yield();
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var store in _stores.Values)
        {
            await store.DisposeAsync();
        }
    }

    private bool IsUp(NodeId node) => !Dead.Contains((int)node.Low);

    internal sealed record Store(AssertionService Service, AssertionCluster Cluster, RpcWorld Rpc) : IAsyncDisposable
    {
        public BackupCalls Calls { get; } = new();

        public List<(NodeId, long)> Hints { get; } = [];

        public IReadOnlyList<Record> RecordsOf(Record claim)
        {
            using var reader = Service.Read();
            return reader.RecordsOf(claim.Id);
        }

        public async ValueTask DisposeAsync()
        {
            await Rpc.DisposeAsync();
            Cluster.Dispose();
            Service.Dispose();
        }
    }
}
