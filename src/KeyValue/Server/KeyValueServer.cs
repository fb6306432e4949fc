using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Blocking;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Commands.Server;
using Trefoil.KeyValue.Connections;
using Trefoil.KeyValue.Diagnostics;
using Trefoil.KeyValue.Migration;
using Trefoil.KeyValue.Persistence;
using Trefoil.KeyValue.PubSub;
using Trefoil.KeyValue.Relay;
using Trefoil.KeyValue.Replication;
using Trefoil.KeyValue.Scripting;
using Trefoil.KeyValue.Scripting.Functions;
using Trefoil.KeyValue.SlotMigration;
using Trefoil.KeyValue.Store;
using Trefoil.KeyValue.Tracking;
using Trefoil.Primitives;
using Trefoil.Security;

namespace Trefoil.KeyValue.Server;

/// <summary>What all connections share: the store, the cluster view, the command table, settings, clients, statistics.</summary>
/// <remarks>Knows no socket: a transport makes <see cref="Connection"/>s, feeds their <see cref="CommandLoop"/> and calls <see cref="Tick"/>.</remarks>
public sealed class KeyValueServer : IDisposable
{
    private readonly Lock _viewLock = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly StandaloneExit _standaloneExit;
    private readonly AuthorityWatch _authority;
    private volatile ClusterView _view;
    private volatile bool _shutdownCalledOff;

    /// <summary>A server over <paramref name="store"/>, seen in the cluster as <paramref name="cluster"/> says.</summary>
    /// <remarks><paramref name="storage"/> is what keeps the store's keys; null: a cache that forgets.</remarks>
    public KeyValueServer(
        Keyspace store, IClusterSource cluster, TimeProvider time, ServerSettings settings, Prng random, KeyStorage? storage = null)
    {
        ArgumentNullException.ThrowIfNull(random);
        Store = store;
        Cluster = cluster;
        (Time, HasSystemTimestamps) = (time, time == TimeProvider.System);
        Settings = settings;
        Storage = storage;
        Schedule = storage is null ? null : new SnapshotSchedule(storage, settings);
        RunId = $"{random.Next():x16}{random.Next():x16}{(uint)random.Next():x8}";
        StartedMs = NowMs;
        Table = CommandTable.Served();
        Guard = new Guard(this, settings.Access ?? AccessControl.Open(time));
        Dispatcher = new Dispatcher(this);
        Handover = new SlotHandover(this);
        Migrations = new Migrations(time);
        Holds = new SlotHolds(this);
        Statistics = new ServerStatistics(time);
        Memory = new MemoryLimit(this);
        Replication = new ReplicationView(time);
        Moves = new MigrationView(time);
        Store.Clock.Advance(StartedMs);
        Pause = new ClientPause(time);
        Busy = new BusyScripts(this);
        Functions = new FunctionLibraries(this);
        Scripts = new ScriptHost(this);
        Publishes = new PublishLinks(this);
        Events = new KeyEventPublisher(store, PubSub);
        Published = new PublishedSettings(this);
        Import = storage is null ? null : new KeyImport(this, storage);
        Unowned = new UnownedKeys(this);
        Primary = new PrimaryWatch(this);
        Tracking = new TrackingTable(this);
        _authority = new AuthorityWatch(this);
        _standaloneExit = new StandaloneExit(this);
        SlowLimitsChanged();
        _view = ClusterView.Of(cluster, settings.RequiresFullCoverageIn(cluster.Topology));
        (Store.Hidden, Store.IsStandalone) = (_view.Hidden, _view.IsStandalone);
        Events.Follow(_view.Topology);
        HoldsCopy = _view.IsReplica;
        FullMap = _view.Topology;
        cluster.TopologyChanged += Refresh;
    }

    public Keyspace Store { get; }

    /// <summary>What keeps the keys; null for a cache that forgets.</summary>
    public KeyStorage? Storage { get; }

    public IClusterSource Cluster { get; }

