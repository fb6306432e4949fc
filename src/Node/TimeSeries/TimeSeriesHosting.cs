using System.Net;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Trefoil.Node.Assertions;
using Trefoil.Node.Cluster;
using Trefoil.Node.Configuration;
using Trefoil.Node.Recovery;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;
using Trefoil.Storage;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Agreement;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Gather;
using Trefoil.TimeSeries.Http;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;
using Trefoil.TimeSeries.Sync;

namespace Trefoil.Node.TimeSeries;

/// <summary>The time-series leaf of a node: its store below <c>db/ts</c> and <c>wal/ts</c>, its port.</summary>
internal sealed class TimeSeriesHosting : IAsyncDisposable
{
    private const string Log = "wal/ts";
    private const string Directory = "db/ts";
    private const string Clock = "hlc-ts";

    /// <summary>How often a node by itself looks whether it has points by now.</summary>
    private static readonly TimeSpan Look = TimeSpan.FromSeconds(1);

    /// <summary>With other nodes, before this one goes on without them.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>For queries that are running when the node stops.</summary>
    private static readonly TimeSpan QueryGrace = TimeSpan.FromSeconds(3);

    private readonly NodeConfig _config;
    private readonly ILogger _log;
    private readonly IOrderedStore _ordered;
    private readonly TimeSeriesApi _api;
    private readonly TimeSeriesListener _listener;
    private readonly Stack<Func<ValueTask>> _stops = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _served = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _following = Task.CompletedTask;
    private Task _ready = Task.CompletedTask; // who is told that this node is ready finds it serving
    private TimeSeriesService? _service;
    private PointReplication? _replication;
    private RpcClient? _calls;
    private Gatherer? _gatherer;
    private volatile ShardSyncer? _syncer;
    private SchemaPeers? _peers;
    private Task _looked = Task.CompletedTask; // for databases and the like that were made while this node was away

    private TimeSeriesHosting(NodeConfig config, ILogger log, IOrderedStore ordered, TimeSeriesApi api, TimeSeriesListener listener) =>
        (_config, _log, _ordered, _api, _listener) = (config, log, ordered, api, listener);

    /// <summary>Binds the port, reads back what was acknowledged, and serves; the failure if it must not. After the keys, so that a node that says it is ready has both.</summary>
    /// <param name="config">Of the node.</param>
    /// <param name="place">This node in its cluster.</param>
    /// <param name="log">Of the node.</param>
    /// <param name="time">The wall clock.</param>
    /// <param name="diskFailed">Must end the process.</param>
    /// <param name="stops">What is to be done at the end, last first.</param>
    /// <param name="cancellation">Of the start.</param>
    public static async Task<StartFailure?> StartAsync(
        NodeConfig config, ClusterPlace place, ILogger log, TimeProvider time, Action<IOException> diskFailed, Stack<Func<ValueTask>> stops, CancellationToken cancellation)
    {
        var (leaf, failure) = await ListenAsync(config, log, place.Status, cancellation);
        if (leaf is null)
        {
            place.KeepTimeSeries?.Invoke(false, null);
            return failure;
        }

        stops.Push(leaf.DisposeAsync);
        failure = leaf.Recover(place, new FileDisk(config.DataDir), time, diskFailed); // the lock on the directory is the node's already
        await leaf._ready;
        return failure;
    }

    /// <summary>Ends what works with the store, closes the port, then commits what waits, then closes the store.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _following;
        while (_stops.TryPop(out var stop))
        {
            await stop();
        }

        await _listener.DisposeAsync();
        await (_replication?.DisposeAsync() ?? ValueTask.CompletedTask);
        _calls?.Dispose();
        _gatherer?.Dispose();
        if (_service is null)
        {
            _ordered.Dispose();
        }

