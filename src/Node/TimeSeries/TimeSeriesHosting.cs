using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Trefoil.Admin.Checks;
using Trefoil.ControlPlane;
using Trefoil.Node.Assertions;
using Trefoil.Node.Backup;
using Trefoil.Node.Cluster;
using Trefoil.Node.Configuration;
using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Rpc.Barriers;
using Trefoil.Sharding.Copies;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Agreement;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Gather;
using Trefoil.TimeSeries.Http;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Service;
using Trefoil.TimeSeries.Store;
using Trefoil.TimeSeries.Sync;

namespace Trefoil.Node.TimeSeries;

/// <summary>The time-series model of a node.</summary>
internal sealed class TimeSeriesHosting(NodeContext node) : IDataModel, IOpenPoints, IReplicationProbe, IAsyncDisposable
{
    private const string Log = "wal/ts";
    private const string Clock = "hlc-ts";

    /// <summary>How often a lone node checks whether it may serve.</summary>
    private static readonly TimeSpan Look = TimeSpan.FromSeconds(1);

    /// <summary>How long to wait for other nodes before continuing without them.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan QueryGrace = TimeSpan.FromSeconds(3);

    private readonly NodeConfig _config = node.Config;
    private readonly ILogger _log = node.Log;
    private readonly Stack<Func<ValueTask>> _stops = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _served = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IOrderedStore _ordered = null!;
    private Reclaimer? _reclaimer;
    private WalHold? _hold;
    private TimeSeriesApi _api = null!;
    private TimeSeriesListener? _listener;
    private StaticPeers? _staticPeers;
    private Task _following = Task.CompletedTask;
    private Task _ready = Task.CompletedTask; // who is told that this node is ready finds it serving
    private TimeSeriesService? _service;
    private PointBackupCalls? _backup;
    private ContinuousRunner? _continuous;
    private PointReplication? _replication;
    private RpcClient? _calls;
    private Gatherer? _gatherer;
    private BarrierDriver? _barriers;
    private volatile ShardSyncer? _syncer;
    private SchemaPeers? _peers;
    private OutdatedStore _outdated = null!;
    private AgreedShards? _agreed; // null in a static cluster
    private Task _looked = Task.CompletedTask; // for databases and the like that were made while this node was away

    DeletionProgress? IOpenPoints.Deletions => _agreed is null ? _outdated.Progress : null;

    TimeSpan IReplicationProbe.OwnLag => _barriers!.Lag;

    long IReplicationProbe.HintBytes => _replication!.Coordinator.HintBytes();

    TimeSpan IReplicationProbe.LagOf(NodeId peer) => _replication!.LagOf(peer);

    public async Task<StartFailure?> StartAsync(CancellationToken cancellation)
    {
        var (ordered, failure) = node.OpenStore(ModelStore.Points, "timeseries", _config.TimeSeries);
        if (ordered is null)
        {
            Announce(false, null);
            await node.Queries.CloseAsync(
                "time series are off on this node: use another node, or start this one with timeseries = true", QueryGrace);
            return failure;
        }

        _ordered = ordered;
        _reclaimer = node.Reclaim(ModelStore.Points, ordered);
        node.Stops.Push(DisposeAsync);
        failure = await ListenAsync(cancellation) ?? Recover(node.Time);
        await _ready;
        return failure;
    }

    public string? Unready() => _service is null ? null
        : _outdated.Found.IsCompleted ? _outdated.Advice
        : _staticPeers is { } peers ? Readiness.Unwritable(peers.Router, peers.IsUp)
        : node.Status.Unwritable(RangeKind.TimeSeries);

    public IEnumerable<CopyProgress> Copies() => _syncer?.Progress is { } progress ? [progress] : [];

    public IEnumerable<Finding> Findings() => _service is null ? [] : PointFindings.Of(_service.Store);

    /// <summary>Speeds up anti-entropy repair, which hands a shard to its owners and then drops it here.</summary>
    public string? Drain()
    {
        var store = _service?.Store;
        if (store?.Shards().Count(shard => store.DigestWindows(shard, ulong.MaxValue).Count > 0) is > 0 and var shards)
        {
            _syncer?.Repair();
            return $"{shards} shards of points";
        }

        return _replication?.Coordinator.HintBytes() > 0 ? "hints of points" : null;
    }

    string? IOpenPoints.Refusal(DeletionProgress? caller) =>
        _agreed is null ? node.Status.LostPoints ?? _outdated.Refusal(caller)
        : _agreed.Withholds(node.Cluster.Topology) ? OutdatedStore.Withheld
        : node.Status.Clock.PointRefusal();

