using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Trefoil.Admin.Checks;
using Trefoil.ControlPlane;
using Trefoil.Node.Assertions;
using Trefoil.Node.Backup;
using Trefoil.Node.Configuration;
using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Rpc.Barriers;
using Trefoil.Sharding;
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
using Trefoil.TimeSeries.Ordering;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Service;
using Trefoil.TimeSeries.Store;
using Trefoil.TimeSeries.Sync;

namespace Trefoil.Node.TimeSeries;

/// <summary>The time-series model of a node. Each kind of cluster adds where the shards come from.</summary>
internal abstract class TimeSeriesHosting(NodeContext node)
    : IDataModel, IOpenPoints, IReplicationProbe, IShardSource, IAsyncDisposable
{
    private const string Log = "wal/ts";
    private const string Clock = "hlc-ts";

    private static readonly TimeSpan QueryGrace = TimeSpan.FromSeconds(3);

    private readonly NodeConfig _config = node.Config;
    private readonly ILogger _log = node.Log;
    private IOrderedStore _ordered = null!;
    private Reclaimer? _reclaimer;
    private WalHold? _hold;
    private TimeSeriesListener? _listener;
    private PointBackupCalls? _backup;
    private ContinuousRunner? _continuous;
    private PointReplication? _replication;
    private RpcClient? _calls;
    private PartCalls? _parts;
    private BarrierDriver? _barriers;
    private ShardSyncing _syncing = null!;
    private volatile ShardSyncer? _syncer;

    public abstract DeletionProgress? Deletions { get; }

    public long CatalogBytes => Service!.Store.Memory.Used;

    /// <summary>For this node's queries and for its parts of other nodes' queries, which share their memory.</summary>
    private QueryLimits QueryLimits => field ??= _config.PointLimits.Queries with
    {
        Memory = new(node.Memory.ForQueries(_config.PointLimits.Queries.Memory.Limit)),
    };

    TimeSpan IReplicationProbe.OwnLag => _barriers!.Lag;

    long IReplicationProbe.HintBytes => _replication!.Coordinator.HintBytes();

    public abstract ShardRouter Shards { get; }

    public abstract Task Serving { get; }

    protected NodeContext Node => node;

    protected Stack<Func<ValueTask>> Stops { get; } = new();

    protected CancellationTokenSource Stopping { get; } = new();

    /// <summary>Opens and closes the routes, until the node stops.</summary>
    protected Task Following { get; set; } = Task.CompletedTask;

    /// <summary>The start waits for this, so that a node that is reported ready is serving.</summary>
    protected Task Ready { get; set; } = Task.CompletedTask;

    /// <summary>The first look for changes of the schema that were made while this node was away.</summary>
    protected Task Looked { get; private set; } = Task.CompletedTask;

    protected TimeSeriesApi Api { get; private set; } = null!;

    protected TimeSeriesService? Service { get; private set; }

    protected SchemaPeers? Peers { get; private set; }

    protected OutdatedStore Outdated { get; private set; } = null!;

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
        await Ready;
        return failure;
    }

    public string? Unready() => Service is null ? null
        : Outdated.Found.IsCompleted ? Outdated.Advice
        : Unwritable();

    public IEnumerable<CopyProgress> Copies() => _syncer?.Progress is { } progress ? [progress] : [];

    public IEnumerable<Finding> Findings() => Service is null ? [] : PointFindings.Of(Service.Store);

    /// <summary>Speeds up anti-entropy repair, which hands a shard to its owners and then drops it here.</summary>
    public string? Drain()
    {
        var store = Service?.Store;
        if (store?.Shards().Count(shard => store.DigestWindows(shard, ulong.MaxValue).Count > 0) is > 0 and var shards)
        {
            _syncer?.Repair();
            return $"{shards} shards of points";
        }

        return _replication?.Coordinator.HintBytes() > 0 ? "hints of points" : null;
    }

    public abstract string? Refusal(DeletionProgress? caller);

    public virtual void NeedShards()
    {
    }

    /// <summary>Stops the store's users, closes the port, commits pending writes, then closes the store.</summary>
    public async ValueTask DisposeAsync()
    {
        _reclaimer?.Dispose();
        await Stopping.CancelAsync();
        await Following;
        await (_continuous?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_backup?.DisposeAsync() ?? ValueTask.CompletedTask);
        while (Stops.TryPop(out var stop))
        {
            await stop();
        }

        await node.Queries.CloseAsync("stopping", QueryGrace);
        await (_listener?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_replication?.DisposeAsync() ?? ValueTask.CompletedTask);
        _calls?.Dispose();
        _parts?.Dispose();
        _barriers?.Dispose();
        if (Service is null)
        {
            _ordered.Dispose();
        }

        node.Status.Damage.Close(ModelStore.Points, Service, Service?.Store);
        node.Status.Room.Holds.Close(_hold);
        Stopping.Dispose();
    }

    /// <summary>Called once, before the store is opened with the options that this returns.</summary>
    protected abstract TimeSeriesOptions Prepare(TimeSeriesOptions options);

    /// <summary>Called once the store is open. <see cref="Shards"/> is known from then on.</summary>
    protected virtual void FindShards(TimeSeriesStore store)
    {
    }

    /// <summary>Begins to serve. <paramref name="share"/> starts the exchange with peers, and is called once.</summary>
    protected abstract void Serve(Action share);

    protected abstract SchemaView NewSchemaView();

    protected abstract bool IsUp(NodeId peer);

    /// <summary>Why too few nodes are up to write to any shard; null if there are enough.</summary>
    protected abstract string? Unwritable();

    /// <summary>Tells the cluster whether to give this node shards, and how its points are placed already.</summary>
    protected void Announce(bool isOn, ShardPlacement? placement) =>
        node.Kind.Tell(new ControlInput.KeepsRanges(RangeKind.TimeSeries, isOn) { Placement = placement });

    /// <summary>Call it when <see cref="Shards"/> has changed although the topology has not.</summary>
    protected void WakeSyncers() => _syncing.Wake();

    /// <summary>Stops serving time series and leaves their data in place. The node keeps running.</summary>
    protected void Close(string reason)
    {
        Api.Close(reason);
        NodeLog.TimeSeriesClosed(_log, reason);
    }

    private async Task<StartFailure?> ListenAsync(CancellationToken cancellation)
    {
        Api = new TimeSeriesApi(node.PointPort(this), (request, fault) =>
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
        node.Api.Metrics.Include(Api.Metrics);
        node.Probes.TimeSeries.IsOn = true;
        try
        {
            _listener = await TimeSeriesListener.StartAsync(
                Api, node.Endpoint(_config.LineProtocolPort), node.HttpLimits, cancellation, node.Security.Tls);
            node.Queries.Open(Api);
            return null;
        }
        catch (IOException error)
        {
            Api.Dispose();
            return node.PortFailure("line_protocol_port", _config.LineProtocolPort, error, "timeseries");
        }
    }

    private StartFailure? Recover(TimeProvider time)
    {
        var began = time.GetTimestamp();
        if (ClockFile.Open(node, ModelStore.Points, Clock, out var refusal) is not { } clock)
        {
            return StartFailure.Failed(refusal);
        }

        Stops.Push(clock.DisposeAsync);
        _hold = node.Status.Room.Holds.Open(node.Disk, Log, HoldReport.Points, () => node.Cluster.Self);
        var (options, storeHost) = (Prepare(NewStoreOptions()), new PointStoreHost(node, _reclaimer!));
        var opened = ModelStore.Points.TryRead(
            () => TimeSeriesStore.Open(node.Disk, Log, _ordered, options, storeHost), out var failure);
        if (opened is not StoreOpenResult.Opened { Store: var store, Report: var report })
        {
            return failure ?? ModelStore.Points.Refused(((StoreOpenResult.Refused)opened!).Refusal);
        }

        Outdated = new(node, store);
        FindShards(store);
        Func<ShardRouter> shards = () => Shards;
        Service = NewService(store, Connect(store, shards, clock), clock);
        var random = new Prng(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)));
        _replication = PointReplication.Start(
            Service, shards, clock.Read, _config, _log, node.Disk, random, time, node.DiskFailed,
            () => PeerCalls.NewClient(node), out refusal);
        if (_replication is null)
        {
            return StartFailure.Failed(refusal);
        }

        _syncing = new ShardSyncing(node, Service, shards, clock, Stops)
        {
            IsUp = IsUp,
            Outdated = Outdated,
            View = NewSchemaView,
        };
        Api.Open(Service, _replication.Coordinator);
        ServeBackups(shards);
        node.Checkpoints.Open(RangeKind.TimeSeries, _ordered, clock.Read, Service.Pump.AfterFlushAsync);
        _continuous = ContinuousHosting.Start(node, Api, Service, Peers!, shards, IsUp, HasCaughtUp);
        node.Points = this;
        Serve(() => Share(clock));
        NodeLog.TimeSeriesReady(
            _log, new HostPort(_config.Bind, _config.LineProtocolPort).ToString(), (long)time.GetElapsedTime(began).TotalMilliseconds, report.Replayed, report.TornBytes);
        return null;
    }

    private TimeSeriesService NewService(TimeSeriesStore store, PeerLinks links, ClockFile clock)
    {
        var time = node.Time;
        store.Backlog = new ChangeBacklog(time, MemoryBudget.OfProcess.BacklogBytes);
        store.Removed = _reclaimer!.Request;
        var service = new TimeSeriesService(
            store, new PointHost(node, this), clock.Read, time, QueryLimits, node.DiskFailed, links,
            new() { MaxWaitingBytes = Api.Limits.QueueBytes });
        service.Pump.Room = new(node.Status.Room.Disk);
        return service;
    }

    /// <summary>Creates what calls other nodes.</summary>
    private PeerLinks Connect(TimeSeriesStore store, Func<ShardRouter> shards, ClockFile clock)
    {
        _calls = PeerCalls.NewClient(node);
        var schema = new BarrierSchema(
            () => store.SchemaIndex, (index, within) => Service?.ReachesSchemaAsync(index, within) ?? new(false));
        _barriers = PeerCalls.NewBarriers(
            node, RangeKind.TimeSeries, () => shards().Ownership, schema, id => shards().Find(id)?.Rpc);
        _parts = new PartCalls(store, QueryLimits, shards, HasCaughtUp, _calls, node.Time);
        var gatherer = new Gatherer(shards, HasCaughtUp, IsCutOff, _parts.Open, node.Time)
        {
            PrefersSelf = true,
            Barriers = _barriers,
            Running = _parts.Running,
            MayLimitWindows = () => node.Level >= FeatureLevel.LimitedWindows,
        };
        Peers = new SchemaPeers(_calls, shards, clock.Observe, node.Time) { Barriers = _barriers };
        return new(_barriers, gatherer, Peers);
    }

    private bool HasCaughtUp() => _syncer?.HasCaughtUp == true;

    private bool IsCutOff(NodeId peer) => node.Cluster.HealthOf(peer).IsCutOff || _barriers!.IsSilent(peer);

    private TimeSeriesOptions NewStoreOptions() => _config.PointLimits.Store with
    {
        Salt = BitConverter.ToUInt32(RandomNumberGenerator.GetBytes(4)),
        Hold = _hold,
        SealBytes = Math.Min(_config.PointLimits.Store.SealBytes, MemoryBudget.OfProcess.MemtableBytes),
    };

    private void ServeBackups(Func<ShardRouter> shards)
    {
        _backup = new PointBackupCalls(node, Api, Service!, shards, async (peer, shared, ended) =>
            IsUp(peer.Id) && await _syncing.PullAsync(peer, shared, ended));
        _backup.Add();
    }

    /// <summary>Takes the calls of peers, and starts anti-entropy repair.</summary>
    private void Share(ClockFile clock)
    {
        // Calls end before the store that they read is closed.
        node.Calls.Add([.. PointService.Handlers(Service!, clock.Observe), .. _parts!.Handlers]);
        Stops.Push(node.Calls.DisposeAsync);
        node.Barriers.Open(RangeKind.TimeSeries, _barriers!);
        Looked = _syncing.StartSchema(Peers!, _replication!.Coordinator.HintBytes).Looked;
        _syncer = _syncing.Start(Looked);
        node.Probes.TimeSeries.Replication = this;
    }
}
