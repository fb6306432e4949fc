using Trefoil.Client;
using Trefoil.Http;
using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Blocking;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Diagnostics;
using Trefoil.KeyValue.Dispatch;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Eviction;
using Trefoil.KeyValue.Migration;
using Trefoil.KeyValue.PubSub;
using Trefoil.KeyValue.Relay;
using Trefoil.KeyValue.Scripting;
using Trefoil.KeyValue.Scripting.Functions;
using Trefoil.KeyValue.Server.Admin;
using Trefoil.KeyValue.Settings;
using Trefoil.KeyValue.Tracking;
using Trefoil.Primitives;
using Trefoil.Security;

namespace Trefoil.KeyValue.Server;

/// <summary>Composes the services that all connections share, and runs their periodic work.</summary>
/// <remarks>It has no sockets: a transport opens connections, feeds them and calls <see cref="Tick"/>.</remarks>
internal sealed class KeyValueServer : IDisposable
{
    private readonly StandaloneExit _standaloneExit;
    private readonly AuthorityWatch _authority;
    private volatile bool _shutdownCalledOff;
    private (ClusterView? View, ulong? Lsn) _ticked;
    private int _members = 1; // among which the backlog was last divided

    /// <summary>A server over <paramref name="store"/>, with its topology from <paramref name="cluster"/>.</summary>
    /// <remarks>Without a <paramref name="storage"/>, keys are not persisted.</remarks>
    public KeyValueServer(
        Keyspace store, IClusterSource cluster, TimeProvider time, ServerSettings settings, Prng random,
        KeyStorage? storage = null)
    {
        var member = Member = new(store, cluster, time, settings)
        {
            Storage = storage,
            RunId = $"{random.Next():x16}{random.Next():x16}{(uint)random.Next():x8}",
        };
        var (access, inFlight) = (settings.Access ?? AccessControl.Open(time), (Migrations = new(time)).InFlight);
        StartedMs = NowMs;
        store.Clock.Advance(StartedMs);
        Clients = new() { Forget = Forget };
        Statistics = new(time);
        Diagnostics = new(time);
        Diagnostics.LimitsChanged();
        Pause = new(time);
        Busy = new(member);
        Blocked = new(Busy, inFlight);
        Holds = new(member, inFlight);
        Memory = new(member, Clients, Holds, Diagnostics.Latency);
        Memory.BoundOutput(); // Clients may come before the first tick.
        if (member.Settings.Password.Length > 0)
        {
            access.SetRequirePass(member.Settings.Password);
        }

        Guard = new(member, Clients, Monitors, PubSub, access);
        Tracking = new(member, Clients, Guard.MayRead);
        Publishes = new(member, Statistics, access);
        member.Messages.Dropped += () => Statistics.Dropped(1);
        Events = new(Member, PubSub);
        Primary = WatchPrimary();
        Handover = new(member);
        Unowned = new(member);
        Dispatcher = new(
            member, new Router(member, Holds), Guard, Statistics, Memory, Monitors, Busy, Pause, Holds, inFlight,
            Tracking,
            Diagnostics, new AdminAudit(access.Audit, name => ConfigTable.Find(name) is not null));
        Scripts = new(member, host =>
            new(member, Guard, Statistics, Memory, Monitors, Busy, Dispatcher, host, Connect("lua", "", () => { })));
        Functions = new(member, Busy, Scripts);
        Schedule = storage is null ? null : new(storage, settings, store);
        Import = storage is null ? null : new(member, Memory, Schedule!, storage);
        Shared = new(this);
        Table = CommandTable.Build(AllCommands.Of(this));
        _authority = new(member);
        _standaloneExit = new(member, Pause, () => Connect("", "", () => { }));
        Events.Follow(member.FullMap);
        member.ViewChanging += Events.Follow;
        member.ViewChanged += _authority.ViewChanged;
        cluster.TopologyChanged += member.Refresh;
    }

    /// <summary>Raised for each fault in a command or connection. That connection is closed.</summary>
    public event Action<Exception>? Faulted;

    public Keyspace Store => Member.Store;

    /// <summary>Null if keys are not persisted.</summary>
    public KeyStorage? Storage => Member.Storage;

    public IClusterSource Cluster => Member.Cluster;

    public TimeProvider Time => Member.Time;

    public ServerSettings Settings => Member.Settings;

    /// <summary>The state of replication, which its driver publishes.</summary>
    public ReplicationView Replication => Member.Replication;

    /// <summary>The first LSN and the size of the backlog for replicas; null while none is kept.</summary>
    public (ulong FirstLsn, long Bytes)? Backlog =>
        Store.Log is { KeepsBacklog: true } log ? (log.FirstLsn, log.BacklogBytes) : null;

    /// <summary>The state of slot migrations, which their driver publishes.</summary>
    public MigrationView Moves => Member.Moves;

