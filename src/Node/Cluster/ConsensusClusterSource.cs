using System.Collections.Concurrent;
using System.Globalization;
using Trefoil.Consensus.Membership;
using Trefoil.ControlPlane;
using Trefoil.ControlPlane.Seeds;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Node.Drivers.Control;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Sharding;

namespace Trefoil.Node.Cluster;

/// <summary>The cluster as SWIM and Raft have it: what the key-value leaf asks, and the way its CLUSTER commands take.</summary>
/// <remarks>Reads are lock-free: the topology is swapped whole by the control thread, health by the SWIM thread.</remarks>
internal sealed class ConsensusClusterSource : IClusterSource
{
    private const string Joining = "TRYAGAIN This node is joining another cluster";

    /// <summary>How long this node may take to learn what another one shows; deltas are pushed, so it takes milliseconds.</summary>
    private static readonly TimeSpan MaxLag = TimeSpan.FromSeconds(5);

    /// <summary>How long CLUSTER MEET waits for the other node's first reply.</summary>
    private static readonly TimeSpan MeetTimeout = TimeSpan.FromSeconds(10);

    private readonly NodeEndpoints _endpoints;
    private readonly Keyspace _store;
    private readonly TimeProvider _time;
    private readonly ConcurrentDictionary<NodeId, NodeLiveness> _health = new();
    private readonly ConcurrentDictionary<NodeId, bool> _cutOff = new();
    private ControlDriver? _control;
    private Func<SwimCounters>? _swim;
    private SlotTaking? _taking;
    private Func<CancellationToken, ValueTask<CommandResult>>? _handOver;
    private Func<NodeId, (long PingSentMs, long PongReceivedMs)>? _contacts;
    private volatile Topology _topology;
    private volatile bool _offered;

    /// <summary>A source that shows <paramref name="topology"/> until the control thread publishes a newer one.</summary>
    public ConsensusClusterSource(
        NodeId self, Topology topology, NodeEndpoints endpoints, Keyspace store, TimeProvider time)
    {
        Self = self;
        _topology = topology;
        _endpoints = endpoints;
        _store = store;
        _time = time;
    }

    /// <inheritdoc/>
    public event Action? TopologyChanged;

    /// <inheritdoc/>
    public NodeId Self { get; private set; }

    /// <inheritdoc/>
    public Topology Topology => _topology;

    /// <inheritdoc/>
    public bool AcceptsWrites => RefusalReason is null;

    /// <inheritdoc/>
    public string? RefusalReason => NotJoined is { } reason ? $"CLUSTERDOWN {reason}" : _offered ? Joining : null;

    /// <summary>Raised on the SWIM thread when a member is suspected, and again when it is declared dead.</summary>
    internal event Action? PeerLost;

    /// <summary>Raised after CLUSTER RESET.</summary>
    internal event Action? WasReset;

    /// <summary>Where this process can be reached. The topology may still have an earlier address.</summary>
    internal NodeEndpoints Endpoints => _endpoints;

    /// <summary>For members that were heard of: whether the last news was an orderly departure.</summary>
    internal ConcurrentDictionary<NodeId, bool> HasLeft { get; } = [];

    /// <summary>Whether this node is offered to another cluster.</summary>
    internal bool IsOffered => _offered;

    /// <summary>The configured name, which the topology lacks until the node is in a cluster.</summary>
    internal string? ClusterName { get; init; }

    /// <summary>Whether this node must not serve as a cluster of its own.</summary>
    internal bool MustJoin { get; init; }

