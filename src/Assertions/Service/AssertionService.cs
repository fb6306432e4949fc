using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Store;
using Trefoil.Assertions.Sync;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding;

namespace Trefoil.Assertions.Service;

/// <summary>The store behind the routes. Writes are group-committed in clock order; reads see committed data.</summary>
/// <remarks>Disposal closes the group-commit writer, which commits pending writes, and then the store.</remarks>
internal sealed class AssertionService : IDisposable
{
    /// <summary>More than the clocks of two nodes that take writes can differ.</summary>
    internal const long SkewMs = 1000;

    private readonly Lock _gate = new(); // held while the clock is read, which may wait for the disk
    private readonly Lock _visibleGate = new(); // for readers of _visible that must not wait with it
    private readonly LinkedList<long> _unsettled = []; // no later than the times of the writes that may be restamped
    private readonly AssertionStore _store;
    private readonly AssertionPump _pump;
    private readonly Func<HybridTime> _clock;
    private readonly TimeProvider _time;
    private TaskCompletionSource _arrived = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private HybridTime _visible;
    private HybridTime _last;
    private int _inFlight;
    private long _othersThroughMs = long.MaxValue; // nobody compares: there are none

    /// <summary>Starts the group-commit writer, which must be the only writer of the open
    /// <paramref name="store"/>.</summary>
    /// <remarks><paramref name="clock"/> must be strictly increasing, even across restarts; <paramref name="time"/> is
    /// the wall clock. <paramref name="diskFailed"/> is called on a disk failure and must end the process.</remarks>
    public AssertionService(
        AssertionStore store, NodeId self, IClaimHost host, Func<HybridTime> clock, TimeProvider time,
        Action<IOException> diskFailed)
    {
        Host = host;
        (_store, _clock, _time, Self, WallClock) = (store, clock, time, self, time);
        _visible = _last = clock();
        store.Rivals.UnknownThrough = (_last with { PhysicalMs = _last.PhysicalMs + SkewMs }).Packed;
        Indexer = new(store, time);
        store.Contested.NowMs = () => NowMs;
        NoteArrival(store.LastArrival);
        _pump = new AssertionPump(store, new AssertionPumpOptions(), diskFailed) { Committed = OnCommitted };
    }

    public NodeId Self { get; }

    /// <summary>Which writes of clients must be signed.</summary>
    internal SignaturePolicy Signatures { get; init; }

    internal IClaimHost Host { get; }

    /// <summary>Tells this node's store from its earlier ones.</summary>
    internal uint StoreIdentity { get; init; }

    /// <summary>The store that positions in the feed name; 0 if they name none.</summary>
    internal ulong FeedStore => Host.Level >= FeatureLevel.FeedStores ? StoreIdentity : 0;

    internal ContestedIndexer Indexer { get; }

    internal ArrivalTimes ArrivalTimes { get; } = new();

    /// <summary>Only the <see cref="Pump"/> may write to it. Disposing it closes it without a flush.</summary>
    internal AssertionStore Store => _store;

    /// <summary>The timestamp of the last page that a backup has read. It needs the claims to stay here.</summary>
    internal long LastScan { get; set; }

    /// <summary>Null unless a node hosts this service.</summary>
    internal IClaimPurger? Purger { get; set; }

    internal ModelCatalog Models => _store.Models;

    public long NowMs => _time.GetUtcNow().ToUnixTimeMilliseconds();

    public TimeProvider Time => _time;

    /// <summary>The machine's clock, which nodes compare, even while <see cref="Time"/> ignores a jump in it.</summary>
    internal TimeProvider WallClock { get; init; }

    public AssertionPump Pump => _pump;

    public StoreCounts Counts => _store.Counts;

    /// <summary>The Merkle trees over the records of this node's ranges.</summary>
    public RangeTrees Ranges => _store.Ranges;

    /// <summary>Serves anti-entropy requests.</summary>
    public SyncAnswers Answers => _store.Answers;

    /// <summary>Newest arrival that readers see.</summary>
    public ulong LastArrival => _store.LastArrival;

    /// <summary>The newest acceptance that all new readers see, along with all earlier ones of this node.</summary>
    public HybridTime Visible
    {
        get
        {
            lock (_visibleGate)
            {
                return _visible;
            }
        }
    }

    /// <summary>History through this time (Unix ms) is final: no owner will accept anything older.</summary>
    /// <remarks>It is 0 unless the cluster is active, because a standby takes its source's claims with their
    /// times.</remarks>
    public long StableThroughMs =>
        Host.Role.WriteRefusal() is null ? Math.Min(AcceptedThroughMs, OthersThroughMs) : 0;

    /// <summary>The time through which this node has all that other owners accepted. Set by repair.</summary>
    public long OthersThroughMs { get => Interlocked.Read(ref _othersThroughMs); set => Interlocked.Exchange(ref _othersThroughMs, value); }

