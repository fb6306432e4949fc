using Microsoft.Extensions.Logging;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Rpc;
using Trefoil.Assertions.Service;
using Trefoil.Assertions.Store;
using Trefoil.ControlPlane;
using Trefoil.KeyValue.Cluster;
using Trefoil.Node.Backup;
using Trefoil.Node.Cluster;
using Trefoil.Node.Configuration;
using Trefoil.Node.Context;
using Trefoil.Node.Hints;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Replication.Hints;
using Trefoil.Replication.Merkle;
using Trefoil.Rpc;
using Trefoil.Rpc.Barriers;
using Trefoil.Sharding;
using Trefoil.Sharding.Copies;
using Trefoil.Sharding.Ranges;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;

namespace Trefoil.Node.Assertions;

/// <summary>The assertion model of a node.</summary>
internal sealed class AssertionHosting(NodeContext node, ApiPort port) : IDataModel, IReplicationProbe, IAsyncDisposable
{
    private const string Log = "wal/assertions";
    private const string Hints = "wal/hints";
    private const string MissedHints = $"{Hints}/missed";
    private const string Clock = "hlc";

    /// <summary>Timeout of one request to a peer, whose reply (at most 3 MiB) may wait for its disk.</summary>
    private static readonly TimeSpan SyncTimeout = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan ClockTimeout = TimeSpan.FromSeconds(1);

    private readonly NodeConfig _config = node.Config;
    private readonly ILogger _log = node.Log;
    private IOrderedStore _ordered = null!;
    private ClaimPurger? _purger;
    private AssertionService? _service;
    private AssertionCluster? _cluster;
    private RpcClient? _calls;
    private SyncClient? _records;
    private ClaimHints? _hints;
    private ClockFile? _clock;
    private RangeSyncer? _syncer;

    TimeSpan IReplicationProbe.OwnLag => _cluster!.Barriers.Lag;

    long IReplicationProbe.HintBytes => _hints!.Bytes;

    TimeSpan IReplicationProbe.LagOf(NodeId peer) => _hints!.Copies.LagOf(peer, _cluster!.Backlog);

    public Task<StartFailure?> StartAsync(CancellationToken cancellation)
    {
        var (ordered, failure) = node.OpenStore(ModelStore.Claims, "assertions", _config.Assertions);
        if (ordered is not null)
        {
            _ordered = ordered;
            node.Stops.Push(DisposeAsync);
            failure = Recover();
        }

        if (failure is null)
        {
            // Only a node that can serve assertions is given ranges.
            port.Api.HasClosedStore = Directory.Exists(Path.Combine(_config.DataDir, Log));
            port.Api.IsOff = ordered is null;
            node.Kind.Tell(new ControlInput.KeepsRanges(RangeKind.Assertions, ordered is not null));
        }

        return Task.FromResult(failure);
    }

    public string? Unready() => _service is null ? null : node.Status.Unwritable(RangeKind.Assertions);

    public string? Drain() =>
        _syncer?.HasGivenStrays == false ? "claims" : _hints?.Copies.Bytes > 0 ? "hints of claims" : null;

    public IEnumerable<CopyProgress> Copies() => _syncer?.Progress is { } progress ? [progress] : [];