        _service?.Dispose();
        _stopping.Dispose();
    }

    private static async Task<(TimeSeriesHosting? Leaf, StartFailure? Failure)> ListenAsync(
        NodeConfig config, ILogger log, NodeStatus status, CancellationToken cancellation)
    {
        if (config.TimeSeries == false)
        {
            return (null, null);
        }

        var opened = RocksStore.Open(Path.Combine(config.DataDir, Directory), ResourceLimits.Rocks);
        if (opened is OrderedOpenResult.LibraryMissing missing)
        {
            if (config.TimeSeries is null)
            {
                NodeLog.TimeSeriesOff(log, missing.Refusal);
                return (null, null);
            }

            return (null, StartFailure.Configuration($"timeseries = true, but: {missing.Refusal}"));
        }

        if (opened is not OrderedOpenResult.Opened { Store: var ordered })
        {
            return (null, ModelStore.Points.Refused(((OrderedOpenResult.Refused)opened).Refusal));
        }

        status.Damage.Watch(ModelStore.Points, ordered);
        var api = new TimeSeriesApi((request, fault) =>
        {
            status.Damage.Notice(ModelStore.Points, fault);
            NodeLog.PointRequestFaulted(log, request, fault);
        })
        {
            NotJoined = () => status.Refusal,
            Unready = () => status.Unready(RangeKind.TimeSeries),
            Grace = QueryGrace,
            Limits = PointLimits.OfPort(config),
        };
        try
        {
            var listener = await TimeSeriesListener.StartAsync(
                api, new(IPAddress.Parse(config.Bind), config.LineProtocolPort), config.Limits.Http, cancellation);
            return (new TimeSeriesHosting(config, log, ordered, api, listener), null);
        }
        catch (IOException error)
        {
            api.Dispose();
            ordered.Dispose();
            return (null, StartFailure.Failed(
                $"port {config.LineProtocolPort} (line_protocol_port) on {config.Bind} cannot be used: {error.Message}; choose another, or start with timeseries = false"));
        }
    }

    private StartFailure? Recover(ClusterPlace place, FileDisk disk, TimeProvider time, Action<IOException> diskFailed)
    {
        var began = time.GetTimestamp();
        if (ClockFile.Open(disk, place.Cluster.Self, time, diskFailed, out var refusal, Clock) is not { } clock)
        {
            return StartFailure.Failed(refusal);
        }

        var options = _config.PointLimits.Store with
        {
            Placement = place.Shards?.Invoke().Placement,
            KeepsPlacement = place.Shards is null,
            Salt = BitConverter.ToUInt32(RandomNumberGenerator.GetBytes(4)),
        };
        var opened = ModelStore.Points.TryRead(() => TimeSeriesStore.Open(disk, Log, _ordered, options), out var failure);
        if (opened is not StoreOpenResult.Opened { Store: var store, Report: var report })
        {
            return failure ?? ModelStore.Points.Refused(((StoreOpenResult.Refused)opened!).Refusal);
        }

        place.Status.HandOver.Add(HandOver);
        var agreed = place.KeepTimeSeries is { } announce
            ? new AgreedShards(place.Cluster, announce, store.SeriesCount > 0 ? store.Placement : null, () => store.SeriesCount > 0, Announcement.Of(_config))
            : null;
        var shards = place.Shards ?? (() => agreed!.Current);
        var limits = _config.PointLimits.Queries;
        _calls = new RpcClient(new CallProof(_config.Secret), time);
        _gatherer = new Gatherer(store, limits, shards, () => _syncer?.HasCaughtUp == true, _calls, time)
        {
            StreamsPoints = () => FeatureLevel.Of(place.Cluster.Topology) >= FeatureLevel.PointsByTime,
        };
        _peers = new SchemaPeers(_calls, shards, clock.Observe, time);
        _service = new TimeSeriesService(
            store, clock.Read, time, limits, diskFailed, _gatherer, _peers,
            new() { MaxWaitingBytes = _api.Limits.QueueBytes });
        var member = place with { Shards = shards, ConfirmShard = agreed is null ? null : agreed.ConfirmAsync };
        if (agreed is null)
        {
            if (Share(member, disk, clock, time, diskFailed, out refusal) is not { } coordinator)
            {
                return StartFailure.Failed(refusal);
            }

            _api.Open(_service, coordinator);
            _ready = _looked;
        }
        else
        {
            _following = FollowAsync(agreed, () => (Share(member, disk, clock, time, diskFailed, out var reason), reason), time, diskFailed);
            _ready = agreed.Needed.IsCompleted && !agreed.Placed.IsCompleted ? Task.CompletedTask : Task.WhenAny(_served.Task, Task.Delay(Patience, time));
        }

        NodeLog.TimeSeriesReady(
            _log, new HostPort(_config.Bind, _config.LineProtocolPort).ToString(), (long)time.GetElapsedTime(began).TotalMilliseconds, report.Replayed, report.TornBytes);
        return null;
    }

    /// <summary>Serves as a node by itself until there are others, then as one of the cluster. Requests wait in between.</summary>
    private async Task FollowAsync(AgreedShards shards, Func<(WriteCoordinator?, string)> share, TimeProvider time, Action<IOException> diskFailed)
    {
        var stopped = Task.Delay(Timeout.Infinite, _stopping.Token);
        try
        {
            await ServeAloneAsync(shards, time);
            _api.Hold();
            await Task.WhenAny(shards.Placed, shards.Displaced, stopped);
            if (shards.Placed.IsCompleted && !stopped.IsCompleted && await JoinAsync(await shards.Placed, () => shards.Current, share, time) is { } refusal)
            {
                Close(shards, refusal);
                return;
            }

            await Task.WhenAny(shards.Displaced, stopped);
            if (shards.Displaced.IsCompleted && !stopped.IsCompleted)
            {
                Close(shards, await _service!.Pump.PlaceAsync(await shards.Displaced) ?? "this node has come into a cluster with other shards: restart it");
            }
        }
        catch (IOException error)
        {
            diskFailed(error);
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // Others were asked, and this node stops.
        }
        finally
        {
            _served.TrySetResult();
        }
    }

    /// <summary>Becomes one of several; why not, if it cannot.</summary>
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
            // Owners of a new cluster begin one after the other, and the first would find no peer to copy to.
            await _peers!.AwaitStartingAsync(Patience, _stopping.Token);
        }

        await _looked;
        _api.Open(_service, coordinator);
        _served.TrySetResult();
        return null;
    }

    /// <summary>What others have agreed on who keep the cluster's points; null if this node is the first to say something.</summary>
    /// <remarks>Owners that begin together speak one after the other, so that none overrules another unheard.</remarks>
    private async Task<SchemaRegisters?> AskOwnersAsync(Func<ShardRouter> map, TimeProvider time)
    {
        for (var began = time.GetTimestamp(); ;)
        {
            var now = map();
            var owners = now.Nodes.Where(node => now.ShardsOf(node.Id).Any()).ToList(); // by id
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
            if (!isOpen && _api.NotJoined() is null && shards.IsAlone)
            {
                isOpen = true;
                _api.Open(_service!);
            }

            _served.TrySetResult();
            if (_service!.Store.SeriesCount > 0)
            {
                shards.Join();
            }

            await Task.WhenAny(shards.Needed, Task.Delay(Look, time, _stopping.Token));
        }
    }

    /// <summary>Anti-entropy gives a shard to its owners and then drops it here; this hurries it.</summary>
    private string? HandOver()
    {
        var store = _service!.Store;
        var shards = store.Shards().Count(shard => store.DigestWindows(shard, ulong.MaxValue).Count > 0);
        if (shards > 0)
        {
            _syncer?.Repair();
            return $"{shards} shards of points";
        }

        return _replication?.Coordinator.HintBytes() > 0 ? "hints of points" : null;
    }

    /// <summary>The node goes on without its time series, which stay where they are.</summary>
    private void Close(AgreedShards shards, string reason)
    {
        shards.Leave();
        _api.Close(reason);
        NodeLog.TimeSeriesClosed(_log, reason);
    }

    /// <summary>Other nodes keep points too: answers them and speaks to them. Returns what takes writes of clients; null, and why, if that cannot be.</summary>
    private WriteCoordinator? Share(ClusterPlace place, FileDisk disk, ClockFile clock, TimeProvider time, Action<IOException> diskFailed, out string refusal)
    {
        var (service, shards, placement) = (_service!, place.Shards!, place.Shards!().Placement);
        var random = new Prng(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)));
        _replication = PointReplication.Start(
            service, shards, clock.Read, _config, _log, disk, random, time, diskFailed, out refusal);
        if (_replication is null)
        {
            return null;
        }

        // Calls end before the store that they read is closed.
        place.Calls.Add([.. PointService.Handlers(service, placement, clock.Observe), .. _gatherer!.Handlers]);
        _stops.Push(place.Calls.DisposeAsync);
        var syncing = new ShardSyncing(_log, service);
        _looked = syncing.StartSchema(_peers!, place, shards, clock.Observe, time, _stops).Looked;
        _syncer = syncing.Start(_config, place, shards, clock.Read, clock.Observe, time, _looked, _stops);
        _replication.Coordinator.IsUp = place.Cluster.IsUp;
        return _replication.Coordinator;
    }
}
