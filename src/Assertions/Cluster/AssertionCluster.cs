using System.Collections.Concurrent;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Rpc;
using Trefoil.Assertions.Service;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Rpc;
using Trefoil.Rpc.Barriers;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Assertions.Cluster;

/// <summary>Connects this node's assertions to the cluster: range ownership and peer clients. Thread-safe.</summary>
internal sealed class AssertionCluster : IDisposable
{
    /// <summary>How long a live member may take to persist records: the default timeout of a write.</summary>
    private static readonly TimeSpan StoreTimeout = TimeSpan.FromSeconds(10);

    /// <summary>How long to wait for a range update. Updates are pushed, so they take milliseconds.</summary>
    private static readonly TimeSpan NewsTimeout = TimeSpan.FromSeconds(1);

    private static readonly Invalid DiskFull =
        new(ProblemCodes.DiskFull, "", "the disk is full: nothing was stored. Delete data or free disk space, then retry");

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<(HostPort Peer, NodeId KeptFor), RecordSender> _senders = new();
    private readonly AssertionService _service;
    private readonly ClusterAccess _access;
    private readonly TimeProvider _time;
    private volatile ClusterMap? _map;
    private volatile bool _answersAlone = true;

    /// <summary>Joins the local store to a cluster. <paramref name="time"/> is used for deadlines.</summary>
    /// <remarks><paramref name="newBarriers"/> makes the read barriers, given the source of the newest map.</remarks>
    public AssertionCluster(
        AssertionService service, ClusterAccess access, Func<Func<ClusterMap>, BarrierDriver> newBarriers,
        TimeProvider time)
    {
        (_service, _access, _time, Http) = (service, access, time, new PeerHttp(time));
        Backlog = new PeerBacklog(time);
        Barriers = newBarriers(() => Map);
        Writer = new ReplicatedWriter(service, Barriers, SendAsync, () => Map, time) { Skipped = Skip };
    }

    /// <summary>The newest map. A request reads it once and keeps using that instance.</summary>
    public ClusterMap Map
    {
        get
        {
            if (_map is { } known)
            {
                return known;
            }

            lock (_gate)
            {
                return _map ??= _access.Look(_answersAlone);
            }
        }
    }

    /// <summary>The clock for deadlines.</summary>
    internal TimeProvider Time => _time;

    internal AssertionService Service => _service;

    /// <summary>The running requests with a long timeout, and the version of the ranges when each began.</summary>
    internal ConcurrentDictionary<object, ulong> LongRequests { get; } = [];

    /// <summary>The read barriers of claims, which this cluster disposes.</summary>
    internal BarrierDriver Barriers { get; }

    /// <summary>Writes to all owners.</summary>
    public ReplicatedWriter Writer { get; }

    /// <summary>The writes that other owners have not acknowledged.</summary>
    internal PeerBacklog Backlog { get; }

    /// <summary>The gRPC client for other members.</summary>
    public SyncClient Records => _access.Records;

    /// <summary>The HTTP client for other members.</summary>
    public PeerHttp Http { get; }

    /// <summary>Called with a member that missed records it should have stored.</summary>
    public Action<NodeId>? Missed { get; set; }

    /// <summary>Called with the records of a write that an owner has missed; must not block.</summary>
    internal Action<NodeId, IReadOnlyList<Record>>? KeepMissed { get; set; }

    /// <summary>Called by <see cref="Changed"/>; must not block.</summary>
    internal Action? MapChanged { get; set; }

    /// <summary>Why this node's clock is untrusted, so that it accepts no writes; null if the clock is fine.</summary>
    public string? ClockProblem { get => field ?? Host.ClockDoubt; set; }

    internal IClaimHost Host => _service.Host;

    /// <inheritdoc cref="Storage.Files.CopyGate.TakeLack"/>
    internal bool TakeLack() => _service.Pump.Room.TakeLack();

    /// <summary>The refusal of a write whose range has too few owners with room for its copies; null if it has enough.</summary>
    internal Invalid? RoomProblem(ClusterMap map, AckLevel level, RangeDescriptor? range)
    {
        var serving = map.ServingOwners(range);
        var needed = Math.Max(AckLevels.CopiesOf(level, serving.Count), map.MinCopies);
        var full = serving.Count(Host.LacksRoom);
        return full == 0 || serving.Count - full >= needed ? null : DiskFull;
    }

    /// <summary>Why this node's store did not take a write. Its disk can fill before it hears that the others'
    /// have.</summary>
    internal Invalid RefusalOf(PostResult result) => result switch
    {
        PostResult.Full when !_service.Pump.Room.AdmitsWrites => DiskFull,
        PostResult.Full => new(ProblemCodes.Busy, "", "the write queue is full: nothing was stored, retry in a second"),
        _ => new(ProblemCodes.Stopping, "", "the server is shutting down: nothing was stored"),
    };

    /// <summary>The time (Unix ms) through which this node has everything that other owners accepted.</summary>
    public long OthersThroughMs { set => _service.OthersThroughMs = value; }

    /// <summary>Starts anti-entropy repair of all ranges with all live owners; yields true on success.</summary>
    public Func<Task<bool>>? Compare { get; set; }

    /// <summary>Whether this node has caught up on missed writes. Until then, other owners are asked first.</summary>
    public bool AnswersAlone
    {
        get => _answersAlone;
        set
        {
            _answersAlone = value;
            Changed();
        }
    }

