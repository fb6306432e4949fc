using System.Net;
using Microsoft.Extensions.Logging;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Http;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Rpc;
using Trefoil.Assertions.Store;
using Trefoil.KeyValue.Cluster;
using Trefoil.Node.Cluster;
using Trefoil.Node.Configuration;
using Trefoil.Node.Hints;
using Trefoil.Node.Recovery;
using Trefoil.Primitives;
using Trefoil.Replication.Hints;
using Trefoil.Replication.Merkle;
using Trefoil.Rpc;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Storage;
using Trefoil.Storage.Ordered;

namespace Trefoil.Node.Assertions;

/// <summary>The assertion leaf of a node: its store below <c>db/assertions</c> and <c>wal/assertions</c>, its HTTP port. Disposing it again does nothing.</summary>
internal sealed class AssertionHosting : IAsyncDisposable
{
    private const string Log = "wal/assertions";
    private const string Directory = "db/assertions";
    private const string Hints = "wal/hints";

    /// <summary>Of one question to a peer, whose answer has 3 MiB at most and may have to wait for its disk.</summary>
    private static readonly TimeSpan SyncTimeout = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan ClockTimeout = TimeSpan.FromSeconds(1);

    private readonly NodeConfig _config;
    private readonly ILogger _log;
    private readonly IOrderedStore _ordered;
    private readonly AssertionApi _api;
    private readonly AssertionListener _listener;
    private AssertionService? _service;
    private AssertionCluster? _cluster;
    private RpcClient? _calls;
    private SyncClient? _records;
    private HintKeeper? _hints;
    private ClockFile? _clock;
    private bool _isDisposed;

    private AssertionHosting(NodeConfig config, ILogger log, IOrderedStore ordered, AssertionApi api, AssertionListener listener) =>
        (_config, _log, _ordered, _api, _listener) = (config, log, ordered, api, listener);

    public required NodeStatus Status { get; init; }

    /// <summary>Binds the port, which answers that the node is starting; neither a leaf nor a failure if it is off.</summary>
    /// <param name="config">Of the node.</param>
    /// <param name="bind">Where every listener binds.</param>
    /// <param name="log">Of the node.</param>
    /// <param name="cluster">The cluster as this node sees it; not asked before <see cref="Recover"/>.</param>
    /// <param name="status">Whether the node serves and is ready.</param>
    /// <param name="stops">What is to be done at the end, last first.</param>
    /// <param name="cancellation">Of the start.</param>
    public static async Task<(AssertionHosting? Leaf, StartFailure? Failure)> ListenAsync(
        NodeConfig config, IPAddress bind, ILogger log, IClusterSource cluster, NodeStatus status,
        Stack<Func<ValueTask>> stops, CancellationToken cancellation)
    {
        if (config.Assertions == false)
        {
            return (null, null);
        }

        // Before the port: whoever only wants keys, on a machine without RocksDB, gets a node without HTTP.
        var opened = RocksStore.Open(Path.Combine(config.DataDir, Directory), ResourceLimits.Rocks);
        if (opened is OrderedOpenResult.LibraryMissing missing)
        {
            if (config.Assertions is null)
            {
                NodeLog.AssertionsOff(log, missing.Refusal);
                return (null, null);
            }

            return (null, StartFailure.Configuration($"assertions = true, but: {missing.Refusal}"));
        }

        if (opened is not OrderedOpenResult.Opened { Store: var ordered })
        {
            return (null, ModelStore.Claims.Refused(((OrderedOpenResult.Refused)opened).Refusal));
        }

        status.Damage.Watch(ModelStore.Claims, ordered);
        var hasSeeds = config.HasOtherSeeds && cluster is ConsensusClusterSource;
        var api = new AssertionApi(() => ClusterViews.Of(cluster, hasSeeds), ClaimLimits.Of(config), (request, fault) =>
        {
            status.Damage.Notice(ModelStore.Claims, fault);
            NodeLog.RequestFaulted(log, request, fault);
        })
        {
            Unready = () => status.Unready(RangeKind.Assertions, RangeKind.TimeSeries),
        };
        try
        {
            var listener = await AssertionListener.StartAsync(
                api, new IPEndPoint(bind, config.ApiPort), config.Limits.Http, cancellation);
            var leaf = new AssertionHosting(config, log, ordered, api, listener) { Status = status };
            stops.Push(leaf.DisposeAsync);
            return (leaf, null);
        }
        catch (IOException error)
        {
            api.Dispose();
            ordered.Dispose();
            return (null, StartFailure.Failed(
                $"port {config.ApiPort} (api_port) on {config.Bind} cannot be used: {error.Message}; choose another, or start with assertions = false"));
        }
    }