    /// <summary>Whether this node may answer for its slots.</summary>
    public ServingGate Gate
    {
        get => Member.Gate;
        init
        {
            Member.Gate = value;
            Primary = WatchPrimary();
        }
    }

    public CommandTable Table { get; }

    public ClientRegistry Clients { get; }

    public ServerStatistics Statistics { get; }

    /// <summary>40 hex digits, new at every start.</summary>
    public string RunId => Member.RunId;

    /// <summary>When the server was created, in milliseconds since 1970.</summary>
    public long StartedMs { get; }

    /// <summary>Wall clock, in milliseconds since 1970.</summary>
    public long NowMs => Member.NowMs;

    /// <summary>The transport's name, for INFO's multiplexing_api.</summary>
    public string Transport { get; internal set => (field, Primary.HasPort) = (value, value.Length > 0); } = "";

    /// <summary>Called if a WAL write fails. It must end the process, so that nothing is acknowledged.</summary>
    public Action<IOException> DiskFailed { get => Member.DiskFailed; init => Member.DiskFailed = value; }

    /// <summary>Called for every change of <c>maxmemory</c>, in bytes.</summary>
    public Action<long> MaxMemoryChanged { get; init; } = _ => { };

    /// <summary>Called by SHUTDOWN; if null, SHUTDOWN is refused.</summary>
    public Action? StopRequested { get; init; }

    internal ShardMember Member { get; }

    internal Tls? Tls { get => Member.Tls; init => (Member.Tls, Migrations.Links.Dialer) = (value, value?.Dialer); }

    internal Action<string> Warn { get => Member.Warn; set => Member.Warn = value; }

    /// <summary>The node's own settings, which CONFIG GET shows too.</summary>
    internal IReadOnlyList<ConfigParameter> HostParameters { get; init; } = [];

    /// <summary>Where CONFIG REWRITE writes; if null, it is refused.</summary>
    internal RewrittenSettings? Rewritten { get; set; }

    internal CommandThreads Threads { get; set; } = new(1);

    /// <summary>Set by a transport with a fixed number of threads.</summary>
    internal Action ReplaceStuckThreads { get; set; } = static () => { };

    /// <summary>A SHUTDOWN is waiting for its snapshot.</summary>
    internal bool ShutdownInProgress { get; set; }

    /// <summary>SHUTDOWN ABORT arrived while a SHUTDOWN was waiting.</summary>
    internal bool ShutdownCalledOff { get => _shutdownCalledOff; set => _shutdownCalledOff = value; }

    /// <summary>False after DEBUG SET-ACTIVE-EXPIRE 0: expired keys are removed only when they are accessed.</summary>
    internal bool ExpiresActively { get; set; } = true;

    /// <summary>True after DEBUG PAUSE-CRON 1. What the cluster and the WAL depend on continues.</summary>
    internal bool PausesHousekeeping { get; set; }

    internal Dispatcher Dispatcher { get; }

    internal Guard Guard { get; }

    internal CommandDiagnostics Diagnostics { get; }

    internal Monitors Monitors { get; } = new();

    internal MemoryLimit Memory { get; }

    internal DiskLimit Disk => field ??= new(Member);

    internal ClientPause Pause { get; }

    internal BlockedCommands Blocked { get; }

    internal SlotHolds Holds { get; }

    internal SlotHandover Handover { get; }

    internal Migrations Migrations { get; }

    internal UnownedKeys Unowned { get; }

    internal PubSubHub PubSub { get; } = new();

    internal PublishLinks Publishes { get; }

    internal KeyEventPublisher Events { get; }

    internal TrackingTable Tracking { get; }

    internal PrimaryWatch Primary { get; private init; }

    internal BusyScripts Busy { get; }

    internal ScriptHost Scripts { get; }

    internal FunctionLibraries Functions { get; }

    internal SnapshotSchedule? Schedule { get; }

    internal KeyImport? Import { get; }

    internal SharedSettings Shared { get; }

    /// <summary>Whether CONFIG SET may have run on another key member of this process or cluster.</summary>
    internal bool HasNewSettings => Member.Group.IsBehind(Member) || Shared.IsBehind;

    /// <summary>Periodic work: expiry, idle clients, output limits. Call it about ten times a second.</summary>
    public void Tick()
    {
        if (HasNewSettings)
        {
            ApplyNewSettings();
        }

        Housekeep();
        Member.CommitLog();
    }

    /// <summary>Sets a parameter as CONFIG SET does, before the first client. Returns the error, or null.</summary>
    public string? Configure(string name, string value)
    {
        if (ConfigTable.Find(name) is not { Apply: not null } parameter)
        {
            return "no such parameter";
        }

        if (parameter.Check(this, value) is { } problem)
        {
            return problem;
        }

        parameter.Set(this, value);
        return null;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Cluster.TopologyChanged -= Member.Refresh;
        Member.Dispose();
        Pause.Dispose();
        Functions.Dispose();
        Publishes.Dispose();
        Migrations.Dispose();
        Scripts.Dispose();
    }

