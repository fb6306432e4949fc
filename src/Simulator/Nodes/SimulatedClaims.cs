using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Store;
using Trefoil.Assertions.Sync;
using Trefoil.Consensus.Membership;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding.Ranges;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;

namespace Trefoil.Simulator.Nodes;

/// <summary>A machine's assertions: a disk that outlives its processes, and the current process's store, hints, writes
/// and anti-entropy repair.</summary>
/// <remarks>Staged records are committed after the disk's sync time and acknowledged only then.</remarks>
#pragma warning disable CA1001 // A process that ends gives nothing back: its memory is gone, and its files are dead.
internal sealed class SimulatedClaims
#pragma warning restore CA1001
{
    private const string Directory = "wal/assertions";

    /// <summary>A peer that does not reply within this timeout counts as unreachable.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly SimulatedNode _node;
    private readonly Simulation _world;
    private readonly Prng _random;
    private MemoryOrderedStore _ordered = new();
    private readonly List<Record> _held = []; // what others were told is durable here
    private readonly HashSet<Record> _found = []; // in the current process's store, since its last drop
    private readonly List<Record> _everStaged = [];
    private AssertionStore? _store;
    private ClusterMap? _map;
    private IReadOnlyList<Member>? _mapped;

    public SimulatedClaims(SimulatedNode node, Simulation world)
    {
        // // Separate random streams, so that ranges do not affect the rest of a run's draws.
        (_node, _world, _random) = (node, world, new Prng((world.Options.Seed * 64) + (ulong)node.Index + (1UL << 40)));
        Comparisons = new ClaimComparisons(node, world, _random.Fork());
        Hints = new SimulatedHints(node, world, _random.Fork());
    }

    /// <summary>Outlives every process. The ordered store is not on it and has its own checks.</summary>
    public MemoryDisk Disk { get; } = new();

    public AssertionStore Store => _store ?? throw new InvalidOperationException("The node was never started.");

    /// <summary>Anti-entropy repair with the other owners.</summary>
    public ClaimComparisons Comparisons { get; }

    /// <summary>The read barriers of the current process.</summary>
    public SimulatedBarriers Barriers { get; private set; } = null!;

    public SimulatedHints Hints { get; }

    /// <summary>This node's view of range ownership and peer liveness.</summary>
    public ClusterMap Map
    {
        get
        {
            var (self, topology, members) = (_node.Identity.Node, _node.OwnerTopology, _node.Swim.Members);
            if (_map?.Self != self || !ReferenceEquals(_map.Topology, topology) || !ReferenceEquals(_mapped, members))
            {
                var living = members.Where(member => member.IsLive).Select(member => member.Id).ToHashSet();
                (_map, _mapped) = (new(self, topology, living.Contains, answersAlone: true), members);
            }

            return _map;
        }
    }

    /// <summary>Recovers from the disk at process start.</summary>
    /// <exception cref="OracleViolation">A record that was acknowledged as durable is missing.</exception>
    public void Start()
    {
        var options = new AssertionStoreOptions
        {
            SegmentBytes = 4000,
            TrimBytes = 2000,
            MaxUnflushedBytes = 12_000,
            LeastSavedRecords = 8,
            MigrationArrivals = 1,
            Salt = (uint)_random.Next(),
        };
        var opened = AssertionStore.Open(_world.Sabotage.ClaimDisk(_node, _node.Space.Limit(Disk)), Directory, _ordered, options);
        if (opened is not StoreOpenResult.Opened { Store: var store })
        {
            throw Refused(((StoreOpenResult.Refused)opened).Refusal);
        }

        _store = store;
        _found.Clear();
        using (var reader = store.Read())
        {
            if (_held.Find(record => !Has(reader, record)) is { } lost)
            {
                throw new OracleViolation($"n{_node.Index} said that {lost.Key.Kind} of {lost.Id} is durable, and has lost it in a crash");
            }
        }

        Hints.Start(Disk, _world.Sabotage.HintDisk(_node, _node.Space.Limit(Disk)));
        Barriers = new(_node, RangeKind.Assertions, _random.Fork());
        Comparisons.Start();
    }

    /// <summary>The result takes the store of this machine, which must be down then, back to now, or empties it.</summary>
    public Action PrepareRollback(bool empties)
    {
        var putBack = OldFiles.Copy(Disk, Directory, _ordered, empties);
        return () =>
        {
            _ordered = putBack();
            _held.Clear();
            _found.Clear();
        };
    }

    /// <summary>Ends the process. <paramref name="mode"/> decides which unsynced data survives.</summary>
    public void Crash(CrashMode mode)
    {
        Disk.Crash(_random, mode);
        _ordered.Crash();
    }

    /// <summary>True if a store has a record, or a newer state of it.</summary>
    public static bool Has(AssertionReader reader, Record record) => reader.Find(record.Key) is { } found && RecordMerge.Merge(found, record).Equals(found);

    /// <summary>Handles a client's request for subjects that this node should own.</summary>
    public void Write(AckLevel level, IEnumerable<SentRecord> request) =>
        SimulatedClaimWrite.Begin(_node, level, request.Where(sent => sent.Record is Record.Claim || Knows(sent.Record)));

    /// <summary>True if this machine has a record, or a newer state of it. It need not be running.</summary>
    public bool Has(Record record)
    {
        if (_found.Contains(record))
        {
            return true;
        }

        if (!_node.Up)
        {
            return _held.Exists(held => held.Key == record.Key && RecordMerge.Merge(held, record).Equals(held));
        }

        using var reader = Store.Read();
        return Has(reader, record) && _found.Add(record);
    }

    /// <summary>True if this node acknowledged the record as durable.</summary>
    public bool HasSaid(Record record) => _held.Contains(record);

    /// <summary>Handles a request to this store. Records and hints are acknowledged once they are durable.</summary>
    public void Answer(SyncRequest request, NodeId keptFor, Action<SyncAnswer> answered)
    {
        if (request is SyncRequest.StoreRecords sent)
        {
            if (!keptFor.IsNone)
            {
                Hints.Keep(keptFor, [.. sent.Records.Select(record => record.ToArray())], isKept => answered(
                    isKept ? new SyncAnswer.Stored(0, []) : new SyncAnswer.Refused("There is no room for records of that member.")));
                return;
            }

            var received = ReceivedRecords.Read(sent.Records);
            Hold(received.Records, outcomes => answered(received.Answer(outcomes)));
            return;
        }

        answered(Store.Answers.Answer(request));
    }

    /// <summary>Sends a request to a peer's store. Exactly one reply arrives; a timeout is a refusal. With
    /// <paramref name="keptFor"/>, the records are hints for that unreachable member. <paramref name="stored"/> runs on
    /// the peer before it acknowledges records.</summary>
    public void Ask(SimulatedNode peer, SyncRequest request, Action<SyncAnswer> answered, NodeId keptFor = default, Action? stored = null)
    {
        var (life, isOpen) = (_node.Life, true);
        _world.Network.Call(_node.Index, peer.Index, SyncSizes.Of(request), () => peer.Claims.After(TimeSpan.Zero, Serve));
        After(Patience, () => Once(new SyncAnswer.Refused("There was no answer in time.")));

        void Serve()
        {
            if (request is SyncRequest.GetSubtree subtree && !subtree.IsFor(peer.Identity.Node))
            {
                Reply(new SyncAnswer.Refused("Another node has this address."));
            }
            else
            {
                peer.Claims.Answer(request, keptFor, Reply);
            }
        }

        void Reply(SyncAnswer answer)
        {
            if (answer is SyncAnswer.Stored { Errors.Count: 0 })
            {
                stored?.Invoke();
            }

            _world.Network.Call(peer.Index, _node.Index, SyncSizes.Of(answer), () => Once(answer));
        }

        void Once(SyncAnswer answer)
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

    /// <summary>The exception for an unusable disk: detected damage, or an oracle violation.</summary>
    public Exception Refused(string refusal)
    {
        _world.Counts.Add(SimulationCounts.Progress.ClaimDisksRefused, _node.IsDamaged ? 1 : 0);
        return _node.Refused(refusal);
    }

    /// <summary>Stages records and reports their outcomes once they are durable.</summary>
    public void Hold(IReadOnlyList<Record> records, Action<IReadOnlyList<RecordOutcome>> held)
    {
        RecordOutcome[] outcomes = [.. records.Select(Store.Stage)];
        var removed = Store.Removed;
        _everStaged.AddRange(records);
        After(_node.SyncTime(), () =>
        {
            Store.Commit();
            Migrate();
            _held.AddRange(Store.Removed.LastDrop == removed.LastDrop ? records : records.Where(Has));
            held(outcomes);
        });
    }

    /// <summary>True even if the machine has lost its disk since.</summary>
    public bool HasEverHad(Record record) => _everStaged.Exists(staged => staged.Key == record.Key);

    public void Drop(StrayDrop drop)
    {
        Store.Commit();
        using (var reader = Store.Read())
        {
            var leaving = drop.Ids.FindAll(id => reader.ArrivalsOf(id).TrueForAll(each => each.Number <= drop.Through));
            _world.Claims.Oracle.Dropping(_node, leaving);
            _held.RemoveAll(record => leaving.Contains(record.Id));
        }

        _found.Clear();
        Store.Drop(drop);
    }

    /// <summary>Each node begins after another number of arrivals, so a run has both formats and their mix.</summary>
    private void Migrate()
    {
        if (Store.LastArrival >= (ulong)_node.Index * ArrivalRun.PlaceMask)
        {
            Store.Migrate();
        }
    }

    private bool Knows(Record record)
    {
        using var reader = Store.Read();
        return reader.Contains(record.Id);
    }
}
