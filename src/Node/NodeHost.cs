using System.Net;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Trefoil.ControlPlane;
using Trefoil.ControlPlane.Seeds;
using Trefoil.Drivers;
using Trefoil.Drivers.Control;
using Trefoil.Drivers.Peers;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Replication;
using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.Store;
using Trefoil.Membership;
using Trefoil.Node.Assertions;
using Trefoil.Node.Cluster;
using Trefoil.Node.Configuration;
using Trefoil.Node.Migrations;
using Trefoil.Node.Replicas;
using Trefoil.Node.TimeSeries;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;
using Trefoil.Storage;

namespace Trefoil.Node;

/// <summary>The composition root: one node, built by hand from top to bottom, then started; stopped in the reverse order.</summary>
public sealed class NodeHost : IAsyncDisposable
{
    private readonly ILogger _log;
    private readonly Stack<Func<ValueTask>> _stops;

    private NodeHost(ILogger log, Stack<Func<ValueTask>> stops, IClusterSource cluster)
    {
        _log = log;
        _stops = stops;
        Cluster = cluster;
    }

    /// <summary>The cluster as this node sees it.</summary>
    public IClusterSource Cluster { get; }

    /// <summary>Completes when a client said SHUTDOWN: whoever owns this host disposes it.</summary>
    public required Task StopRequested { get; init; }

    /// <summary>Starts a node; on failure everything already started is stopped again and the failure says why.</summary>
    public static async Task<(NodeHost? Host, StartFailure? Failure)> StartAsync(
        NodeConfig config, ILoggerFactory logs, TimeProvider time, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(config);
        ArgumentNullException.ThrowIfNull(logs);
        if ((config.PlacementProblem ?? Timing.Problem(config)) is { } problem)
        {
            return (null, StartFailure.Configuration(problem));
        }

        var stops = new Stack<Func<ValueTask>>();
        var stopRequested = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var log = logs.CreateLogger("trefoil");
        var (map, place, failure) = ((ClusterFile?)null, (ClusterPlace?)null, (StartFailure?)null);
        try
        {
            if (config.ClusterFile.Length > 0)
            {
                (map, config, failure) = await StaticNode.ReadAsync(config, log, cancellation);
            }

            if (failure is null)
            {
                (place, failure) = map is not null
                    ? await StaticNode.StartAsync(map, config, log, time, stops, () => stopRequested.TrySetResult(), cancellation)
                    : await StartMemberAsync(config, log, time, stops, () => stopRequested.TrySetResult(), cancellation);
            }

            failure ??= await NodeGateway.StartAsync(config, place!.Cluster, log, time, stops);
            failure ??= await TimeSeriesHosting.StartAsync(config, place!, log, time, error => StopAtOnce(log, error), stops, cancellation);
        }
        catch (IOException error)
        {
            // A full disk, for one: starting writes too.
            failure = StartFailure.Failed($"data_dir '{config.DataDir}' cannot be used: {error.Message}");
        }
        catch (UnknownFormat unknown)
        {
            failure = StartFailure.Failed($"data_dir '{config.DataDir}': {unknown.Message}");
        }

        var host = new NodeHost(log, stops, place?.Cluster!) { StopRequested = stopRequested.Task };
        if (failure is not null)
        {
            await host.DisposeAsync();
            return (null, failure);
        }

        if (host.Cluster is ConsensusClusterSource member)
        {
            StartupNotices.Watch(config, member, log, Ready);
        }
        else
        {
            Ready();
        }

        return (host, null);

        void Ready() =>
            NodeLog.Ready(log, At(config, config.RespPort), At(config, config.RpcPort), At(config, config.SwimPort));
    }

    /// <summary>Stops listening, says goodbye to the members, closes the log, gives the directory back.</summary>
    public async ValueTask DisposeAsync()
    {
        NodeLog.Stopping(_log);
        while (_stops.TryPop(out var stop))
        {
            await stop();
        }
    }