    /// <summary>Creates a client and its command loop. The caller adds it to <see cref="Clients"/>.</summary>
    /// <remarks>If the client must be relayed, <paramref name="dialer"/> makes the socket; by default TCP.
    /// Without <paramref name="shared"/>, the connection cannot carry the clients of a relay.</remarks>
    internal CommandLoop Open(
        string address, string localAddress, Action abort, RelayDialer? dialer = null, ISharedLinks? shared = null)
    {
        var client = Connect(address, localAddress, abort);
        var route = new RelayRoute(client, Guard, Primary, Gate, dialer ?? TcpDialer(), shared, Time);
        client.Route = route;
        return new(client, Member, Guard, Statistics, Memory, Monitors, Busy, Dispatcher, route);
    }

    /// <summary>Makes the sockets of relays, with <paramref name="connector"/> or else the runtime's sockets.</summary>
    internal RelayDialer TcpDialer(SocketConnector? connector = null) => _ =>
    {
        if (Descriptors.MayConnect())
        {
            return new TcpRelaySocket(Time, Tls?.Dialer, connector);
        }

        Statistics.RejectedConnections++;
        return null;
    };

    /// <summary>While the disk hangs, no I/O thread writes to it, and one that is stuck is replaced.</summary>
    internal void SetDiskStalled(bool isStalled)
    {
        Member.DiskHangs = isStalled;
        Store.Log?.IsStalled = isStalled;
        if (isStalled)
        {
            ReplaceStuckThreads();
        }
    }

    /// <summary>Call it only while no command runs.</summary>
    internal void ApplyNewSettings()
    {
        ConfigCommands.CatchUp(this);
        Shared.CatchUp();
    }

    /// <summary>As <see cref="Tick"/>, without touching the disk.</summary>
    /// <returns>False if the next tick may be late: there is no client, no change, and no work left over.</returns>
    internal bool Housekeep()
    {
        var (now, start) = (NowMs, Time.GetTimestamp());
        Store.Clock.Advance(now);
        Gate.Tick(Time.GetTimestamp());
        Holds.Tick(Time.GetTimestamp());
        if (!Pause.IsOn && ExpiresActively && !PausesHousekeeping && Gate.MayRun && !Store.KeepsExpired)
        {
            // While writes are paused or wait at the gate, keys do not expire either.
            var began = Time.GetTimestamp();
            Store.ExpireCycle(now, TimeSpan.FromMilliseconds(2), Time);
            Diagnostics.Latency.Observe(
                LatencyMonitor.ExpireCycle, (long)Time.GetElapsedTime(began).TotalMilliseconds, now);
        }

        Statistics.Sample(now);
        Diagnostics.Traffic.Tick(Cluster.Topology, Cluster.Self);
        Busy.Tick();
        if (!PausesHousekeeping)
        {
            Memory.Tick(now);
            Clients.Tick(Settings, PubSub.Any, now);
        }

        if (Replication.Status is { LacksCopies: true })
        {
            Clients.CloseHeld(ParkedCommands.MaxWait);
            Member.Messages.DropOlderThan(ParkedCommands.MaxWait);
        }

        Member.Messages.DeliverReleased();
        Guard.Sweep();
        Primary.Tick();
        _authority.Tick();
        PubSub.DropMoved(Member.View);
        Blocked.DropMoved();
        if (!Pause.IsOn)
        {
            ReadyKeys.ServeWoken(Member);
        }

        Scripts.Shared.Tick();
        Publishes.Tick();
        Member.Published.Tick(now);
        Shared.Tick();
        if (Member.Group.Count != _members)
        {
            _members = Member.Group.Count;
            Store.Log?.BacklogLimit = Member.BacklogBytes;
        }

        Store.Log?.LetBacklogGrowTo(Memory.SpareForBacklog);
        Store.Log?.Tick(now);
        Import?.Tick(now);
        Unowned.Tick();
        _standaloneExit.Tick();
        Migrations.Links.Tick();
        Schedule?.Tick(now / 1000);

        // Work with a time budget takes at least 2 ms if some of it is left.
        (var before, _ticked) = (_ticked, (Member.View, Store.Log?.LastLsn));
        return Clients.Count > 0 || _ticked.Lsn is null || before != _ticked
            || Time.GetElapsedTime(start) >= TimeSpan.FromMilliseconds(1);
    }

    internal void Report(Exception fault)
    {
        Statistics.Faults++;
        Faulted?.Invoke(fault);
    }

    private PrimaryWatch WatchPrimary() => new(Member, Cluster, Gate, Clients, Time);

    private Connection Connect(string address, string localAddress, Action abort) =>
        new(address, localAddress, abort, Member, Clients, Statistics, Busy)
        {
            Authenticated = !Guard.NeedsLogin,
            Context = { Host = this, Commands = Table },
        };

    private void Forget(Connection client)
    {
        Tracking.Stop(client);
        PubSub.Forget(client);
        Monitors.Remove(client);
    }
}