    /// <summary>Recovers the acknowledged records, then serves clients and other nodes.</summary>
    private StartFailure? Recover()
    {
        var (_, _, time, stops, source, disk, random) = node;
        var began = time.GetTimestamp();
        if (ClockFile.Open(node, ModelStore.Claims, Clock, out var refusal) is not { } clock)
        {
            return StartFailure.Failed(refusal);
        }

        stops.Push(clock.DisposeAsync);
        var options = new AssertionStoreOptions
        {
            Salt = (uint)random.Next(),
            IdFilterBytes = ResourceLimits.Rocks.BlockCacheBytes,
        };
        var store = ModelStore.Claims.TryRead(() => AssertionStore.Open(disk, Log, _ordered, options), out var failure);
        if (store is not StoreOpenResult.Opened { Store: var recovered, Report: var report })
        {
            return failure ?? ModelStore.Claims.Refused(((StoreOpenResult.Refused)store!).Refusal);
        }

        _service = new AssertionService(recovered, source.Self, new ClaimHost(node), clock.Read, time, node.DiskFailed)
        {
            Signatures = new(_config.Security.RequiresSignatures),
            StoreIdentity = ((RocksStore)_ordered).Identity(),
            WallClock = SteadyClock.WallOf(time),
        };
        _service.Pump.Room = new(node.Status.Room.Disk);
        _clock = clock;
        _calls = PeerCalls.NewClient(node);
        _records = new SyncClient(_calls);
        var access = new ClusterAccess(alone => ClusterViews.MapOf(source, alone), source.ProposeAsync, _records);
        _cluster = new AssertionCluster(_service, access, NewBarriers, time);
        _cluster.Http.Dialer = node.Security.Tls?.Dialer;
        source.TopologyChanged += _cluster.Changed;
        node.Barriers.Open(RangeKind.Assertions, _cluster.Barriers);
        if (KeepHints(_service, _cluster) is { } refused)
        {
            return StartFailure.Failed(HintKeeper.Refusal(refused, Hints));
        }

        ServePeers(node.Calls, source, time, random.Fork(), stops);
        RunUntilStop(_service.IndexAsync, NodeLog.IndexingFaulted);
        RunUntilStop(MigrateAsync, NodeLog.ClaimMigrationFaulted);
        port.Api.Open(_service, _cluster); // only now does the cluster know that this node must catch up
        var origin = StoreOrigin.Read(ModelStore.Claims.DirectoryIn(_config.DataDir));
        new ClaimReads(_service, _ordered, () => _hints!.Copies.Pending) { Origin = origin }.AddTo(node.Backup);
        new ClaimRestore(_service, _cluster, clock.Observe, () => node.Role.Current.Kind != RoleKind.Standby)
            .AddTo(node.Backup);
        NodeLog.AssertionsReady(
            _log, new HostPort(_config.Bind, _config.ApiPort).ToString(), _service.Counts.Claims, _service.Counts.Records,
            (long)time.GetElapsedTime(began).TotalMilliseconds, report.Replayed, report.TornBytes);
        return null;
    }

    private HintOpenResult.Refused? KeepHints(AssertionService service, AssertionCluster cluster)
    {
        var (copies, missed) = (Open(Hints), Open(MissedHints));
        if ((copies, missed) is not (HintOpenResult.Opened(var copyStore), HintOpenResult.Opened(var missedStore)))
        {
            (copies as HintOpenResult.Opened)?.Store.Dispose();
            (missed as HintOpenResult.Opened)?.Store.Dispose();
            return copies as HintOpenResult.Refused ?? (HintOpenResult.Refused)missed;
        }

        _hints = new(
            Keep(copyStore, new ClaimHintRoutes(() => cluster.Map)),
            Keep(missedStore, new MissedClaimRoutes(() => cluster.Map)),
            cluster);
        cluster.KeepMissed = _hints.KeepMissed;
        var checkpoint = node.Checkpoints.Open(RangeKind.Assertions, _ordered, _clock!.Read, RunInBackground);
        service.Purger = _purger = new(node, service, (RocksStore)_ordered!, _hints, checkpoint);
        var probe = node.Probes.Assertions;
        (probe.IsOn, probe.Replication) = (true, this);
        return null;

        HintOpenResult Open(string directory) => HintStore.Open(
            node.Disk, directory, _config.Hints, () => node.Status.Clock.Doubt is null, node.Random.Fork());

        HintKeeper Keep(HintStore store, IHintRoutes routes) => new(
            store, routes, DeliverAsync, node.Time, node.DiskFailed,
            lost => NodeLog.HintsLost(_log, "claims", lost.Expired, lost.Refused, lost.Unreadable))
        {
            Replacer = hint => ClaimPurger.RedactionFor(service, hint),
            Memory = node.Memory,
        };
    }

    /// <summary>Each commit is one atomic batch, so the store is whole at any moment.</summary>
    private static Task RunInBackground(Action work) => DedicatedThreads.Background.RunAsync(() =>
    {
        work();
        return Task.CompletedTask;
    });

    private BarrierDriver NewBarriers(Func<ClusterMap> map) => PeerCalls.NewBarriers(
        node, RangeKind.Assertions, () => map().Ownership, BarrierSchema.None, id => map().Find(id)?.Rpc);