    /// <summary>Why this node should get no requests now; empty if it is ready.</summary>
    public IReadOnlyList<string> NotReady
    {
        get
        {
            var map = Map;
            return ClockProblem is { } problem ? [problem]
                : !map.AnswersAlone ? ["catching up with the other owners of its ranges"]
                : map.Ranges.ShardCount == 0 && map.Peers.Any(peer => peer.KeepsAssertions) ? ["assertion ranges are not assigned yet"]
                : [];
        }
    }

    /// <summary>Invalidates the map after a change of the topology or of a member's health.</summary>
    public void Changed()
    {
        lock (_gate)
        {
            _map = null;
        }

        MapChanged?.Invoke();
    }

    /// <summary>Waits for a map that includes <paramref name="rangesVersion"/>. Returns the current map on timeout, and
    /// throws if cancelled.</summary>
    public async Task<ClusterMap> MapSinceAsync(ulong rangesVersion, CancellationToken cancellation)
    {
        var began = _time.GetTimestamp();
        while (Map.RangesVersion < rangesVersion && _time.GetElapsedTime(began) < NewsTimeout)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(10), _time, cancellation);
        }

        return Map;
    }

    /// <summary>Gets a newer map after members refused requests routed by <paramref name="old"/> (<c>stale_route</c>).
    /// Uses the range updates in those replies, or else waits for one. Ignores other replies, and throws if
    /// cancelled.</summary>
    public async Task<ClusterMap> MapAfterAsync(
        ClusterMap old, IReadOnlyList<PeerAnswer?> answers, CancellationToken cancellation)
    {
        foreach (var answer in answers)
        {
            if (answer is { IsStaleRoute: true } && RangeNews.Read(answer.Body, old.Topology.ClusterId) is { Count: > 0 } news)
            {
                lock (_gate)
                {
                    // Applies until the next topology change, which contains the same update.
                    _map = Map.With(news);
                }
            }
        }

        // The readers have passed their barriers for the old ranges only.
        var newer = await MapSinceAsync(old.RangesVersion + 1, cancellation);
        return old.Readers is null ? newer : newer.ReadingFrom([]);
    }

    /// <summary>Proposes a range change to the cluster; null on timeout.</summary>
    public async Task<CommandResult?> ProposeAsync(Func<RequestId, TopologyCommand> command, TimeSpan within, CancellationToken cancellation)
    {
        using var deadline = new CancellationTokenSource(within, _time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        try
        {
            return await _access.Propose(command, ended.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>Repairs this node's ranges with all live owners to get all they had; false on timeout.</summary>
    public async Task<bool> CatchUpAsync(TimeSpan within, CancellationToken cancellation)
    {
        if (Map.IsAlone || Compare is not { } compare)
        {
            return Map.IsAlone;
        }

        try
        {
            return await compare().WaitAsync(within, _time, cancellation);
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Http.Dispose();
        Barriers.Dispose();
    }

    /// <summary>Sends records to a member in a call of their own; null if it is declared dead meanwhile.</summary>
    internal Task<StoreOutcome?> StoreOnAsync(
        HostPort rpc, IReadOnlyList<Record> records, IReadOnlyList<WriteTag> tags, NodeId hintFor = default) =>
        Polling.UnlessDeadAsync(
            _access.Records.StoreAsync(rpc, records, tags, hintFor, StoreTimeout, CancellationToken.None),
            isDead: () => !Map.Peers.Any(peer => peer.Rpc == rpc && peer.IsAlive),
            _time);

    /// <summary>
    /// Journals a write that is stored here and goes to every member. Returns the tags to send with it.
    /// </summary>
    internal WriteTag[] JournalForAll()
    {
        var map = Map;
        var members = map.Peers.Where(peer => peer.KeepsAssertions).Select(peer => peer.Id);
        var tag = Barriers.NewTag(map.Ownership, [map.Self, .. members]);
        Barriers.Stored(tag);
        return [tag];
    }

    /// <summary>Asks a member over HTTP. Null if it gives no answer in time, or is found to be silent before.</summary>
    internal Task<PeerAnswer?> AskAsync(
        ClusterPeer peer, PeerRequest request, TimeSpan within, CancellationToken ended) =>
        UnlessSilentAsync(peer.Id, stop => Http.AskAsync(peer.Api, request, within, stop), ended);

    /// <summary>Makes a call, but cancels it and returns the default once its peer is found to be silent.</summary>
    internal async Task<T?> UnlessSilentAsync<T>(
        NodeId peer, Func<CancellationToken, Task<T>> call, CancellationToken ended)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ended);
        var calling = call(stop.Token);
        if (await Barriers.UnlessSilentAsync(peer, calling))
        {
            return await calling;
        }

        await stop.CancelAsync();
        await ((Task)calling).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return default;
    }

    private void Skip(NodeId owner, IReadOnlyList<Record> records)
    {
        Backlog.Skipped(owner);
        KeepMissed?.Invoke(owner, records);
    }

    private async Task<ulong?> SendAsync(ClaimCopy copy, WriteTag? tag)
    {
        var sender = _senders.GetOrAdd(
            (copy.To.Rpc, copy.HintFor),
            way => new((batch, tags) => StoreOnAsync(way.Peer, batch, tags, way.KeptFor), _service.Host.Memory));
        var sending = sender.SendAsync(copy.Records, copy.IsTagged ? tag : null, copy.Overtaken);
        if (!copy.HintFor.IsNone)
        {
            return await sending;
        }

        var version = await Backlog.TrackAsync(copy.To.Id, sending, stored => stored is null);
        if (version is null)
        {
            KeepMissed?.Invoke(copy.To.Id, copy.Records);
            Missed?.Invoke(copy.To.Id);
        }

        return version;
    }
}