    public TimeProvider Time { get; }

    /// <summary>False if <see cref="Time"/> is a virtual clock.</summary>
    internal bool HasSystemTimestamps { get; init; }

    public ServerSettings Settings { get; }

    public CommandTable Table { get; }

    /// <summary>For the RESP port and for connections to other nodes; null for plaintext.</summary>
    internal Tls? Tls
    {
        get;
        init => (field, Migrations.Links.Dialer) = (value, value?.Dialer);
    }

    public ClientRegistry Clients { get; } = new();

    /// <summary>Where replication stands; told by whoever drives it.</summary>
    public ReplicationView Replication { get; }

    public ServerStatistics Statistics { get; }

    /// <summary>40 hex digits, new at every start.</summary>
    public string RunId { get; }

    /// <summary>When the server was made, milliseconds since 1970.</summary>
    public long StartedMs { get; }

    /// <summary>Told that the log cannot be written: whoever hears it ends the process, for nothing may be acknowledged any more.</summary>
    public Action<IOException> DiskFailed { get; init; } = failure => Environment.FailFast($"trefoil: disk failure: {failure.Message}");

    /// <summary>Told about every fault in a command or connection; the connection is closed, the server goes on.</summary>
    public event Action<Exception>? Faulted;

    /// <summary>What carries the bytes, for INFO's multiplexing_api.</summary>
    public string Transport { get; internal set; } = "";

    /// <summary>Set by the transport.</summary>
    internal IoThreads Threads { get; set; } = new(1);

    /// <summary>Told about every change of <c>maxmemory</c>, in bytes.</summary>
    public Action<long> MaxMemoryChanged { get; init; } = _ => { };

    /// <summary>Logs what an operator must know, from any thread.</summary>
    internal Action<string> Warn { get; set; } = _ => { };

    /// <summary>Asks the process to end (SHUTDOWN); null: nobody can.</summary>
    public Action? StopRequested { get; init; }

    /// <summary>Ends the process without a clean stop, which would log or save half of a script's effects.</summary>
    internal Action Halt { get; set; } = () => Environment.Exit(0);

    /// <summary>A SHUTDOWN is waiting for its snapshot.</summary>
    internal bool ShutdownInProgress { get; set; }

    /// <summary>SHUTDOWN ABORT came while one was waiting.</summary>
    internal bool ShutdownCalledOff
    {
        get => _shutdownCalledOff;
        set => _shutdownCalledOff = value;
    }

    /// <summary>What is stored, within its limit.</summary>
    internal MemoryLimit Memory { get; }