    /// <summary>This node's stored vote; null if it has no seeds.</summary>
    internal FoundingVote? FoundingVote { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Why the node serves no data model yet; null once it has joined a cluster that serves.</summary>
    internal string? NotJoined => _topology switch
    {
        var topology when topology.AwaitsRaise() =>
            "The cluster is being upgraded from an older release. Start a majority of its nodes with this release",
        { AssignedSlots: > 0 } => null,
        { Machines.Count: <= 1 } when MustJoin =>
            "This node has not joined a cluster yet. Start all of its seeds, or see its log",
        { Machines.Count: 0 } when _offered =>
            "This node has not joined the cluster that expects it yet. Start a majority of that cluster's nodes",
        var topology when topology.IsUnopened() => "The cluster is forming. Try again in a moment",
        _ => null,
    };

    /// <inheritdoc/>
    public ClusterStatistics Statistics => _swim is { } swim ? StatisticsOf(swim()) : ClusterStatistics.None;

    /// <inheritdoc/>
    public IReadOnlyList<KeyValuePair<string, string>> Consensus => _control!.Status.InfoFields;

    /// <inheritdoc/>
    public NodeHealth HealthOf(NodeId id)
    {
        id = _topology.MachineOf(id);
        if (id == Self)
        {
            return new NodeHealth(NodeLiveness.Alive);
        }

        var state = LivenessOf(id);
        var (ping, pong) = _contacts?.Invoke(id) ?? (0, 0);
        var isCutOff = IsCutOff(id);
        return new(state, ping, pong, !isCutOff && state is NodeLiveness.Alive or NodeLiveness.Suspect)
        {
            IsCutOff = isCutOff,
        };
    }

    /// <inheritdoc/>
    public async ValueTask<CommandResult> ProposeAsync(
        Func<RequestId, TopologyCommand> build, CancellationToken cancellation) =>
        await _control!.Ask(token => new ControlInput.Propose(token, build), cancellation);

    /// <inheritdoc/>
    public ValueTask<CommandResult> TakeSlotAsync(NodeId owner, int slot, NodeId to, CancellationToken cancellation) =>
        _taking!.TakeAsync(owner, slot, to, cancellation);

    /// <inheritdoc/>
    public async ValueTask<bool> ShowsAsync(ulong version, CancellationToken cancellation)
    {
        if (_topology.Version >= version)
        {
            return true;
        }

        var shown = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        void Look()
        {
            if (_topology.Version >= version)
            {
                shown.TrySetResult();
            }
        }

        TopologyChanged += Look;
        try
        {
            Look();
            await shown.Task.WaitAsync(MaxLag, _time, cancellation);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
        finally
        {
            TopologyChanged -= Look;
        }
    }

    /// <inheritdoc/>
    public async ValueTask<CommandResult> MeetAsync(string host, int port, CancellationToken cancellation)
    {
        var (peer, problem) = await PeerQuery.AskAsync(new HostPort(host, port), Dialer, MeetTimeout, _time, cancellation);
        return peer is null
            ? new CommandResult.Refused($"ERR {problem}")
            : await _control!.Ask(token => new ControlInput.Meet(token, peer.Peer), cancellation);
    }

    /// <inheritdoc/>
    public ValueTask<CommandResult> ForgetAsync(NodeId id, CancellationToken cancellation)
    {
        var now = NowMs;
        return ProposeAsync(request => new TopologyCommand.RemoveNode(request, id, now), cancellation);
    }

    /// <inheritdoc/>
    public async ValueTask<CommandResult> ResetAsync(bool hard, CancellationToken cancellation)
    {
        var now = NowMs;
        var result = await _control!.Ask(token => new ControlInput.Reset(token, hard, now), cancellation);
        if (result is CommandResult.Done)
        {
            WasReset?.Invoke();
        }

        return result;
    }

    /// <inheritdoc/>
    public ValueTask<CommandResult> HandOverAsync(CancellationToken cancellation) =>
        _handOver?.Invoke(cancellation) ?? new(new CommandResult.Refused("ERR This node does not replicate"));

    /// <inheritdoc/>
    public bool HasMajority
    {
        get
        {
            var voters = _control?.Status.Voters ?? [];
            return voters.Count == 0 || voters.Count(voter => HealthOf(voter).State != NodeLiveness.Dead) > voters.Count / 2;
        }
    }

    /// <inheritdoc/>
    public PeerDescription Describe()
    {
        var (_, self, vote) = AsSeed();
        KeyValuePair<string, string>[] founding = vote is null ? [] : [new("founding-vote", vote.ToString())];
        return new PeerDescription(
        [
            new("id", Self.ToString()),
            new("cluster-id", self.Cluster.ToString()),
            new("cluster-name", self.ClusterName),
            new("members", Invariant(self.Members)),
            new("slots", Invariant(_topology.SlotCountOf(Self))),
            new("keys", Invariant(self.Keys)),
            new("host", _endpoints.Host),
            new("resp-port", Invariant(_endpoints.RespPort)),
            new("api-port", Invariant(_endpoints.ApiPort)),
            new("gateway-port", Invariant(_endpoints.GatewayPort)),
            new("rpc-port", Invariant(_endpoints.RpcPort)),
            new("swim-port", Invariant(_endpoints.SwimPort)),
            new("line-port", Invariant(_endpoints.LineProtocolPort)),
            new(FeatureLevel.RespName, Invariant(FeatureLevel.Newest)),
            .. founding,
        ]);
    }

    /// <summary>SWIM's opinion of another member.</summary>
    internal NodeLiveness LivenessOf(NodeId id) =>
        _health.GetValueOrDefault(_topology.MachineOf(id), NodeLiveness.Unknown);

    /// <summary>Whether this node's link to a member is broken.</summary>
    internal bool IsCutOff(NodeId id) => _cutOff.ContainsKey(id);

    /// <summary>Records whether the link to a member is broken; true if that is news.</summary>
    internal bool SetCutOff(NodeId id, bool isCutOff)
    {
        var isNews = isCutOff ? _cutOff.TryAdd(id, true) : _cutOff.TryRemove(id, out _);
        if (isNews)
        {
            TopologyChanged?.Invoke();
        }

        return isNews;
    }

    /// <summary>What this node answers when it is polled as a seed.</summary>
    internal SeedAnswer AsSeed()
    {
        // The vote is read first: it is cleared only after the topology shows the cluster.
        var (vote, topology, keys) = (FoundingVote, _topology, _store.Count);
        var (name, rpc) = (ClusterName ?? topology.ClusterName, new HostPort(_endpoints.Host, _endpoints.RpcPort));
        return new SeedAnswer(
            new HostPort(_endpoints.Host, _endpoints.RespPort),
            new MeetPeer(Self, topology.ClusterId, name, topology.Machines.Count, keys, rpc),
            SeedDiscovery.Published(vote, topology, keys));
    }

    /// <summary>Connects the source to what runs it; called once, before anything asks.</summary>
    internal void Attach(ControlDriver control, Func<SwimCounters> swim)
    {
        _control = control;
        _swim = swim;
    }

    /// <summary>For the RESP ports of this cluster; null for plaintext.</summary>
    internal TlsDialer? Dialer { get; init; }

    /// <summary>How slots are taken from their owners; called once, before anything asks.</summary>
    internal void TakeThrough(SlotTaking taking) => _taking = taking;

    /// <summary>What CLUSTER FAILOVER asks on a replica; called once, before anything asks.</summary>
    internal void HandOverThrough(Func<CancellationToken, ValueTask<CommandResult>> handOver) => _handOver = handOver;

    /// <summary>Control thread: there is a new topology.</summary>
    public void Publish(Topology topology)
    {
        // A full fence, which a volatile write is not: who begins to wait at this moment either sees the new topology or is seen by the event.
        Interlocked.Exchange(ref _topology, topology);
        TopologyChanged?.Invoke();
    }

    /// <summary>Control thread: refuse or accept writes; returns how many keys there are once refusing has taken effect.</summary>
    internal long Fence(bool on)
    {
        _offered = on;
        TopologyChanged?.Invoke();
        return on ? _store.CountSettled() : 0;
    }

    /// <summary>Control thread: another cluster, possibly under another id; what was known of members is void.</summary>
    internal void Rebase(NodeId self)
    {
        Self = self;
        _health.Clear();
        TopologyChanged?.Invoke();
    }

    /// <summary>Where ping and pong times come from; called once, before anything asks.</summary>
    internal void WatchContacts(Func<NodeId, (long PingSentMs, long PongReceivedMs)> contacts) => _contacts = contacts;

    /// <summary>SWIM thread: a member's state changed.</summary>
    internal void SetHealth(NodeId id, NodeLiveness state)
    {
        _health[id] = state;
        TopologyChanged?.Invoke();
        if (state is NodeLiveness.Suspect or NodeLiveness.Dead)
        {
            PeerLost?.Invoke();
        }
    }

    private long NowMs => _time.GetUtcNow().ToUnixTimeMilliseconds();

    private static string Invariant(long value) => value.ToString(CultureInfo.InvariantCulture);

    private static ClusterStatistics StatisticsOf(SwimCounters counters) => new(
        [
            new("ping", counters.PingsSent + counters.PingRequestsSent),
            new("pong", counters.AcksSent),
            new("update", counters.GossipSent),
        ],
        [
            new("ping", counters.PingsReceived + counters.PingRequestsReceived),
            new("pong", counters.AcksReceived),
            new("update", counters.GossipReceived),
        ],
        []);
}