    /// <summary>Stops the store's users, closes the port, commits pending writes, then closes the store.</summary>
    public async ValueTask DisposeAsync()
    {
        _reclaimer?.Dispose();
        await _stopping.CancelAsync();
        await _following;
        await (_continuous?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_backup?.DisposeAsync() ?? ValueTask.CompletedTask);
        while (_stops.TryPop(out var stop))
        {
            await stop();
        }

        await node.Queries.CloseAsync("stopping", QueryGrace);
        await (_listener?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_replication?.DisposeAsync() ?? ValueTask.CompletedTask);
        _calls?.Dispose();
        _gatherer?.Dispose();
        _barriers?.Dispose();
        if (_service is null)
        {
            _ordered.Dispose();
        }

        node.Status.Damage.Close(ModelStore.Points, _service, _service?.Store);
        node.Status.Room.Holds.Close(_hold);
        _stopping.Dispose();
    }

    /// <summary>Tells the cluster whether to give this node shards, and how its points are placed already.</summary>
    private void Announce(bool isOn, ShardPlacement? placement) =>
        node.Control?.Control.Post(new ControlInput.KeepsRanges(RangeKind.TimeSeries, isOn) { Placement = placement });

    private async Task<StartFailure?> ListenAsync(CancellationToken cancellation)
    {
        _api = new TimeSeriesApi(node.PointPort(this), (request, fault) =>
        {
            node.Status.Damage.Notice(ModelStore.Points, fault);
            NodeLog.PointRequestFaulted(_log, request, fault);
        })
        {
            Guard = node.Guard,
            Grace = QueryGrace,
            Limits = PointLimits.OfPort(_config),
            Queries = node.Probes.TimeSeries.Queries,
            Writes = node.Probes.TimeSeries.Writes,
        };
        node.Api.Metrics.Include(_api.Metrics);
        node.Probes.TimeSeries.IsOn = true;
        try
        {
            _listener = await TimeSeriesListener.StartAsync(
                _api, node.Endpoint(_config.LineProtocolPort), node.HttpLimits, cancellation, node.Security.Tls);
            node.Queries.Open(_api);
            return null;
        }
        catch (IOException error)
        {
            _api.Dispose();
            return node.PortFailure("line_protocol_port", _config.LineProtocolPort, error, "timeseries");
        }
    }

    private StartFailure? Recover(TimeProvider time)
    {
        if (node.StaticShards is { } file)
        {
            _stops.Push((node.Probes.StaticPeers = _staticPeers = new(file.Router, time)).DisposeAsync);
        }

        var began = time.GetTimestamp();
        if (ClockFile.Open(node, ModelStore.Points, Clock, out var refusal) is not { } clock)
        {
            return StartFailure.Failed(refusal);
        }

        if (PointReplication.HintProblem(node) is { } problem)
        {
            return StartFailure.Failed(problem);
        }

        _hold = node.Status.Room.Holds.Open(node.Disk, Log, HoldReport.Points, () => node.Cluster.Self);
        var storeHost = new PointStoreHost(node, _reclaimer!);
        var opened = ModelStore.Points.TryRead(
            () => TimeSeriesStore.Open(node.Disk, Log, _ordered, NewStoreOptions(), storeHost), out var failure);
        if (opened is not StoreOpenResult.Opened { Store: var store, Report: var report })
        {
            return failure ?? ModelStore.Points.Refused(((StoreOpenResult.Refused)opened!).Refusal);
        }

        _outdated = new(node, store);
        var agreed = _agreed = _staticPeers is not null ? null : new AgreedShards(
            node.Cluster, Announce, store.SeriesCount > 0 ? store.Placement : null, () => store.SeriesCount > 0,
            Announcement.Of(_config), () => store.Position ?? _outdated.Assumed);
        var host = new PointHost(node, agreed);
        Func<ShardRouter> shards = () => host.Shards;
        Connect(store, shards, clock);
        _service = NewService(store, host, clock);
        var syncing = new ShardSyncing(node, _service, shards, clock, _stops)
        {
            IsUp = IsUp,
            Outdated = _outdated,
        };
        ServeBackups(syncing, shards);
        _continuous = ContinuousHosting.Start(node, _api, _service, _peers!, shards, IsUp, HasCaughtUp);
        node.Points = this;
        if (agreed is null)
        {
            if (Share(syncing, shards, clock, out refusal) is not { } coordinator)
            {
                return StartFailure.Failed(refusal);
            }

            _following = ServeStaticAsync(coordinator);
            _ready = _served.Task;
        }
        else
        {
            _following = FollowAsync(agreed, () => (Share(syncing, shards, clock, out var reason), reason), time);
            _ready = agreed.Needed.IsCompleted && !agreed.Placed.IsCompleted ? Task.CompletedTask : Task.WhenAny(_served.Task, Task.Delay(Patience, time));
        }

        NodeLog.TimeSeriesReady(
            _log, new HostPort(_config.Bind, _config.LineProtocolPort).ToString(), (long)time.GetElapsedTime(began).TotalMilliseconds, report.Replayed, report.TornBytes);
        return null;
    }

