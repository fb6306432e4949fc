using System.Collections.Concurrent;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Rpc;
using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Sharding;

namespace Trefoil.Assertions.Cluster;

/// <summary>This node's assertions as part of a cluster: who keeps what as of now, and the ways to the others. Any thread.</summary>
public sealed class AssertionCluster : IDisposable
{
    /// <summary>How long another owner may take to have records on its disk, before somebody else is asked to keep a copy.</summary>
    private static readonly TimeSpan StoreTimeout = TimeSpan.FromSeconds(2);

    /// <summary>How long news of a range may take from one member to another; they are pushed, so it takes milliseconds.</summary>
    private static readonly TimeSpan NewsTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<(HostPort Peer, NodeId KeptFor), RecordSender> _senders = new();
    private readonly AssertionService _service;
    private readonly ClusterAccess _access;
    private readonly TimeProvider _time;
    private volatile ClusterMap? _map;
    private volatile bool _answersAlone = true;

    /// <summary>Joins a store to a cluster.</summary>
    /// <param name="service">The store here.</param>
    /// <param name="access">What the node knows of the cluster.</param>
    /// <param name="time">For deadlines.</param>
    public AssertionCluster(AssertionService service, ClusterAccess access, TimeProvider time)
    {
        (_service, _access, _time, Http) = (service, access, time, new PeerHttp(time));
        Backlog = new PeerBacklog(time);
        Writer = new ReplicatedWriter(service, SendAsync, time) { Skipped = Backlog.Skipped };
    }

    /// <summary>The newest map; a request looks once and keeps to it.</summary>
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

    /// <summary>Writes to all owners.</summary>
    public ReplicatedWriter Writer { get; }

    /// <summary>The writes that other owners have not acknowledged.</summary>
    internal PeerBacklog Backlog { get; }

    /// <summary>Asks members over gRPC.</summary>
    public SyncClient Records => _access.Records;

    /// <summary>Asks members over HTTP.</summary>
    public PeerHttp Http { get; }

    /// <summary>Told of a member that did not take records which it should have.</summary>
    public Action<NodeId>? Missed { get; set; }

    /// <summary>Called by <see cref="Changed"/>; must not block.</summary>
    internal Action? MapChanged { get; set; }

    /// <summary>Why this node's clock cannot be trusted, and nothing is accepted here; null while it can.</summary>
    public string? ClockProblem { get; set; }

    /// <summary>Why this node serves no claims, as before joining a cluster or after leaving it; null if it does.</summary>
    internal Func<string?> NotJoined { get; init; } = static () => null;

    internal DiskGate Disk { get; init; } = new();

    /// <summary>Up to when all that other owners accepted is here too, ms since 1970.</summary>
    public long OthersThroughMs { set => _service.OthersThroughMs = value; }

    /// <summary>Begins to compare all ranges with all their living owners; completes with true if that went well.</summary>
    public Func<Task<bool>>? Compare { get; set; }

    /// <summary>Whether this node has what was written while it was away; until then others are asked first.</summary>
    public bool AnswersAlone
    {
        get => _answersAlone;
        set
        {
            _answersAlone = value;
            Changed();
        }
    }

    /// <summary>Why this node should get no requests now; empty if it should.</summary>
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

    /// <summary>The topology or somebody's health is another: the next who asks gets a new map.</summary>
    public void Changed()
    {
        lock (_gate)
        {
            _map = null;
        }

        MapChanged?.Invoke();
    }

    /// <summary>A map that knows of a change of ranges; the present one if the news does not come in time.</summary>
    /// <param name="rangesVersion">The change.</param>
    /// <param name="cancellation">Nobody waits for it any more: it throws.</param>
    public async Task<ClusterMap> MapSinceAsync(ulong rangesVersion, CancellationToken cancellation)
    {
        var began = _time.GetTimestamp();
        while (Map.RangesVersion < rangesVersion && _time.GetElapsedTime(began) < NewsTimeout)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(10), _time, cancellation);
        }

        return Map;
    }

    /// <summary>A map that knows of the change for which members would not answer (<c>stale_route</c>): they told of it, else the news of it is awaited.</summary>
    /// <param name="old">The map by which they were asked.</param>
    /// <param name="answers">What they said; others may be among it.</param>
    /// <param name="cancellation">Nobody waits for it any more: it throws.</param>
    public Task<ClusterMap> MapAfterAsync(ClusterMap old, IReadOnlyList<PeerAnswer?> answers, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(old);
        ArgumentNullException.ThrowIfNull(answers);
        foreach (var answer in answers)
        {
            if (answer is { IsStaleRoute: true } && RangeNews.Read(answer.Body, old.Topology.ClusterId) is { Count: > 0 } news)
            {
                lock (_gate)
                {
                    // Until the topology changes, which brings the same.
                    _map = Map.With(news);
                }
            }
        }

        return MapSinceAsync(old.RangesVersion + 1, cancellation);
    }

    /// <summary>Has the cluster agree on a change of ranges; null if that takes longer.</summary>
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

    /// <summary>Compares this node's ranges with all their living owners, so that it has what any of them had before; false if that takes longer.</summary>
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
    public void Dispose() => Http.Dispose();

    private async Task<bool> SendAsync(ClusterPeer peer, NodeId keptFor, IReadOnlyList<Record> records)
    {
        var sender = _senders.GetOrAdd((peer.Rpc, keptFor), way => new RecordSender(async batch =>
        {
            var outcome = await _access.Records.StoreAsync(way.Peer, batch, StoreTimeout, CancellationToken.None, way.KeptFor);
            return outcome.Status.IsOk ? [.. outcome.Refused.Select(refused => refused.Index)] : null;
        }));
        var sending = sender.SendAsync(records);
        var isStored = await (keptFor.IsNone ? Backlog.TrackAsync(peer.Id, sending, stored => !stored) : sending);
        if (!isStored && keptFor.IsNone)
        {
            Missed?.Invoke(peer.Id);
        }

        return isStored;
    }
}
