using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Trefoil.Client;
using Trefoil.Consensus.Membership;
using Trefoil.ControlPlane;
using Trefoil.ControlPlane.Seeds;
using Trefoil.Hosting.Gossip;
using Trefoil.Http;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Node.Configuration;
using Trefoil.Node.Drivers.Control;
using Trefoil.Node.Drivers.Peers;
using Trefoil.Node.Lifetime;
using Trefoil.Node.Security;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Storage.Files;

namespace Trefoil.Node.Cluster;

/// <summary>A node's control plane: identity, Raft log, peer transport, SWIM and control thread.</summary>
internal sealed class ControlHosting(
    NodeConfig config, ILogger log, TimeProvider time, Stack<Func<ValueTask>> stops, ControlNode core, ControlStore store)
{
    private const string LostIdentityAdvice =
        " Keep the data directory, which may hold the only copy of some data. If 'trefoil cluster check' on another "
        + "node finds nothing unavailable, start this node with a new, empty data_dir.";

    private readonly bool _startsEmpty = core.Identity.Cluster.IsNone;

    public required IDisk Disk { get; init; }

    public required NodeSecurity Security { get; init; }

    public required Prng Random { get; init; }

    public required Keyspace Keys { get; init; }

    public required ConsensusClusterSource Source { get; init; }

    /// <summary>The newest topology on disk, with the committed part of the log applied.</summary>
    public required Topology Stored { get; init; }

    public required ChosenSettings Chosen { get; init; }

    /// <summary>The node's state before any component ran.</summary>
    public (Topology First, NodeId Self, uint Boot) AtStart { get; } =
        (core.Topology, core.Identity.Node, core.Identity.BootEpoch);

    public HostPort Address => new(Source.Endpoints.Host, Source.Endpoints.RpcPort);

    /// <summary>Set by <see cref="Start"/>, as are the next three.</summary>
    public ControlDriver Control { get; private set; } = null!;

    public PeerTransport Transport { get; private set; } = null!;

    public Departure Departure { get; private set; } = null!;

    /// <summary>The running key members by id, and the node's own under <see cref="NodeId.None"/>.</summary>
    public ConcurrentDictionary<NodeId, IShardRole> Roles { get; } = [];

    public LinkWatch Links { get; private set; } = null!;

    /// <summary>Whether a member announced its shutdown, as opposed to being declared dead. Any thread.</summary>
    public Func<NodeId, bool> HasLeft { get; private set; } = static _ => false;

    /// <summary>Locks the data directory and reads the control plane's state. Opens no socket.</summary>
    public static (ControlHosting? Hosting, StartFailure? Failure) Open(
        NodeConfig config, NodeSecurity security, ILogger log, TimeProvider time, Stack<Func<ValueTask>> stops)
    {
        var random = new Prng(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)));
        if (DataDirectory.Open(config.DataDir, out var failure) is not { } directory)
        {
            return (null, failure);
        }

        stops.Push(Shutdown.Step(directory.Dispose));
        SideLog.SetAsideMarked(config.DataDir, log, time);
        var opened = ControlStore.OpenAt(directory.Disk, config.ClusterName, random, time.GetUtcNow().ToUnixTimeSeconds());
        if (opened is not ControlOpenResult.Opened { Store: var store, Restore: var restore })
        {
            return (null, StartFailure.Failed(((ControlOpenResult.Refused)opened).Refusal
                + (AtomicFile.Read(directory.Disk, "identity") is AtomicFileResult.Corrupt ? LostIdentityAdvice : "")));
        }

        var endpoints = Announcement.Of(config);
        var core = new ControlNode(ControlOf(config, time), restore, endpoints, config.Zone, random.Fork(), TimeSpan.Zero);
        var agreed = ControlRecovery.TopologyOf(restore); // replays the log, so an unknown entry refuses the start
        if (config.ProblemWith(agreed.SettingOf("replication_ack")) is { } problem)
        {
            return (null, StartFailure.Configuration(problem));
        }

        NodeLog.Starting(log, Build.Version, restore.Identity.Node.ToString(), config.ClusterName, config.DataDir);
        NodeLog.Recovered(log, core.Topology.Version, restore.Log?.Entries.Count ?? 0, restore.Log?.TornBytes ?? 0);
        var keys = new Keyspace();
        var source = new ConsensusClusterSource(core.Identity.Node, core.Topology, endpoints, keys, time)
        {
            ClusterName = config.ClusterName,
            MustJoin = config.MustJoin,
            Dialer = security.Tls?.Dialer,
            FoundingVote = config.HasOtherSeeds ? FoundingVote.Load(directory.Disk) : null,
        };
        if (config.HasOtherSeeds && source.FoundingVote is null)
        {
            return (null, StartFailure.Failed($"The file '{FoundingVote.FileName}' in '{config.DataDir}' is damaged. "
                + "Make sure that all other seeds are up, delete the file and start again."));
        }

        if (core.IsOffered)
        {
            source.Fence(true);
        }

        var hosting = new ControlHosting(config, log, time, stops, core, store)
        {
            Disk = directory.Disk,
            Random = random,
            Security = security,
            Keys = keys,
            Source = source,
            Stored = agreed,
            Chosen = new(config, agreed, restore.Log),
        };
        return (hosting, null);
    }

    /// <summary>Binds every socket before any thread runs, so a port in use leaves no half-started node.</summary>
    /// <param name="takesLeases">While false, no key member serves as a primary, or expires a key. Any thread.</param>
    public StartFailure? Start(Func<bool> takesLeases)
    {
        var bind = IPAddress.Parse(config.Bind);
        var (control, swim) = ((ControlDriver?)null, (SwimDriver?)null);
        var transport = PeerTransport.Listen(
            config.ClusterName, Security.Peers, new IPEndPoint(bind, config.RpcPort), Receive, out var problem);
        if (transport is null)
        {
            return StartFailure.Failed(problem!);
        }

        stops.Push(Shutdown.Step(transport.Dispose));
        transport.DescriptorCeiling = Descriptors.PeerCeiling;
        transport.Unreadable = (what, peer) => NodeLog.PeerUnreadable(log, what, peer?.ToString());
        var binding = SwimSockets.Bind(bind, config.SwimPort);
        if (binding is not SwimBinding.Bound { Sockets: var sockets })
        {
            return StartFailure.Failed($"{((SwimBinding.Refused)binding).Message} (swim_port)");
        }

        // Start SWIM, then the control thread. Each notifies the next, but never before that one exists.
        var identity = core.Identity;
        var swimCore = new Swim(
            Timing.Swim(config), identity.Node, SwimAddress(Source.Endpoints), config.ClusterName, identity.Cluster,
            identity.BootEpoch, Random.Fork());
        var health = new MemberHealth(log, Source, time, config.ClusterName);
        swim = SwimDriver.Start(
            swimCore, sockets, new SwimDriverConfig { Security = Security.Peers, Unreadable = transport.Unreadable },
            health.Notice, time);
        stops.Push(Shutdown.Step(() => swim.Stop(TimeSpan.FromSeconds(1))));
        health.Watch(swim);
        HasLeft = id => swim.Snapshot.Members.Any(member => member.Id == id && member.State == MemberState.Left);
        control = new ControlDriver(core, store, transport, Address, CallbacksOf(swim, takesLeases), new BootTime());
        health.Attach(input => control.Post(input));
        transport.Unreachable = address =>
        {
            control.Post(new ControlInput.Unreachable(address));
            foreach (var (_, role) in Roles)
            {
                role.ReportUnreachable(address);
            }
        };
        Source.Attach(control, () => swim.Snapshot.Counters);
        control.Start();
        stops.Push(Shutdown.Step(control.Dispose));
        (Control, Transport, Departure) = (control, transport, new(Source, control, time));
        Links = new(Source, swim, swimCore.Config.ProbeTimeout, log, time)
        {
            MissedPrimaries = () => Roles.Select(role => role.Value.MissedPrimary).OfType<NodeId>(),
        };
        Links.Start();
        stops.Push(Links.DisposeAsync);
        return null;

        void Receive(PeerIdentity from, ControlMessage message)
        {
            control?.Post(new ControlInput.Peer(from, message));
            if (Source.LivenessOf(from.Node) is NodeLiveness.Dead or NodeLiveness.Unknown
                && Source.Topology.Find(Source.Topology.MachineOf(from.Node)) is { } member)
            {
                swim?.Post(membership => membership.Reach(member.Id, SwimAddress(member.Endpoints)));
            }
        }
    }

    /// <summary>Lets the node take slots from their owners. Call it before a RESP port opens.</summary>
    /// <param name="password">What the RESP ports of this cluster ask for; empty if nothing.</param>
    public void TakeSlotsWith(Func<string> password)
    {
        var login = new ClusterClientOptions
        {
            Password = password,
            NodePassword = Security.Access.NodePassword,
            Dialer = Source.Dialer,
            IsLocal = true,
        };
        var links = new ConnectionPool(login, time);
        stops.Push(links.DisposeAsync);
        Source.TakeThrough(new SlotTaking(Source, links, log, time));
    }

    /// <summary>Completes when a node that may found by itself has done so, or has begun to join a cluster, and when a
    /// lone node of an older release has raised its level.</summary>
    public async Task AwaitFoundingAsync(CancellationToken cancellation)
    {
        var founds = config.Bootstrap && !config.MustJoin && _startsEmpty;
        var decided = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Source.TopologyChanged += Look;
        try
        {
            Look();
            await decided.Task.WaitAsync(cancellation);
        }
        finally
        {
            Source.TopologyChanged -= Look;
        }

        void Look()
        {
            var topology = Source.Topology;
            var isFounding = founds && topology.Machines.Count == 0 && Source.AcceptsWrites;
            var isRaising = topology.Machines.Count == 1 && topology.AwaitsRaise() && !Source.IsOffered;
            if (!isFounding && !isRaising)
            {
                decided.TrySetResult();
            }
        }
    }

    private static HostPort SwimAddress(NodeEndpoints endpoints) => new(endpoints.Host, endpoints.SwimPort);

    private static ControlConfig ControlOf(NodeConfig config, TimeProvider time) => new()
    {
        Bootstrap = config.Bootstrap && !config.MustJoin,
        FoundingWait = TimeSpan.FromMilliseconds(config.FoundingWaitMs),
        HasSeeds = config.HasOtherSeeds,
        FencedKinds = Enum.GetValues<RangeKind>(),
        Settings = [.. ChosenSettings.Of(config), .. config.RangeSettings],
        Raft = Timing.Raft(config),
        FoundingLeaseMs = config.LeaseMs,
        FoundingLevel = config.FeatureLevel,
        IsManaged = config.IsManaged,
        IsSharded = config.IsSharded,
        Shards = config.Shards,
        StartedAtMs = time.GetUtcNow().ToUnixTimeMilliseconds(),
    };

    private ControlCallbacks CallbacksOf(SwimDriver swim, Func<bool> takesLeases) => new()
    {
        Published = topology =>
        {
            Chosen.Observe(topology);
            Source.Publish(topology);
        },
        Fence = Source.Fence,
        Rebased = Source.Rebase,
        Gossip = swim.Post,
        Leased = (lease, promised, until) =>
            (takesLeases() ? Roles.GetValueOrDefault(lease.Member) : null)?.TakeLease(lease.Epoch, promised, until),
        Note = (what, detail) => ProtocolLog.Write(log, Source.Topology, what, detail),
        Refused = warning => NodeLog.RaftRefused(log, warning),
        Late = late => NodeLog.Late(log, late.TotalMilliseconds),
        Fatal = error => Shutdown.AtOnce(log, error),
    };
}
