using System.Text;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Engine.Log;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Replication;
using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.Settings;
using Trefoil.KeyValue.SlotMigration;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Sharding;
using Trefoil.Storage.Files;

namespace Trefoil.Simulator.Nodes;

/// <summary>A machine's key-value engine, wired as in NodeHost: a disk that outlives its processes, and the current
/// process's store, WAL, snapshots and server.</summary>
/// <remarks>World events replace threads: the WAL syncs when the disk allows, and a snapshot is written or loaded in a
/// single event. The engine's notifications arrive in a later event, as through an inbox. A disk failure ends the
/// process.</remarks>
#pragma warning disable CA1001 // A process that ends gives nothing back: its memory is gone, and its files are dead.
internal sealed class SimulatedKeys(SimulatedMember member, Simulation world, Prng random)
#pragma warning restore CA1001
{
    /// <summary>First token of a member's requests to the control core; above the operators' tokens.</summary>
    public const ulong FirstToken = 1UL << 62;

    private static readonly TimeSpan SyncEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WatchLinksEvery = TimeSpan.FromSeconds(1.5);

    private readonly SimulatedNode _node = member.Node;
    private readonly MachineTime _time = new(() => member.Node.Clock.Now, () => member.Node.Clock.WallMs, member.After);
    private KeyStorage? _storage;
    private KeyValueServer? _server;
    private KeyReplica? _replica;
    private KeyMigration? _slots;
    private SimulatedCluster? _cluster;
    private ulong _lastToken = FirstToken + member.FirstToken;
    private ulong _saved;
    private int _boots;
    private bool _inWork;
    private IOException? _walFailure;
    private bool _syncWanted;

    /// <summary>Outlives every process.</summary>
    public MemoryDisk Disk { get; } = new();

    /// <summary>The current process's server. <see cref="SimulatedNode.Connections"/> has its connections.</summary>
    public KeyValueServer Server => _server ?? throw NeverStarted();

    /// <summary>The replication core's view of the keys and their WAL.</summary>
    public KeyReplica Replica => _replica ?? throw NeverStarted();

    /// <summary>The migration core's view of the keys and their WAL.</summary>
    public KeyMigration Slots => _slots ?? throw NeverStarted();

    public SimulatedCluster Cluster => _cluster ?? throw NeverStarted();

    public Keyspace Store => Server.Store;

    public KeyStorage Storage => _storage ?? throw NeverStarted();

    /// <summary>This machine's wall clock, in milliseconds since 1970.</summary>
    public long NowMs => _node.Clock.WallMs;

    /// <summary>True if the gate is open and the lease is valid now.</summary>
    public bool Answers => member.Up && !_node.IsPaused && _server is { Gate.IsServing: true };

    /// <summary>Whether promises hold by its own clock, even if it is paused.</summary>
    /// <remarks>A stopped clock is mistaken about that. The clients' histories show whether the node acts on it.</remarks>
    public bool IsFresh => _server is { Gate.IsFresh: true } && !_node.Clock.WasStopped;

    public ulong NextToken() => ++_lastToken;

    /// <summary>Recovers from the disk at process start.</summary>
    /// <exception cref="OracleViolation">The disk is unusable although no damage was injected.</exception>
    public void Start(Topology first, bool offered)
    {
        (_saved, _inWork, _syncWanted, _walFailure) = (0, false, false, null);

        // One key per slice, so that writes fall between the slices of a migration.
        var keys = new Keyspace(random.Next()) { SliceLimits = new(Work: 1, LargeBytes: 64, Pauses: false) };
        var options = new KeyStorageOptions
        {
            Sync = world.Plan.Sync,
            Follows = true,
            SegmentBytes = world.Plan.SegmentBytes,
            Background = Background,
            PageCache = $"boot {_boots}",
        };
        var opened = KeyStorage.Open(world.Sabotage.KeyDisk(_node, _node.Space.Limit(Disk)), options, keys, random.Fork(), _time);
        if (opened is not KeyStorageResult.Opened { Storage: var storage })
        {
            throw _node.Refused(((KeyStorageResult.Refused)opened).Refusal);
        }

        _storage = storage;
        world.Sabotage.Opened(storage.Log);
        world.Counts.Add(SimulationCounts.Progress.Replayed, storage.Recovery.Records);
        world.Note("keys", member.Index, -1, storage.Log.LastLsn, $"{storage.Recovery.Keys} keys, log to {storage.Log.LastLsn}, {storage.Recovery.TornBytes} bytes torn");
        world.Oracles.Shards.Started(member, storage.Log.LastLsn, storage.Mark.Mark);
        _cluster = new SimulatedCluster(member, first);
        _cluster.Fence(offered);
        _cluster.HandOver = token => member.Replica.Post(new ReplicaInput.HandOverAsked(token, member.Id));
        var settings = new ServerSettings { SavePoints = [], ReplicationBacklogBytes = world.Plan.BacklogBytes, RequireFullCoverage = false };
        var gate = new ServingGate(() => world.Sabotage.LeaseClock(_node, _node.Clock.Now).Ticks, TaskCreationOptions.None);
        _server = new KeyValueServer(keys, _cluster, _time, settings, random.Fork(), storage) { Gate = gate, DiskFailed = Fail };
        storage.Log.Wanted = SyncWanted;
        _replica = new KeyReplica(_server, member.Replica.Post, (name, work) => Background(name, work));
        _slots = new KeyMigration(_server);
        Relay(_server);
        _server.Migrations.Links.Connector = (host, port) => new VirtualTargetLink(world, _node, host, port);
        member.Connections.Started(_server);
        world.Atomicity?.CheckAll(_node, isServing: false);
        Repeat(SyncEvery, () => Sync(isDue: true));
        Repeat(world.Plan.SnapshotEvery, Save);
    }

    /// <summary>Lets the server relay its clients, as a node's does.</summary>
    private void Relay(KeyValueServer server)
    {
        server.Primary.HasPort = true;
        if (world.Lifecycle is { IsStandalone: true })
        {
            server.Primary.ExpectsStandalone = true;
            Repeat(WatchLinksEvery, Cluster.WatchLinks);
        }
    }

    /// <summary>Takes a snapshot only if something changed, as save points do.</summary>
    private void Save()
    {
        var last = Storage.Log.LastLsn;
        if (last != _saved && Storage.Snapshots.TryStart(isRewrite: false, out _))
        {
            _saved = last;
        }
    }

    public void Crash(CrashMode mode)
    {
        if (!world.Options.Shards)
        {
            return;
        }

        Disk.Crash(random, mode);
        _boots += mode == CrashMode.KeepAll ? 0 : 1;
        member.Connections.Crashed();
    }

    /// <summary>Runs engine code; false if a disk failure ended the process.</summary>
    public bool Guarded(Action action)
    {
        var life = _node.Life;
        try
        {
            action();
        }
        catch (IOException failure) when (_node.Life == life)
        {
            Fail(failure);
        }
        catch (IOException)
        {
            // // The code that first hit the failure has already ended the process.
        }

        return _node.Life == life;
    }

    /// <summary>Runs FLUSHALL if this node is serving.</summary>
    public void Empty()
    {
        if (Answers)
        {
            Guarded(() =>
            {
                Store.Clear();
                Server.Member.CommitLog();
            });
        }
    }

    /// <summary>The store's contents key by key, for failure messages.</summary>
    public IReadOnlyList<string> Contents()
    {
        var lines = new List<string>();
        InFull(() => Store.VisitAll(
            long.MinValue, entry => lines.Add($"{Encoding.Latin1.GetString(entry.Key)}@{entry.ExpireAtMs} {entry.Type} {KeyDigest.OfValue(entry)}")));
        return lines;
    }

    /// <summary>An order-independent digest of the whole store, including expired keys.</summary>
    public string Digest()
    {
        var digest = "";
        InFull(() => digest = KeyDigest.OfAll(Store, long.MinValue).ToString());
        return digest;
    }

    /// <summary>Unhides migrating slots during the action: which are hidden depends on the node's map.</summary>
    private void InFull(Action look)
    {
        var hidden = Store.Hidden;
        Store.Hidden = null;
        look();
        Store.Hidden = hidden;
    }

    private static InvalidOperationException NeverStarted() => new("The node was never started.");

    /// <summary>Simulates a background thread. Its work runs in one event, or when a caller waits for it.</summary>
    private Action Background(string name, Action work)
    {
        var done = false;
        void Run()
        {
            if (!done)
            {
                done = true;
                _inWork = true;
                work();
                _inWork = false;
                (var failure, _walFailure) = (_walFailure, null);
                if (failure is not null)
                {
                    throw failure;
                }
            }
        }

        var delay = random.Between(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(60));
        After(_node.Hang.Left + delay, () => Guarded(Run));
        return Run;
    }

    private void SyncWanted()
    {
        if (_inWork)
        {
            SyncForWork();
        }
        else if (!_syncWanted)
        {
            _syncWanted = true;
            After(_node.SyncTime(), () => Guarded(() =>
            {
                _syncWanted = false;
                Sync(isDue: false);
            }));
        }
    }

    /// <summary>A failure here is the WAL thread's, and ends the process even if the waiting work catches it.</summary>
    private void SyncForWork()
    {
        if (_walFailure is not null)
        {
            throw _walFailure;
        }

        try
        {
            Sync(isDue: false);
        }
        catch (IOException failure)
        {
            _walFailure = failure;
            throw;
        }
    }

    /// <summary>Does the WAL thread's work until none is left: roll, sync, delete.</summary>
    private void Sync(bool isDue)
    {
        if (_node.Hang.IsOn && !_inWork)
        {
            SyncWanted();
            return;
        }

        for (var due = isDue && world.Plan.Sync == SyncPolicy.EverySecond; Storage.Log.Begin(due) is { } task; due = false)
        {
            task.Run();
            Storage.Log.End(task);
        }
    }

    private void Fail(IOException failure)
    {
        world.Note("disk", _node.Index, -1, 0, failure.Message);
        world.Counts.Add(SimulationCounts.Fault.DiskFailure);
        world.Faults.CrashAndRestart(_node);
    }

    private void Repeat(TimeSpan every, Action action) => After(every, () =>
    {
        if (Guarded(action))
        {
            Repeat(every, action);
        }
    });

    private void After(TimeSpan delay, Action action) => member.After(delay, action);

    /// <summary>Runs an action later in the current process, but not while it is paused.</summary>
    internal static void InLife(SimulatedNode node, Simulation world, TimeSpan delay, Action action)
    {
        var life = node.Life;
        world.Queue.At(world.Now + delay, () =>
        {
            if (node.Up && node.Life == life && !node.PostponedWhilePaused(action))
            {
                action();
            }
        });
    }
}
