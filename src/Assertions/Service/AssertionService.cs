using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Store;
using Trefoil.Assertions.Sync;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding;

namespace Trefoil.Assertions.Http;

/// <summary>The store behind the routes: writes go through its pump in the order of their clock readings, reads see what is committed.</summary>
/// <remarks>Closes what it is given when it is disposed: first the pump, which commits what waits, then the store.</remarks>
public sealed class AssertionService : IDisposable
{
    private readonly Lock _gate = new(); // held while the clock is read, which may wait for the disk
    private readonly Lock _visibleGate = new(); // for readers of _visible that must not wait with it
    private readonly AssertionStore _store;
    private readonly AssertionPump _pump;
    private readonly Func<HybridTime> _clock;
    private readonly TimeProvider _time;
    private TaskCompletionSource _arrived = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private HybridTime _visible;
    private HybridTime _last;
    private int _inFlight;
    private long _othersThroughMs = long.MaxValue; // nobody compares: there are none

    /// <summary>Starts the pump.</summary>
    /// <param name="store">Opened; nobody else writes to it.</param>
    /// <param name="self">This node.</param>
    /// <param name="clock">A reading later than all before, also over restarts.</param>
    /// <param name="time">The wall clock.</param>
    /// <param name="diskFailed">Told of a failing disk; must end the process.</param>
    public AssertionService(AssertionStore store, NodeId self, Func<HybridTime> clock, TimeProvider time, Action<IOException> diskFailed)
    {
        ArgumentNullException.ThrowIfNull(clock);
        (_store, _clock, _time, Self, WallClock) = (store, clock, time, self, time);
        _visible = _last = clock();
        _pump = new AssertionPump(store, new AssertionPumpOptions(), diskFailed) { Committed = _ => Announce() };
    }

    public NodeId Self { get; }

    /// <summary>Which writes of clients must be signed.</summary>
    internal SignaturePolicy Signatures { get; init; }

    /// <summary>The cluster's <see cref="FeatureLevel"/>.</summary>
    internal Func<int> Level { get; init; } = static () => FeatureLevel.Newest;

    /// <summary>While it does, a reading of the clock would not return.</summary>
    internal Func<bool> DiskHangs { get; init; } = static () => false;

    /// <summary>Why the cluster cannot have models; null if it can.</summary>
    internal Invalid? ModelProblem => Level() >= FeatureLevel.Models ? null : new(
        ProblemCodes.FeatureLevel, "",
        $"models need feature level {FeatureLevel.Models}: run 'trefoil cluster upgrade'");

    /// <summary>The models that apply. One that this node brought into a cluster of a lower level does not.</summary>
    internal ModelCatalog Models => _store.Models is { All.Count: > 0 } models && ModelProblem is null
        ? models
        : ModelCatalog.Empty;

    public long NowMs => _time.GetUtcNow().ToUnixTimeMilliseconds();

    public TimeProvider Time => _time;

    /// <summary>What nodes compare: the machine's clock, even while <see cref="Time"/> ignores a jump of it.</summary>
    internal TimeProvider WallClock { get; init; }

    public AssertionPump Pump => _pump;

    public StoreCounts Counts => _store.Counts;

    /// <summary>The records of this node's ranges as trees.</summary>
    public RangeTrees Ranges => _store.Ranges;

    /// <summary>What this node answers to whoever compares records with it.</summary>
    public SyncAnswers Answers => _store.Answers;

    /// <summary>Newest arrival that readers see.</summary>
    public ulong LastArrival => _store.LastArrival;

    /// <summary>The newest acceptance that every reader made from now on sees, and all of this node before it.</summary>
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

    /// <summary>What was known up to this instant, ms since 1970, is final: here and on the other owners nothing is accepted any more that is older.</summary>
    public long StableThroughMs => Math.Min(AcceptedThroughMs, OthersThroughMs);

    /// <summary>Up to when all that other owners accepted is here too. Whoever compares with them says so.</summary>
    public long OthersThroughMs { get => Interlocked.Read(ref _othersThroughMs); set => Interlocked.Exchange(ref _othersThroughMs, value); }

    /// <summary>All that this node accepted up to this instant is visible: nothing that waits for the disk is older.</summary>
    /// <remarks>On an idle node that takes a reading of the clock, which keeps all later ones behind it: the wall clock alone may be set back.</remarks>
    public long AcceptedThroughMs
    {
        get
        {
            if (DiskHangs())
            {
                return Visible.PhysicalMs - 1;
            }

            lock (_gate)
            {
                return (_inFlight == 0 ? Next() : _visible).PhysicalMs - 1;
            }
        }
    }

    /// <summary>The committed state, for one thread; dispose it.</summary>
    /// <param name="only">Which subjects its lists and counts show; null: all.</param>
    public AssertionReader Read(SubjectRule? only = null) => _store.Read(only);

    /// <summary>Completes after the next commit that changes something, and when the service stops. Take it, then look, then wait for it.</summary>
    public Task Arrived => Volatile.Read(ref _arrived).Task;

    /// <summary>Has records made with readings of the clock, stores them together, and completes when they are durable and visible.</summary>
    /// <param name="make">Called at once; readings are in the order in which the pump gets the records.</param>
    public async Task<(PostResult Result, HybridTime At)> WriteAsync(Action<Func<HybridTime>, List<Record>> make)
    {
        ArgumentNullException.ThrowIfNull(make);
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

    /// <summary>Answers for this node what a comparison of records asks of either side.</summary>
    public async Task<SyncAnswer> AnswerAsync(SyncRequest request)
    {
        if (request is not SyncRequest.StoreRecords store)
        {
            return Answers.Answer(request);
        }

        var received = ReceivedRecords.Read(store.Records, CheckLevel);
        return received.Records.Count == 0 ? received.Answer([])
            : await _pump.PostAsync(received.Records) is PostResult.Stored stored ? received.Answer(stored.Outcomes)
            : new SyncAnswer.Refused("This node's write queue is full, or it is stopping.");
    }

    /// <summary>Commits what waits and closes the store.</summary>
    public void Dispose()
    {
        _pump.Dispose();
        Announce();
        _store.Close();
    }

    /// <summary>The refusal of a record that a store of this cluster must not hold yet.</summary>
    internal Invalid? CheckLevel(Record record) => record is Record.Learned ? ModelProblem : null;

    private HybridTime Next() => _last = _clock();

    private void Announce() =>
        Interlocked.Exchange(ref _arrived, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();
}