    private TimeSeriesService NewService(TimeSeriesStore store, PointHost host, ClockFile clock)
    {
        var time = node.Time;
        store.Backlog = new ChangeBacklog(time);
        store.Removed = _reclaimer!.Request;
        var service = new TimeSeriesService(
            store, host, clock.Read, time, _config.PointLimits.Queries, node.DiskFailed, _gatherer, _peers,
            new() { MaxWaitingBytes = _api.Limits.QueueBytes })
        {
            Barriers = _barriers,
        };
        service.Pump.Room = new(node.Status.Room.Disk);
        return service;
    }

    /// <summary>Creates what calls other nodes.</summary>
    private void Connect(TimeSeriesStore store, Func<ShardRouter> shards, ClockFile clock)
    {
        _calls = PeerCalls.NewClient(node);
        var schema = new BarrierSchema(
            () => store.SchemaIndex, (index, within) => _service?.ReachesSchemaAsync(index, within) ?? new(false));
        _barriers = PeerCalls.NewBarriers(
            node, RangeKind.TimeSeries, () => shards().Ownership, schema, id => shards().Find(id)?.Rpc);
        _gatherer = NewGatherer(store, shards);
        _peers = new SchemaPeers(_calls, shards, clock.Observe, node.Time) { Barriers = _barriers };
    }

    private bool IsUp(NodeId peer) => _staticPeers?.IsUp(peer) ?? node.Cluster.IsUp(peer);

    private bool HasCaughtUp() => _syncer?.HasCaughtUp == true;

    private bool IsCutOff(NodeId peer) => node.Cluster.HealthOf(peer).IsCutOff || _barriers!.IsSilent(peer);

    private TimeSeriesOptions NewStoreOptions() => _config.PointLimits.Store with
    {
        Placement = _staticPeers?.Router.Placement,
        KeepsPlacement = _staticPeers is null,
        Salt = BitConverter.ToUInt32(RandomNumberGenerator.GetBytes(4)),
        Hold = _hold,
    };

    private Gatherer NewGatherer(TimeSeriesStore store, Func<ShardRouter> shards) =>
        new(store, _config.PointLimits.Queries, shards, HasCaughtUp, IsCutOff, _calls!, node.Time)
        {
            PrefersSelf = true,
            Barriers = _barriers,
        };

    private void ServeBackups(ShardSyncing syncing, Func<ShardRouter> shards)
    {
        _backup = new PointBackupCalls(node, _api, _service!, shards, async (peer, shared, ended) =>
            IsUp(peer.Id) && await syncing.PullAsync(peer, shared, ended));
        _backup.Add();
    }

    /// <summary>Serves in a static cluster, unless the peers find the store outdated.</summary>
    private async Task ServeStaticAsync(WriteCoordinator coordinator)
    {
        _api.Hold();
        await _looked;
        if (!_outdated.Found.IsCompleted)
        {
            _api.Open(_service!, coordinator);
        }

        _served.TrySetResult();
        await _outdated.Found.WaitAsync(_stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_outdated.Found.IsCompleted)
        {
            Close(shards: null, _outdated.Advice);
        }
    }

    /// <summary>Serves alone until there are other nodes, then as a cluster member. Requests wait in between.</summary>
    private async Task FollowAsync(AgreedShards shards, Func<(WriteCoordinator?, string)> share, TimeProvider time)
    {
        var stopped = Task.Delay(Timeout.Infinite, _stopping.Token);
        try
        {
            await ServeAloneAsync(shards, time);
            _api.Hold();
            await Task.WhenAny(shards.Placed, shards.Displaced, shards.Outdated, stopped);
            if (shards.Placed.IsCompleted && !stopped.IsCompleted && await JoinAsync(await shards.Placed, () => shards.Current, share, time) is { } refusal)
            {
                Close(shards, refusal);
                return;
            }

            await Task.WhenAny(shards.Displaced, shards.Outdated, stopped);
            if (shards.Outdated.IsCompleted && !stopped.IsCompleted)
            {
                Close(shards, _outdated.Advice);
                _outdated.Replace();
            }
            else if (shards.Displaced.IsCompleted && !stopped.IsCompleted)
            {
                Close(shards, await _service!.Pump.PlaceAsync(await shards.Displaced) ?? "this node has joined a cluster with a different shard layout: restart it");
            }
        }
        catch (IOException error)
        {
            node.DiskFailed(error);
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // The node stopped while it was waiting for its peers.
        }
        finally
        {
            _served.TrySetResult();
        }
    }