    /// <summary>Wall clock, milliseconds since 1970.</summary>
    public long NowMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    internal long NowMicros => (Time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

    /// <summary>The last topology in which every slot had an owner, else the newest: what CLUSTER SLOTS shows while the map has holes.</summary>
    internal Sharding.Topology FullMap { get; private set; }

    /// <summary>Whether this node may answer for its slots.</summary>
    public ServingGate Gate { get; init; } = ServingGate.AlwaysOpen();

    /// <summary>What is stored here is a copy of another node's keys, or what is left of one: nobody loses anything when it goes.</summary>
    internal bool HoldsCopy { get; set; }

    internal SnapshotSchedule? Schedule { get; }

    internal Dispatcher Dispatcher { get; }

    internal Guard Guard { get; }

    /// <summary>Commands that took long.</summary>
    internal CommandLog SlowLog { get; } = new();

    internal CommandTraffic Traffic { get; } = new();

    /// <summary>As <see cref="SlowTicks"/>, for <see cref="CommandTraffic.Note"/>.</summary>
    internal long NoticeBytes { get; private set; }

    /// <summary>Whatever took long.</summary>
    internal LatencyMonitor Latency { get; } = new();

    /// <summary>Ticks from which a command is looked at by <see cref="NoteSlow"/>: the lower of two limits, so that one comparison is all it costs.</summary>
    internal long SlowTicks { get; private set; }

    /// <summary>
    /// To be called when a limit of <see cref="SlowLog"/>, <see cref="Traffic"/> or <see cref="Latency"/> has changed.
    /// </summary>
    internal void SlowLimitsChanged()
    {
        NoticeBytes = Traffic.NoticeBytes;
        var micros = Traffic.CountsSlots ? 0
            : Math.Min(SlowLog.Limit,
                Latency.ThresholdMs is > 0 and < long.MaxValue / 1000 and var ms ? ms * 1000 : long.MaxValue);
        SlowTicks = micros > long.MaxValue / Time.TimestampFrequency ? long.MaxValue : micros * Time.TimestampFrequency / 1_000_000;
    }

    /// <summary>A command took <see cref="SlowTicks"/> or longer; its arguments are still in the context.</summary>
    internal void NoteSlow(CommandContext context, CommandSpec spec, long ticks)
    {
        var micros = ticks * 1_000_000 / Time.TimestampFrequency;
        var now = NowMs;
        Latency.Observe(spec.Has(CommandFlags.Fast) ? LatencyMonitor.FastCommand : LatencyMonitor.Command, micros / 1000, now);
        SlowLog.Note(context, spec, micros, now);
        Traffic.NoteTime(context, spec, micros);
    }

    internal SlotHandover Handover { get; }

    internal Migrations Migrations { get; }

    /// <summary>Slots whose commands wait for another owner.</summary>
    internal SlotHolds Holds { get; }

    /// <summary>Where the migrations of slots stand; told by whoever drives them.</summary>
    public MigrationView Moves { get; }

    /// <summary>The ways of published messages to other nodes.</summary>
    internal PublishLinks Publishes { get; }

    /// <summary>Parameters of this node that others act on, and theirs.</summary>
    internal PublishedSettings Published { get; }

    internal KeyImport? Import { get; }

    internal UnownedKeys Unowned { get; }

    /// <summary>Where the clients of a standalone cluster belong.</summary>
    internal PrimaryWatch Primary { get; }

    /// <summary>CLIENT PAUSE.</summary>
    internal ClientPause Pause { get; }

    /// <summary>Scripts that run for long.</summary>
    internal BusyScripts Busy { get; }

    internal ScriptHost Scripts { get; }

    internal FunctionLibraries Functions { get; }

    /// <summary>MONITOR.</summary>
    internal Monitors Monitors { get; } = new();

    /// <summary>Commands that wait for keys or time.</summary>
    internal BlockedCommands Blocked { get; } = new();

    internal PubSubHub PubSub { get; } = new();

    /// <summary>Keyspace notifications.</summary>
    internal KeyEventPublisher Events { get; }

    internal TrackingTable Tracking { get; }

    /// <summary>Where CONFIG REWRITE writes; null: nowhere.</summary>
    internal RewrittenSettings? Rewritten { get; set; }

    /// <summary>False after DEBUG SET-ACTIVE-EXPIRE 0: expired keys go only when somebody meets them.</summary>
    internal bool ExpiresActively { get; set; } = true;

    /// <summary>True after DEBUG PAUSE-CRON 1. What the cluster and the WAL depend on goes on.</summary>
    internal bool PausesHousekeeping { get; set; }

    /// <summary>Set by the transport, if its threads are few.</summary>
    internal Action ReplaceStuckThreads { get; set; } = static () => { };

    /// <summary>Cancelled when the server is disposed.</summary>
    internal CancellationToken Stopping => _stopping.Token;

    /// <summary>The cluster, prepared for requests; as new as <see cref="IClusterSource.Topology"/>.</summary>
    internal ClusterView View => ReferenceEquals(_view.Topology, Cluster.Topology) ? _view : Renew();

    /// <summary>False once a newer view has been prepared. Cheaper than comparing with <see cref="View"/>, and enough under a slot's lock.</summary>
    internal bool IsCurrent(ClusterView view) => ReferenceEquals(view, _view);

    /// <summary>Housekeeping, about ten times a second on the I/O thread: expiry, idle clients, output limits.</summary>
    public void Tick()
    {
        Housekeep();
        CommitLog();
    }

    /// <summary>The disk hangs, or answers again. Meanwhile no I/O thread writes to it, and one that is stuck is replaced.</summary>
    internal void SetDiskStalled(bool isStalled)
    {
        Store.Log?.IsStalled = isStalled;
        if (isStalled)
        {
            ReplaceStuckThreads();
        }
    }

    /// <summary>As <see cref="Tick"/>, without touching the disk.</summary>
    internal void Housekeep()
    {
        var now = NowMs;
        Store.Clock.Advance(now);
        Gate.Tick(Time.GetTimestamp());
        Holds.Tick(Time.GetTimestamp());
        if (!Pause.IsOn && ExpiresActively && !PausesHousekeeping && Gate.MayRun && !Store.IsInImportMode)
        {
            // While writes are paused, or wait at the gate, nothing changes by itself either.
            var began = Time.GetTimestamp();
            Store.ExpireCycle(now, TimeSpan.FromMilliseconds(2), Time);
            Latency.Observe(LatencyMonitor.ExpireCycle, (long)Time.GetElapsedTime(began).TotalMilliseconds, now);
        }

        Statistics.Sample(now);
        Traffic.Tick(Cluster.Topology, Cluster.Self);
        Busy.Tick();
        if (!PausesHousekeeping)
        {
            Memory.Tick(now);
            Clients.Tick(this, now);
        }

        Guard.Sweep();
        Primary.Tick();
        _authority.Tick();
        PubSub.DropMoved(View);
        Blocked.DropMoved();
        if (!Pause.IsOn)
        {
            ReadyKeys.ServeWoken(this);
        }

        Publishes.Tick();
        Published.Tick(now);
        Store.Log?.Tick(now);
        Import?.Tick(now);
        Unowned.Tick();
        _standaloneExit.Tick();
        Migrations.Links.Tick();
        Schedule?.Tick(now / 1000);
    }

    /// <summary>Hands the records of this round to the kernel, before the replies of the round leave.</summary>
    internal void CommitLog()
    {
        try
        {
            Store.Log?.Commit();
        }
        catch (IOException failure)
        {
            DiskFailed(failure);
            throw;
        }
    }

    internal void Report(Exception fault)
    {
        Statistics.Faults++;
        Faulted?.Invoke(fault);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Cluster.TopologyChanged -= Refresh;
        _stopping.Cancel();
        _stopping.Dispose();
        Pause.Dispose();
        Functions.Dispose();
        Publishes.Dispose();
        Migrations.Dispose();
        Scripts.Dispose();
    }

    /// <summary>Sets a parameter as CONFIG SET does, before anybody uses the server; null, or what is wrong with the value.</summary>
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

    internal void Refresh()
    {
        Renew();
        if (!Gate.MayRun)
        {
            Gate.Recheck();
        }
    }

    private ClusterView Renew()
    {
        lock (_viewLock)
        {
            var view = ClusterView.Of(Cluster, Settings.RequiresFullCoverageIn(Cluster.Topology));
            // Another cluster's map is no map of this one: a node that was reset or absorbed starts over.
            if (view.Topology.AssignedSlots == HashSlot.Count || FullMap.AssignedSlots < HashSlot.Count || view.Topology.ClusterId != FullMap.ClusterId)
            {
                FullMap = view.Topology;
            }

            Store.Log?.Timeline?.Viewed(view.Topology, view.Self, Store.LastLsn);
            (Store.Hidden, Store.IsStandalone) = (view.Hidden, view.IsStandalone);
            Events.Follow(view.Topology);
            HoldsCopy = view.IsReplica || (HoldsCopy && view.Topology.SlotCountOf(view.Self) == 0);
            var before = _view;
            _view = view;
            _authority.ViewChanged(before, view);
            return view;
        }
    }
}