    private async Task MigrateAsync(CancellationToken stop)
    {
        var hasMovedMany = await LayoutMigrator.RunAsync(_service!, stop) > 1;
        if (hasMovedMany)
        {
            _purger!.Compact();
            NodeLog.ClaimsMigrated(_log, _service!.Counts.Records);
        }
    }

    /// <summary>Runs background work that the node can serve without, so a fault is only logged.</summary>
    private void RunUntilStop(Func<CancellationToken, Task> work, Action<ILogger, Exception> faulted)
    {
        var stop = new CancellationTokenSource();
        var running = work(stop.Token).ContinueWith(
            task => faulted(_log, task.Exception!.GetBaseException()),
            CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
        node.Stops.Push(async () =>
        {
            await stop.CancelAsync();
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stop.Dispose();
        });
    }

    /// <summary>Serves peers and runs anti-entropy repair. Calls end before the store is closed.</summary>
    private void ServePeers(
        RpcServer calls, IClusterSource source, TimeProvider time, Prng random, Stack<Func<ValueTask>> stops)
    {
        var turns = new SyncTurns(_service!.Self, time);
        calls.Add(SyncService.Handlers(_service, _cluster!, _clock!.Observe, _hints!.KeepCopiesAsync, turns));
        stops.Push(calls.DisposeAsync);
        var sides = new SyncSides(turns, _service.AnswerAsync, AskAsync) { Level = () => _service.Host.Level };
        _syncer = new RangeSyncer(
            _cluster!, _service.Ranges, sides, random, time, Tell, fault => NodeLog.ComparingFaulted(_log, fault));
        stops.Push(_syncer.DisposeAsync);
        var clocks = new ClockWatch(
            _cluster!, (peer, ended) => _records!.ReadClockAsync(peer, _service.WallClock, ClockTimeout, ended),
            _service.WallClock,
            problem => NodeLog.ClockJudged(_log, problem ?? "this node's clock is in sync again"));
        stops.Push(clocks.DisposeAsync);
        node.Status.Clock.Claims = _cluster;
        node.Kind.OnPeerLost(() =>
        {
            foreach (var peer in source.Topology.Machines.Where(peer => source.IsUp(peer.Id)))
            {
                _cluster!.Missed!(peer.Id);
            }
        });

        async Task<SyncAnswer> AskAsync(HostPort peer, SyncRequest request, CancellationToken ended) =>
            await source.UnlessDeadAsync(peer, _records!.AskAsync(peer, request, SyncTimeout, ended), time)
            ?? new SyncAnswer.Refused($"{peer} is down");
    }

    /// <summary>Sends hints to a node, which may be this one; true once they are durable there.</summary>
    private async Task<bool> DeliverAsync(HintParcel parcel, CancellationToken ended)
    {
        var (map, request) = (_cluster!.Map, new SyncRequest.StoreRecords(default, parcel.Hints));
        return parcel.To == map.Self
            ? await _service!.AnswerAsync(request) is SyncAnswer.Stored
            : map.Find(parcel.To) is { IsAlive: true } peer
                && await _records!.AskAsync(peer.Rpc, request, SyncTimeout, ended) is SyncAnswer.Stored;
    }

    private void Tell(SyncPair pair, SyncReport report, TimeSpan took)
    {
        var peer = ProtocolLog.NameOf(pair.Node, node.Cluster.Topology);
        if (report.Failure is { } failure)
        {
            NodeLog.RangeNotCompared(_log, pair.Set, peer, failure);
        }
        else
        {
            NodeLog.RangeCompared(
                _log, pair.Set, peer, report.RecordsReceived, report.RecordsSent, report.BytesReceived + report.BytesSent, (long)took.TotalMilliseconds);
        }
    }

    /// <summary>Closes the port, commits pending writes, then closes the store.</summary>
    public async ValueTask DisposeAsync()
    {
        _purger?.Dispose();
        await port.DisposeAsync();
        await (_hints?.DisposeAsync() ?? ValueTask.CompletedTask);
        _cluster?.Dispose();
        _calls?.Dispose();
        node.Status.Damage.Close(ModelStore.Claims, _service, _service?.Store);
        _ordered.Dispose();
    }
}
