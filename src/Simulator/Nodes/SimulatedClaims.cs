using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Store;
using Trefoil.Assertions.Sync;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Storage;
using Trefoil.Storage.Ordered;

namespace Trefoil.Simulator.Nodes;

/// <summary>A machine's assertions: a disk that outlives its processes, and the store and hints of the present one, which takes writes and is compared with others.</summary>
/// <remarks>What is staged is committed after as long as the disk takes for a sync, and answered only then.</remarks>
#pragma warning disable CA1001 // A process that ends gives nothing back: its memory is gone, and its files are dead.
internal sealed class SimulatedClaims
#pragma warning restore CA1001
{
    private const string Directory = "wal/assertions";

    /// <summary>After so long without an answer a peer is taken to be away.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly SimulatedNode _node;
    private readonly Simulation _world;
    private readonly Prng _random;
    private readonly MemoryOrderedStore _ordered = new();
    private readonly List<Record> _held = []; // what others were told is durable here
    private AssertionStore? _store;

    public SimulatedClaims(SimulatedNode node, Simulation world)
    {
        // Streams of its own: a run without ranges draws what it always drew.
        (_node, _world, _random) = (node, world, new Prng((world.Options.Seed * 64) + (ulong)node.Index + (1UL << 40)));
        Comparisons = new ClaimComparisons(node, world, _random.Fork());
        Hints = new SimulatedHints(node, world, _random.Fork());
    }

    /// <summary>What outlives every process; the ordered store, which has checks of its own, is beside it.</summary>
    public MemoryDisk Disk { get; } = new();

    /// <summary>The present life's store.</summary>
    public AssertionStore Store => _store ?? throw new InvalidOperationException("The node was never started.");

    /// <summary>Keeps it equal to the other owners' stores.</summary>
    public ClaimComparisons Comparisons { get; }

    /// <summary>What it keeps for members that are away.</summary>
    public SimulatedHints Hints { get; }

    /// <summary>Who keeps what, and who seems to be there, as this node sees it.</summary>
    public ClusterMap Map =>
        new(_node.Identity.Node, _node.Control.Topology, id => _node.Swim.Members.Any(member => member.Id == id && member.IsLive), answersAlone: true);

    /// <summary>A process starts on what the disk holds.</summary>
    /// <exception cref="OracleViolation">Something is not there that was said to be durable.</exception>
    public void Start()
    {
        var options = new AssertionStoreOptions { SegmentBytes = 4000, TrimBytes = 2000, MaxUnflushedBytes = 12_000, Salt = (uint)_random.Next() };
        var opened = AssertionStore.Open(_world.Sabotage.ClaimDisk(_node, Disk), Directory, _ordered, options);
        if (opened is not StoreOpenResult.Opened { Store: var store })
        {
            throw Refused(((StoreOpenResult.Refused)opened).Refusal);
        }

        _store = store;
        using (var reader = store.Read())
        {
            if (_held.Find(record => !Has(reader, record)) is { } lost)
            {
                throw new OracleViolation($"n{_node.Index} said that {lost.Key.Kind} of {lost.Id} is durable, and has lost it in a crash");
            }
        }

        Hints.Start(Disk, _world.Sabotage.HintDisk(_node, Disk));
        Comparisons.Start();
    }

    /// <summary>The process ended; <paramref name="mode"/> says what the disk keeps of what was not synced.</summary>
    public void Crash(CrashMode mode)
    {
        Disk.Crash(_random, mode);
        _ordered.Crash();
    }

    /// <summary>True if a store has a record, or a newer state of it.</summary>
    public static bool Has(AssertionReader reader, Record record) => reader.Find(record.Key) is { } found && RecordMerge.Merge(found, record).Equals(found);

    /// <summary>A client's write, of which this node should be an owner.</summary>
    public void Write(AckLevel level, Record record, byte[] subject)
    {
        if (record is Record.Claim || Knows(record))
        {
            ClaimWrite.Begin(_node, _world, level, record, subject);
        }
    }

    /// <summary>True if others were told that a record is durable here.</summary>
    public bool HasSaid(Record record) => _held.Contains(record);

    /// <summary>Answers for this store; what is to be stored, or kept for another member, once it is durable.</summary>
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

    /// <summary>Asks a peer's store over the network. One answer comes, which is a refusal if there was none in time.</summary>
    /// <param name="peer">Whom.</param>
    /// <param name="request">What.</param>
    /// <param name="answered">Takes the answer.</param>
    /// <param name="keptFor">The records are not for the peer but for this member, which is away.</param>
    public void Ask(SimulatedNode peer, SyncRequest request, Action<SyncAnswer> answered, NodeId keptFor = default)
    {
        var (life, isOpen) = (_node.Life, true);
        _world.Network.Send(_world.Now, _node.Index, peer.Index, () => peer.Claims.After(TimeSpan.Zero, () => peer.Claims.Answer(
            request, keptFor, answer => _world.Network.Send(_world.Now, peer.Index, _node.Index, () => Once(answer)))));
        After(Patience, () => Once(new SyncAnswer.Refused("There was no answer in time.")));

        void Once(SyncAnswer answer)
        {
            if (life == _node.Life && isOpen && !_node.PostponedWhilePaused(() => Once(answer)))
            {
                isOpen = false;
                _node.Keys.Guarded(() => answered(answer));
            }
        }
    }

    /// <summary>In this life of the process, and not while it is stopped.</summary>
    /// <remarks>A disk that fails ends the process.</remarks>
    public void After(TimeSpan delay, Action action) => SimulatedKeys.InLife(_node, _world, delay, () => _node.Keys.Guarded(action));

    /// <summary>The disk may not be used: found damage, or an objection.</summary>
    public Exception Refused(string refusal)
    {
        _world.Counts.Add(SimulationCounts.Progress.ClaimDisksRefused, _node.IsDamaged ? 1 : 0);
        return _node.Refused(refusal);
    }

    /// <summary>Takes records; they are told to be held once they are durable.</summary>
    public void Hold(IReadOnlyList<Record> records, Action<IReadOnlyList<RecordOutcome>> held)
    {
        RecordOutcome[] outcomes = [.. records.Select(Store.Stage)];
        After(_node.SyncTime(), () =>
        {
            Store.Commit();
            _held.AddRange(records);
            held(outcomes);
        });
    }

    private bool Knows(Record record)
    {
        using var reader = Store.Read();
        return reader.Contains(record.Id);
    }
}