    /// <summary>All that this node accepted through this time is visible: no pending write is older.</summary>
    /// <remarks>An idle node takes a timestamp, so later ones stay higher even if the wall clock goes back.</remarks>
    public long AcceptedThroughMs
    {
        get
        {
            var throughMs = (Host.DiskHangs ? Visible : Stored()).PhysicalMs;
            lock (_visibleGate)
            {
                return Math.Min(throughMs, _unsettled.First?.Value ?? throughMs) - 1;
            }

            HybridTime Stored()
            {
                lock (_gate)
                {
                    return _inFlight == 0 ? Next() : _visible;
                }
            }
        }
    }

    /// <summary>Keeps <see cref="AcceptedThroughMs"/> below a write that begins now, until the result is called.</summary>
    internal Action Unsettle()
    {
        LinkedListNode<long> held;
        lock (_visibleGate)
        {
            held = _unsettled.AddLast(_visible.PhysicalMs);
        }

        return () =>
        {
            lock (_visibleGate)
            {
                _unsettled.Remove(held);
            }
        };
    }

    /// <inheritdoc cref="Rivals.Of"/>
    internal Dictionary<int, ulong> RivalsOf(IReadOnlyList<Record> records) =>
        Host.Level >= FeatureLevel.Restamps ? _store.Rivals.Of(records, NowMs) : [];

    /// <summary>Opens a single-threaded reader of the committed state; dispose it. <paramref name="only"/> filters the
    /// subjects in its lists and counts, unless it is null.</summary>
    public AssertionReader Read(SubjectRule? only = null) => _store.Read(only);

    /// <summary>Completes after the next commit that changes data, or on stop. Get it, then read, then await.</summary>
    public Task Arrived => Volatile.Read(ref _arrived).Task;

    /// <summary>Stores new records together, and completes when they are durable and visible.</summary>
    /// <param name="make">Called at once. Its timestamps follow the order in which the writer gets the records.</param>
    public async Task<(PostResult Result, HybridTime At)> WriteAsync(Action<Func<HybridTime>, List<Record>> make)
    {
        Task<PostResult> stored;
        HybridTime at;
        lock (_gate)
        {
            var records = new List<Record>();
            make(Next, records);
            at = _last;
            _inFlight++;
            stored = _pump.PostAsync(records);
        }

        try
        {
            return (await stored, at);
        }
        finally
        {
            lock (_gate)
            {
                _inFlight--;
                if (stored.IsCompletedSuccessfully && stored.Result is PostResult.Stored && at > _visible)
                {
                    lock (_visibleGate)
                    {
                        _visible = at;
                    }
                }
            }
        }
    }

    /// <summary>Serves an anti-entropy request for this node, whichever side started the repair.</summary>
    public async Task<SyncAnswer> AnswerAsync(SyncRequest request)
    {
        if (request is not SyncRequest.StoreRecords store)
        {
            return Answers.Answer(request);
        }

        // Ranges are copied side by side, but the erased claims of all ranges are one set.
        var received = store.Set == RangeTrees.Bodiless
            ? await ReceivedRecords.ReadInParallelAsync(store.Records, CheckReceived)
            : ReceivedRecords.Read(store.Records, CheckReceived);
        return received.Records.Count == 0 ? received.Answer([])
            : await _pump.PostAsync(received.Records) is PostResult.Stored stored ? received.Answer(stored.Outcomes)
            : new SyncAnswer.Refused("This node's write queue or disk is full, or it is stopping.");
    }

    /// <summary>Keeps the index of contested subjects current. It must have ended before the disposal.</summary>
    internal Task IndexAsync(CancellationToken stop) => Indexer.RunAsync(() => Arrived, _pump, stop);

    /// <summary>Commits pending writes and closes the store.</summary>
    public void Dispose()
    {
        _pump.Dispose();
        Announce();
        _store.Close();
        Indexer.Dispose();
    }

    /// <summary>The refusal of a record from a peer or a backup; null if it may be stored.</summary>
    /// <remarks>Verifying a signature costs far more than finding it, and an archive or a hint may repeat many.</remarks>
    internal Invalid? CheckReceived(Record record) =>
        record is Record.Signature && IsStored(record) ? null : RecordRules.Check(record);

    /// <summary>The refusal of a client's claim; null if it may be stored.</summary>
    internal Invalid? Check(PostedAssertion posted) => Signatures.Check(posted) ?? CheckUpdate(posted.Assertion);

    internal Invalid? CheckUpdate(Assertion claim) =>
        claim.SetAtMicros is null ? null : SignaturePolicy.CheckUpdate(claim, NowMs);

    private bool IsStored(Record record)
    {
        using var reader = Read();
        return record.Equals(reader.Find(record.Key));
    }

    private HybridTime Next() => _last = _clock();

    private void OnCommitted(ulong lastArrival)
    {
        NoteArrival(lastArrival);
        Announce();
    }

    /// <summary>The wall clock may have been set back before a start, which the hybrid clock never is.</summary>
    private void NoteArrival(ulong last) => ArrivalTimes.Note(Math.Max(NowMs, Visible.PhysicalMs), last);

    private void Announce() =>
        Interlocked.Exchange(ref _arrived, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();
}