    /// <summary>Reads back what was acknowledged, and serves clients and other nodes; the failure if it must not. After the keys, so that a node that says it is ready has both.</summary>
    /// <param name="calls">Of other nodes.</param>
    /// <param name="disk">The data directory.</param>
    /// <param name="source">The cluster, which this node is part of.</param>
    /// <param name="time">The wall clock.</param>
    /// <param name="random">For a new log.</param>
    /// <param name="diskFailed">Must end the process.</param>
    /// <param name="stops">What is to be done at the end: the leaf is closed before all that was started since it listens.</param>
    public StartFailure? Recover(
        RpcServer calls, IDisk disk, IClusterSource source, TimeProvider time, Prng random, Action<IOException> diskFailed, Stack<Func<ValueTask>> stops)
    {
        stops.Push(DisposeAsync);
        var began = time.GetTimestamp();
        if (ClockFile.Open(disk, source.Self, time, diskFailed, out var refusal) is not { } clock)
        {
            return StartFailure.Failed(refusal);
        }

        var options = new AssertionStoreOptions { Salt = (uint)random.Next() };
        var store = ModelStore.Claims.TryRead(() => AssertionStore.Open(disk, Log, _ordered, options), out var failure);
        if (store is not StoreOpenResult.Opened { Store: var recovered, Report: var report })
        {
            return failure ?? ModelStore.Claims.Refused(((StoreOpenResult.Refused)store!).Refusal);
        }

        _service = new AssertionService(recovered, source.Self, clock.Read, time, diskFailed);
        _clock = clock;
        _calls = new RpcClient(new CallProof(_config.Secret), time);
        _records = new SyncClient(_calls);
        _cluster = new AssertionCluster(_service, new ClusterAccess(alone => ClusterViews.MapOf(source, alone), source.ProposeAsync, _records), time)
        {
            NotJoined = () => Status.Refusal,
        };
        source.TopologyChanged += _cluster.Changed;
        var opened = HintStore.Open(disk, Hints, _config.Hints, random.Fork());
        if (opened is not HintOpenResult.Opened { Store: var hints })
        {
            return StartFailure.Failed(HintKeeper.Refusal((HintOpenResult.Refused)opened, Hints));
        }

        _hints = new HintKeeper(
            hints, new ClaimHintRoutes(() => _cluster.Map), DeliverAsync, time, diskFailed,
            lost => NodeLog.HintsLost(_log, "claims", lost.Expired, lost.Refused, lost.Unreadable));
        Status.HandOver.Add(() => _hints.Bytes > 0 ? "hints of claims" : null);
        _api.Open(_service, _cluster);
        ServePeers(calls, source, time, random.Fork(), stops);
        NodeLog.AssertionsReady(
            _log, new HostPort(_config.Bind, _config.ApiPort).ToString(), _service.Counts.Claims, _service.Counts.Records,
            (long)time.GetElapsedTime(began).TotalMilliseconds, report.Replayed, report.TornBytes);
        return null;
    }

    /// <summary>Answers other nodes, and compares with them. Calls end before the store that they read is closed.</summary>
    private void ServePeers(
        RpcServer calls, IClusterSource source, TimeProvider time, Prng random, Stack<Func<ValueTask>> stops)
    {
        var turns = new SyncTurns(_service!.Self, time);
        calls.Add(SyncService.Handlers(_service, _cluster, _clock!.Observe, KeepAsync, turns));
        stops.Push(calls.DisposeAsync);
        var syncer = new RangeSyncer(
            _cluster!, _service!.Ranges, new SyncSides(turns, _service.AnswerAsync, AskAsync),
            random, time, Tell, fault => NodeLog.ComparingFaulted(_log, fault));
        stops.Push(syncer.DisposeAsync);
        Status.HandOver.Add(() => syncer.HasGivenStrays ? null : "claims");
        var clocks = new ClockWatch(_cluster!, (peer, ended) => _records!.ReadClockAsync(peer, time, ClockTimeout, ended), time, problem => NodeLog.ClockJudged(_log, problem ?? "its clock agrees with the others' again"));
        stops.Push(clocks.DisposeAsync);
        source.OnPeerLost(() =>
        {
            foreach (var node in source.Topology.Nodes.Where(node => source.IsUp(node.Id)))
            {
                _cluster!.Missed!(node.Id);
            }
        });

        async Task<SyncAnswer> AskAsync(HostPort peer, SyncRequest request, CancellationToken ended) =>
            await source.UnlessDeadAsync(peer, _records!.AskAsync(peer, request, SyncTimeout, ended), time)
            ?? new SyncAnswer.Refused($"{peer} is down");
    }

    /// <summary>Keeps records for a member that is away. They are in no range here, and nobody reads them.</summary>
    /// <remarks>A leaving node takes none: it may already have reported that it holds nothing.</remarks>
    private Task<bool> KeepAsync(NodeId target, IReadOnlyList<Record> records) =>
        _cluster!.Map is var map && map.Topology.IsLeaving(map.Self) ? Task.FromResult(false)
        : _hints!.KeepAsync(target, [.. records.Select(record => (ReadOnlyMemory<byte>)RecordCodec.Encode(record))]);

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
        if (report.Failure is { } failure)
        {
            NodeLog.RangeNotCompared(_log, pair.Set, pair.Node.ToString(), failure);
        }
        else
        {
            NodeLog.RangeCompared(
                _log, pair.Set, pair.Node.ToString(), report.RecordsReceived, report.RecordsSent, report.BytesReceived + report.BytesSent, (long)took.TotalMilliseconds);
        }
    }

    /// <summary>Closes the port, then commits what waits, then closes the store.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!_isDisposed)
        {
            _isDisposed = true;
            await _listener.DisposeAsync();
            await (_hints?.DisposeAsync() ?? ValueTask.CompletedTask);
            _cluster?.Dispose();
            _calls?.Dispose();
            _service?.Dispose();
            _ordered.Dispose();
        }
    }
}