    /// <summary>Switches from serving alone to serving in the cluster. Returns the reason on failure.</summary>
    private async Task<string?> JoinAsync(ShardPlacement placement, Func<ShardRouter> map, Func<(WriteCoordinator?, string)> share, TimeProvider time)
    {
        var isFirstJoin = _service!.Store.Placement is null;
        var others = isFirstJoin ? await AskOwnersAsync(map, time) : null;
        if (await _service.Pump.PlaceAsync(placement, others) is { } misplaced)
        {
            return misplaced;
        }

        var (coordinator, refusal) = share();
        if (coordinator is null)
        {
            return refusal;
        }

        if (isFirstJoin)
        {
            // A new cluster's owners start one by one, and the first would find no peer to replicate to.
            await _peers!.AwaitStartingAsync(Patience, _stopping.Token);
        }

        await _looked;
        _api.Open(_service, coordinator);
        _served.TrySetResult();
        return null;
    }

    /// <summary>Fetches the schema that the other owners agreed on; null if this node is the first.</summary>
    /// <remarks>Owners that start together take turns, so that none overrides a schema it has not seen.</remarks>
    private async Task<SchemaRegisters?> AskOwnersAsync(Func<ShardRouter> map, TimeProvider time)
    {
        for (var began = time.GetTimestamp(); ;)
        {
            var now = map();
            var owners = now.Nodes.Where(each => now.ShardsOf(each.Id).Any()).ToList(); // by id
            var before = owners.TakeWhile(owner => owner.Id != now.Self).Reverse().ToList();
            var isOwner = before.Count < owners.Count;
            if (before.Count == 0 || (isOwner && time.GetElapsedTime(began) > Patience))
            {
                return null;
            }

            foreach (var owner in isOwner ? before[..1] : before)
            {
                if (await _peers!.ReadAsync(owner, _stopping.Token) is { } known)
                {
                    return known;
                }
            }

            await Task.Delay(Look / 10, _stopping.Token);
        }
    }

    private async Task ServeAloneAsync(AgreedShards shards, TimeProvider time)
    {
        for (var isOpen = false; !shards.Needed.IsCompleted && !_stopping.IsCancellationRequested;)
        {
            if (!isOpen && _api.Status.NotJoined() is null && shards.IsAlone)
            {
                isOpen = true;
                _api.Open(_service!);
            }

            _served.TrySetResult();
            if (_service!.Store.SeriesCount > 0)
            {
                shards.Join();
            }

            await Task.WhenAny(shards.Needed, Polling.NextAsync(time, Look, _stopping.Token));
        }
    }

    /// <summary>Stops serving time series and leaves their data in place. The node keeps running.</summary>
    private void Close(AgreedShards? shards, string reason)
    {
        shards?.Leave();
        _api.Close(reason);
        NodeLog.TimeSeriesClosed(_log, reason);
    }

    /// <summary>Starts replication with peers. Returns the write coordinator, or null and the reason.</summary>
    private WriteCoordinator? Share(ShardSyncing syncing, Func<ShardRouter> shards, ClockFile clock, out string refusal)
    {
        var (service, time, placement) = (_service!, node.Time, shards().Placement);
        var random = new Prng(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)));
        _replication = PointReplication.Start(
            service, shards, clock.Read, _config, _log, node.Disk, random, time, node.DiskFailed,
            () => PeerCalls.NewClient(node), out refusal);
        if (_replication is null)
        {
            return null;
        }

        // Calls end before the store that they read is closed.
        node.Calls.Add([.. PointService.Handlers(service, placement, clock.Observe), .. _gatherer!.Handlers]);
        _stops.Push(node.Calls.DisposeAsync);
        node.Barriers.Open(RangeKind.TimeSeries, _barriers!);
        _looked = syncing.StartSchema(_peers!, _replication.Coordinator.HintBytes).Looked;
        _syncer = syncing.Start(_looked);
        node.Probes.TimeSeries.Replication = this;
        return _replication.Coordinator;
    }
}