    /// <summary>A node of a cluster that agrees by consensus.</summary>
    private static async Task<(ClusterPlace?, StartFailure?)> StartMemberAsync(
        NodeConfig config, ILogger log, TimeProvider time, Stack<Func<ValueTask>> stops, Action stopRequested, CancellationToken cancellation)
    {
        if (!IPAddress.TryParse(config.Bind, out var bind))
        {
            return (null, StartFailure.Configuration(BindIs(config.Bind)));
        }

        if (!IsName(config.ClusterName, SwimLimits.MaxClusterNameBytes) || !IsName(config.Announced, SwimLimits.MaxHostBytes))
        {
            return (null, StartFailure.Configuration(NamesAre));
        }

        // What is on disk: the directory is ours alone from here on.
        var random = new Prng(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)));
        if (DataDirectory.Open(config.DataDir, out var failure) is not { } directory)
        {
            return (null, failure);
        }

        stops.Push(Stop(directory.Dispose));
        var opened = ControlStore.Open(directory.Disk, config.ClusterName, random);
        if (opened is not ControlOpenResult.Opened { Store: var store, Restore: var restore })
        {
            return (null, StartFailure.Failed(((ControlOpenResult.Refused)opened).Refusal));
        }

        // The control plane's core, and the source through which the key-value leaf sees it.
        var endpoints = EndpointsOf(config);
        var core = new ControlNode(ControlOf(config, time), restore, endpoints, config.Zone, random.Fork(), TimeSpan.Zero);
        var agreed = ControlRecovery.TopologyOf(restore); // replays the log, so an unknown entry refuses the start
        if (config.ProblemWith(agreed.SettingOf("replication_ack")) is { } problem)
        {
            return (null, StartFailure.Configuration(problem));
        }

        NodeLog.Starting(log, Version, restore.Identity.Node.ToString(), config.ClusterName, config.DataDir);
        NodeLog.Recovered(log, core.Topology.Version, restore.Log?.Entries.Count ?? 0, restore.Log?.TornBytes ?? 0);
        var keys = new Keyspace();
        if (SourceOf(config, core, keys, directory.Disk, log, time, stops) is not { } source)
        {
            return (null, StartFailure.Failed($"The file '{FoundingVote.FileName}' in '{config.DataDir}' is damaged. "
                + "Make sure that all other seeds are up, delete the file and start again."));
        }

        // The gate is shut until the shard's core opens it, and a lease holds.
        var gate = new ServingGate();
        var start = (core.Topology, restore.Identity.Node, restore.Identity.BootEpoch);
        (var assertions, failure) = await AssertionHosting.ListenAsync(
            config, bind, log, () => ClusterViews.Of(source, config.HasOtherSeeds), stops, cancellation);
        var (control, transport) = ((ControlDriver?)null, (PeerTransport?)null);
        failure ??= StartControl(config, bind, log, time, random, core, store, source, gate, stops, out control, out transport);
        if (failure is null)
        {
            await source.ShowsAsync(config.IsManaged && !config.MustJoin ? 1UL : 0, cancellation); // founded, with slots
            failure = await KeyHosting.ServeAsync(
                config, bind, log, directory.Disk, keys, source, gate, time, random, stops, stopRequested,
                server => StartShard(
                    server, source, control!, transport!, config.ClusterName, new HostPort(config.Announced, config.RpcPort), start, log, stops),
                cancellation);
        }

        return failure is not null
            ? (null, failure)
            : await MeetOthersAsync(config, log, time, random, directory.Disk, assertions, source, control!, transport!, stops, cancellation);
    }

    /// <summary>The cluster as the data models see it; null if the stored founding vote is damaged.</summary>
    private static ConsensusClusterSource? SourceOf(
        NodeConfig config, ControlNode core, Keyspace keys, IDisk disk, ILogger log, TimeProvider time,
        Stack<Func<ValueTask>> stops)
    {
        var source = new ConsensusClusterSource(core.Identity.Node, core.Topology, EndpointsOf(config), keys, time)
        {
            ClusterName = config.ClusterName,
            MustJoin = config.MustJoin,
            FoundingVote = config.HasOtherSeeds ? FoundingVote.Load(disk) : null,
        };
        var links = new OwnerLinks(() => source.Password(), time);
        stops.Push(links.DisposeAsync);
        source.TakeThrough(new SlotTaking(source, links, log, time));
        if (core.IsOffered)
        {
            source.Fence(true);
        }

        return config.HasOtherSeeds && source.FoundingVote is null ? null : source;
    }

    /// <summary>Recovers the assertions, answers calls of other nodes, and goes to meet those that this one was told of.</summary>
    private static async Task<(ClusterPlace?, StartFailure?)> MeetOthersAsync(
        NodeConfig config, ILogger log, TimeProvider time, Prng random, IDisk disk, AssertionHosting? assertions, ConsensusClusterSource source,
        ControlDriver control, PeerTransport transport, Stack<Func<ValueTask>> stops, CancellationToken cancellation)
    {
        var calls = await PeerCalls.ServeAsync(config, transport, log, time, stops, cancellation);
        if (assertions?.Recover(calls, disk, source, time, random.Fork(), error => StopAtOnce(log, error), stops) is { } failure)
        {
            return (null, failure);
        }

        // Only who can serve its assertions is given ranges.
        control.Post(new ControlInput.KeepsRanges(RangeKind.Assertions, assertions is not null));
        if (config.HasOtherSeeds)
        {
            var meeting = new SeedMeeting(config, source, control, disk, log, time);
            stops.Push(meeting.DisposeAsync);
            meeting.Start(random.Fork());
        }

        return (new ClusterPlace(source, calls) { KeepTimeSeries = KeepTimeSeries }, null);

        void KeepTimeSeries(bool keeps, ShardPlacement? placement) => control.Post(new ControlInput.KeepsRanges(RangeKind.TimeSeries, keeps) { Placement = placement });
    }

    /// <summary>What this node does for its shard's slots: their copies, and their moves to other shards and from them.</summary>
    private static ShardReplication StartShard(
        KeyValueServer server, ConsensusClusterSource source, ControlDriver control, PeerTransport transport, string clusterName, HostPort self,
        (Topology First, NodeId Self, uint Boot) start, ILogger log, Stack<Func<ValueTask>> stops)
    {
        var migrations = SlotMigrations.Start(server, source, control, transport, clusterName, self, log, reason => StopFollowing(log, reason));
        stops.Push(Stop(migrations.Dispose));
        return ShardReplication.Start(
            server, source, control, transport, clusterName, self, start, log, migrations, reason => StopFollowing(log, reason));
    }

    internal static string BindIs(string bind) => $"bind must be an IP address of this machine, not '{bind}'";

    private static string NamesAre => "cluster_name and announce_host must be visible ASCII characters, "
        + $"at most {SwimLimits.MaxClusterNameBytes} and {SwimLimits.MaxHostBytes} of them";

    /// <summary>The threads between the nodes: every socket is bound before any of them runs, so a port in use is not half a node.</summary>
    private static StartFailure? StartControl(
        NodeConfig config, IPAddress bind, ILogger log, TimeProvider time, Prng random, ControlNode core, ControlStore store,
        ConsensusClusterSource source, ServingGate gate, Stack<Func<ValueTask>> stops, out ControlDriver? started, out PeerTransport? transport)
    {
        ControlDriver? control = started = null;
        transport = PeerTransport.Listen(
            config.ClusterName, config.Secret, new IPEndPoint(bind, config.RpcPort),
            (from, message) => control?.Post(new ControlInput.Peer(from, message)), out var problem);
        if (transport is null)
        {
            return StartFailure.Failed(problem!);
        }

        stops.Push(Stop(transport.Dispose));
        transport.Unreadable = (what, peer) => NodeLog.PeerUnreadable(log, what, peer?.ToString());
        var binding = SwimSockets.Bind(bind, config.SwimPort);
        if (binding is not SwimBinding.Bound { Sockets: var sockets })
        {
            return StartFailure.Failed($"{((SwimBinding.Refused)binding).Message} (swim_port)");
        }

        // SWIM, then the control thread: each tells the next, and none is told before it is there.
        var identity = core.Identity;
        var swimCore = new Swim(
            Timing.Swim(config), identity.Node, new HostPort(config.Announced, config.SwimPort), config.ClusterName,
            identity.Cluster, identity.BootEpoch, random.Fork());
        var health = new MemberHealth(log, source, time, config.ClusterName, input => control?.Post(input));
        var swim = SwimDriver.Start(
            swimCore, sockets, new SwimDriverConfig { Secret = config.Secret, Unreadable = transport.Unreadable },
            health.Notice, time);
        stops.Push(Stop(() => swim.Stop(TimeSpan.FromSeconds(1))));
        health.Watch(swim);
        var gossip = new SwimCommands(swim, source);
        control = started = new ControlDriver(
            core, store, transport, new HostPort(config.Announced, config.RpcPort), CallbacksOf(log, source, gossip, gate), new BootTime());
        transport.Unreachable = address => control.Post(new ControlInput.Unreachable(address));
        source.Attach(control, () => swim.Snapshot.Counters);
        gossip.Join(SwimAddressesOf(core.Topology, identity.Node));
        control.Start();
        stops.Push(Stop(control.Dispose));
        return null;
    }

    /// <summary>After a failed write or sync nobody knows what the disk holds: nothing more may be acknowledged.</summary>
    internal static void StopAtOnce(ILogger log, Exception error)
    {
        if (error is UnknownFormat)
        {
            NodeLog.Unsupported(log, error.Message);
            Environment.FailFast($"trefoil: {error.Message}");
        }

        NodeLog.DiskFailed(log, error.Message);
        Environment.FailFast($"trefoil: disk failure: {error.Message}");
    }

    private static void StopFollowing(ILogger log, string reason)
    {
        NodeLog.CannotFollow(log, reason);
        Environment.FailFast($"trefoil: replication: {reason}");
    }

    private static ControlCallbacks CallbacksOf(ILogger log, ConsensusClusterSource source, SwimCommands gossip, ServingGate gate) => new()
    {
        Published = source.Publish,
        Fence = source.Fence,
        Gossip = gossip.Perform,
        Leased = (_, until) => gate.Lease(until),
        Note = (what, detail) => NodeLog.Control(log, what.ToString(), detail),
        Late = late => NodeLog.Late(log, late.TotalMilliseconds),
        Fatal = error => StopAtOnce(log, error),
    };

    private static ControlConfig ControlOf(NodeConfig config, TimeProvider time) => new()
    {
        Bootstrap = config.Bootstrap && !config.MustJoin,
        Settings = SettingsOf(config),
        Raft = Timing.Raft(config),
        FoundingLeaseMs = config.LeaseMs,
        FoundingLevel = config.FeatureLevel,
        IsManaged = config.IsManaged,
        IsSharded = config.Sharded,
        StartedAtMs = time.GetUtcNow().ToUnixTimeMilliseconds(),
    };

    private static Setting[] SettingsOf(NodeConfig config) =>
    [
        new("replication_mode", config.ReplicationMode), new("replication_ack", config.ReplicationAck), .. config.RangeSettings,
    ];

    internal static NodeEndpoints EndpointsOf(NodeConfig config) => new(
        config.Announced, config.AnnounceHostname, config.RespPort, config.ApiPort, config.GatewayPort, config.RpcPort,
        config.SwimPort, config.LineProtocolPort);

    private static List<HostPort> SwimAddressesOf(Topology topology, NodeId self) =>
    [
        .. topology.Nodes
            .Where(node => node.Id != self)
            .Select(node => new HostPort(node.Endpoints.Host, node.Endpoints.SwimPort)),
    ];

    internal static Func<ValueTask> Stop(Action action) => () =>
    {
        action();
        return ValueTask.CompletedTask;
    };

    private static bool IsName(string text, int most) =>
        text.Length > 0 && text.Length <= most && text.All(character => character is > ' ' and <= '~');

    private static string At(NodeConfig config, int port) => new HostPort(config.Bind, port).ToString();

    internal static string Version => typeof(NodeHost).Assembly.GetName().Version?.ToString(3) ?? "0.0.0";
}
