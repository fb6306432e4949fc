using Google.Protobuf;
using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;
using Trefoil.Simulator.Clients;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Cluster.Messages;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Ordering;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Simulator.Nodes;

/// <summary>A machine's points: a disk that outlives its processes, and the current store and drivers.</summary>
/// <remarks>As in <c>TimeSeriesPump</c>, writes that arrive while the disk is busy share the next sync and are
/// acknowledged after it.</remarks>
#pragma warning disable CA1001 // A process that ends gives nothing back: its memory is gone, and its files are dead.
internal sealed class SimulatedPoints
#pragma warning restore CA1001
{
    public const string Database = "db";

    private const string Log = "wal/ts";

    /// <summary>A node that does not reply within this timeout counts as unreachable.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan TurnEvery = TimeSpan.FromMilliseconds(400);

    /// <summary>All nodes have this database from the start. Only <see cref="SchemaTraffic"/> uses others.</summary>
    private static readonly HybridTime Always = new(1, 0, NodeId.None);

    private readonly SimulatedNode _node;
    private readonly Simulation _world;
    private readonly Prng _random;
    private MemoryOrderedStore _ordered = new();
    private readonly PointBatch _received = new();
    private readonly List<Action> _staged = []; // what follows the next sync
    private readonly List<(PointCell Cell, PointValue Value)> _unsynced = [];
    private TimeSeriesStore? _store;
    private SealTask? _sealing;

    public SimulatedPoints(SimulatedNode node, Simulation world)
    {
        // // Separate random streams, so that points do not affect the rest of a run's draws.
        (_node, _world, _random) = (node, world, new Prng((world.Options.Seed * 64) + (ulong)node.Index + (1UL << 43)));
        Clock = new PointClock(node, world, Disk);
        Hints = new PointHints(node, world, _random.Fork());
        Comparisons = new PointComparisons(node, world, _random.Fork());
        HandOver = new PointHandOver(node);
    }

    /// <summary>Outlives every process. The ordered store is not on it and has its own checks.</summary>
    public MemoryDisk Disk { get; } = new();

    public TimeSeriesStore Store => _store ?? throw new InvalidOperationException("The node was never started.");

    public PointClock Clock { get; }

    /// <summary>The read barriers of the current process.</summary>
    public SimulatedBarriers Barriers { get; private set; } = null!;

    /// <summary>Null unless the scenario changes the schema.</summary>
    public SimulatedSchema? Schema { get; private set; }

    public PointHints Hints { get; }

    /// <summary>Anti-entropy repair with the other owners.</summary>
    public PointComparisons Comparisons { get; }

    /// <summary>The current process's progress in leaving the cluster.</summary>
    public PointHandOver HandOver { get; private set; }

    public ShardRouter Map => _world.Points.Map.Of(_node);

    /// <summary>Recovers from the disk at process start.</summary>
    /// <exception cref="OracleViolation">A point that was acknowledged as durable is missing.</exception>
    public void Start()
    {
        var disk = _world.Sabotage.PointDisk(_node, _node.Space.Limit(Disk));
        var salt = (uint)_random.Next();

        // // Frequent flushes overlap with crashes; rare ones leave more points only in the WAL.
        var options = new TimeSeriesOptions
        {
            Placement = Map.Placement,
            SegmentBytes = 8000,
            SealBytes = salt % 2 == 0 ? 1500 : 5000,
            SealBatchBytes = 1000,
            ColdAfterNs = salt % 3 == 0 ? long.MaxValue : long.MinValue, // never, or after one seal without a point
            Salt = salt,
        };
        var opened = TimeSeriesStore.Open(disk, Log, _ordered, options, new StoreHost(MayMigrate: salt % 5 > 1));
        if (opened is not StoreOpenResult.Opened { Store: var store })
        {
            throw _node.Refused(((StoreOpenResult.Refused)opened).Refusal);
        }

        (_store, _sealing, HandOver) = (store, null, new PointHandOver(_node));
        _staged.Clear();
        _unsynced.Clear();
        Clock.Start();
        store.Begin(Always);
        store.Stage(new StoreChange.CreateDatabase(Database), Always);
        store.Commit();
        _world.Points.Oracle.Started(_node);
        Hints.Start(disk);
        Barriers = new(_node, RangeKind.TimeSeries, _random.Fork());
        Schema = _world.Schema is null ? null : new(_node, _random.Fork());
        Comparisons.Start();
        After(TurnEvery * _random.Fraction(), Turn);
    }

    /// <summary>The result takes the store of this machine, which must be down then, back to now, or empties it.</summary>
    public Action PrepareRollback(bool empties)
    {
        var putBack = OldFiles.Copy(Disk, Log, _ordered, empties);
        return () =>
        {
            _ordered = putBack();
            _world.Points.Oracle.RolledBack(_node);
        };
    }

    /// <summary>Ends the process. <paramref name="mode"/> decides which unsynced data survives.</summary>
    public void Crash(CrashMode mode)
    {
        Disk.Crash(_random, mode);
        _ordered.Crash();
    }

    /// <summary>Reports whether the store has the schema log up to an index, or gets it in time.</summary>
    public void ReachSchema(ulong index, Action<bool> reached)
    {
        if (SchemaRound.IsBehind(Store, index))
        {
            Schema!.Run(round => round.Await(index, Patience, isReached => After(TimeSpan.Zero, () => reached(isReached))));
        }
        else
        {
            reached(true);
        }
    }

    /// <summary>Stores points from another node and replies once they are durable.</summary>
    public void Take(StorePointsRequest request, Action<StorePointsResponse> taken) =>
        ReachSchema(request.SchemaIndex, hasSchema => Take(request, hasSchema, taken));

    private void Take(StorePointsRequest request, bool hasSchema, Action<StorePointsResponse> taken)
    {
        if (!hasSchema || request.Writes.Count == 0)
        {
            taken(new() { Outcomes = { request.Writes.Select(_ => new PointOutcome { Status = PointStatus.Busy }) } });
            return;
        }

        var (outcomes, waiting) = (new PointOutcome[request.Writes.Count], request.Writes.Count);
        for (var i = 0; i < outcomes.Length; i++)
        {
            var (place, write) = (i, request.Writes[i]);
            if (GroupBatch.Is(write.Points.Span))
            {
                MergeGroups(write, outcome => Done(place, outcome));
                continue;
            }

            var own = PointWrite.Parser.ParseFrom(write.ToByteArray()); // The store marks the points that it refuses.
            if (PointCalls.Load(own, Clock.WallMs, _received) is not PointStatus.Stored and var refusal)
            {
                Done(place, new PointOutcome { Status = refusal });
                continue;
            }

            Clock.Observe(write.Version);
            Merge(write, _received, outcome => Done(place, outcome));
        }

        void Done(int place, PointOutcome outcome)
        {
            outcome.SchemaIndex = Store.SchemaIndex;
            outcomes[place] = outcome;
            if (--waiting == 0)
            {
                taken(new StorePointsResponse { Outcomes = { outcomes } });
            }
        }
    }

    /// <summary>Merges points into the store and reports the outcome once they are durable.</summary>
    public void Merge(PointWrite write, PointBatch batch, Action<PointOutcome> merged)
    {
        _unsynced.AddRange(write.Database == Database ? PointValues.Of(batch, write.Version, Map.Placement) : []);
        var result = Store.Merge(write.Database, write.RetentionPolicy, batch, _world.Sabotage.PointVersion(_node, write.Version));
        AfterSync(() => merged(PointMessages.Journaled(write, PointMessages.Write(result), Barriers.Stored)));
    }

    /// <summary>Drops a shard that its owners hold, unless it has changed since the repair.</summary>
    public void LetGo(Shard shard, ulong digest)
    {
        Sync();
        var (now, isDropped) = (Clock.Read(), true); // If the disk fails, the drop may have reached it.
        try
        {
            isDropped = Store.LetGo(shard.Id, digest, now);
            Store.Commit();
        }
        finally
        {
            if (isDropped)
            {
                _world.Points.Oracle.Dropped(_node, shard);
            }
        }
    }

    /// <summary>Calls another node. Exactly one reply arrives: null on a timeout or if no node is there.</summary>
    public void Ask<T>(ShardNode? peer, long bytes, Action<SimulatedPoints, Action<T?>> question, Action<T?> answered)
        where T : class
    {
        var (life, isOpen, asked) = (_node.Life, true, peer is null ? null : _world.Points.Map.At(peer));
        if (asked is not null)
        {
            _world.Network.Call(_node.Index, asked.Index, bytes, Arrive);
        }

        After(Patience, () => Once(null));

        void Arrive()
        {
            if (asked.Up && _world.Points.Map.AnswersPeers(asked))
            {
                asked.Points.After(TimeSpan.Zero, () => question(asked.Points, Reply));
            }
            else
            {
                Reply(null);
            }
        }

        void Reply(T? answer) => _world.Network.Call(asked.Index, _node.Index, SyncSizes.Of(answer), () => Once(answer));

        void Once(T? answer)
        {
            if (life == _node.Life && isOpen && !_node.PostponedWhilePaused(() => Once(answer)))
            {
                isOpen = false;
                _node.Keys.Guarded(() => answered(answer));
            }
        }
    }

    /// <summary>Runs an action later in this process, but not while it is paused. A disk failure ends it.</summary>
    public void After(TimeSpan delay, Action action) => SimulatedKeys.InLife(_node, _world, delay, () => _node.Keys.Guarded(action));

    private void MergeGroups(PointWrite write, Action<PointOutcome> merged)
    {
        if (PointCalls.IsAhead(write, Clock.WallMs))
        {
            merged(new PointOutcome { Status = PointStatus.ClockAhead });
            return;
        }

        Clock.Observe(write.Version);
        _unsynced.AddRange(write.Database == Database ? PointValues.OfGroups(write.Points.Memory, Map.Placement) : []);
        var result = Store.MergeGroups(PointMessages.Read(write));
        AfterSync(() => merged(PointMessages.Write(result)));
    }

    /// <summary>Commits what is staged with the next sync, and then runs an action.</summary>
    public void AfterSync(Action then)
    {
        _staged.Add(then);
        if (_staged.Count == 1)
        {
            After(_node.SyncTime(), Commit);
        }
    }

    /// <summary>A drop that is staged shows in the catalog at once, but in the sums only after its commit.</summary>
    public bool IsCommitted => _staged.Count == 0;

    private void Sync()
    {
        Store.Commit();
        _world.Points.Oracle.Kept(_node, _unsynced);
        _unsynced.Clear();
    }

    private void Commit()
    {
        Sync();
        Action[] staged = [.. _staged];
        _staged.Clear();
        Array.ForEach(staged, then => then());
    }

    private void Turn()
    {
        After(TurnEvery, Turn);
        Schema?.Turn();
        Hints.Turn();
        Comparisons.Turn();
        HandOver.Check();
        if (_sealing is null && Store.WantsSeal && Store.CanSeal)
        {
            _sealing = Store.BeginSeal();
            After(_random.Between(TimeSpan.Zero, TurnEvery), () =>
            {
                _sealing.Run();
                _world.Counts.Add(SimulationCounts.Progress.PointsSealed);
                After(_random.Between(TimeSpan.Zero, TurnEvery), () =>
                {
                    Store.EndSeal(_sealing, Clock.Read());
                    Sync();
                    _sealing = null;
                });
            });
        }
    }

    /// <summary>A process that may not migrate, or use the newest format, leaves that to a later one.</summary>
    private sealed record StoreHost(bool MayMigrate) : IStoreHost
    {
        public bool MayInlineVersions => MayMigrate;

        public long CatalogLimit => long.MaxValue;

        public long MemtableLimit => long.MaxValue;

        public void CountMemtable(long bytes)
        {
        }

        public bool HasPeers => true;

        public bool ReportsRivals => true;

        public bool IsReclaiming => false;
    }
}
