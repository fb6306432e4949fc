using System.Text;
using Trefoil.Primitives;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.TimeSeries.Downsampling;

/// <summary>What a node knows of its cluster at one moment.</summary>
/// <param name="Self">The node.</param>
/// <param name="Live">The members that keep time series and are believed to be up, itself included.</param>
/// <param name="IsReady">It serves, and has what was written while it was away.</param>
internal sealed record RunnerView(NodeId Self, IReadOnlyList<NodeId> Live, bool IsReady);

/// <summary>A run that this node is to make now, of the query as <paramref name="Record"/> has it.</summary>
internal sealed record ScheduledRun(SchemaRecord.KeepQuery Record, ContinuousQuery Query, QueryRun Run);

/// <summary>Decides which continuous query this node runs next. Pure; one owner; times are Unix nanoseconds.</summary>
/// <param name="takeoverNs">How long a due query may make no progress before the next node in line runs it.</param>
/// <param name="retainedFrom">The time before which a query's sources have expired.</param>
internal sealed class ContinuousScheduler(long takeoverNs, Func<ContinuousQuery, long> retainedFrom)
{
    /// <summary>A run waits so long after its tick, for the writes that were under way.</summary>
    public const long DelayNs = 2 * SecondNs;

    /// <summary>Runs pause so long when a node returns, while hints bring it and the others up to date.</summary>
    public const long RejoinNs = 10 * SecondNs;

    private const long SecondNs = 1_000_000_000;
    private const long MaxRetryNs = 60 * SecondNs;

    /// <summary>Progress that is further in the future came from a wrong clock.</summary>
    private const long MaxAheadNs = 10 * SecondNs;

    private SortedDictionary<SchemaKey, State> _states = [];
    private IReadOnlyList<NodeId>? _live;
    private bool _isCutOff;
    private long _pausedUntilNs;
    private long _turn;

    /// <summary>How long the most overdue run had been due at the last <see cref="Next"/>, on any node.</summary>
    public long LagNs { get; private set; }

    /// <summary>Whether nodes that reach each other include a majority of the owners of every shard.</summary>
    public static bool HasMajority(ShardRouter map, IReadOnlyList<NodeId> reached) => map.Shards.All(shard =>
        2 * shard.Owners.Count(owner => owner == map.Self || reached.Contains(owner)) > shard.Owners.Count);

    /// <summary>The run to make now; null if there is none. Call <see cref="End"/> before asking again.</summary>
    public ScheduledRun? Next(IEnumerable<SchemaRecord.KeepQuery> records, RunnerView view, long nowNs)
    {
        var hasGrown = _live is not null && view.Live.Except(_live).Any();
        _pausedUntilNs = hasGrown ? nowNs + RejoinNs : Math.Min(_pausedUntilNs, nowNs + RejoinNs);
        _live = view.Live;
        Follow(records, nowNs);
        if (!view.IsReady || nowNs < _pausedUntilNs)
        {
            return null;
        }

        // Queries take turns, so that one that catches up does not hold back the others.
        foreach (var state in _states.Values.Where(state => IsMine(state, view, nowNs)).OrderBy(state => state.Turn))
        {
            var (record, query) = (state.Record, state.Query!);
            if (query.Next(state.DoneNs, nowNs - DelayNs, retainedFrom(query), state.Failures > 0, state.ReadyNs)
                is { } run)
            {
                state.Turn = ++_turn;
                return new ScheduledRun(record, query, run);
            }
        }

        return null;
    }

    /// <summary>Parses again the queries that this node cannot run, with backoff. Returns those that fail.</summary>
    public List<(SchemaRecord.KeepQuery Record, StoredQuery Parsed)> RetryParsing(long nowNs)
    {
        List<(SchemaRecord.KeepQuery, StoredQuery)> failed = [];
        foreach (var state in _states.Values.Where(each => each.Parsed.Problem is not null && !each.IsBackingOff(nowNs)))
        {
            state.Parsed = StoredQuery.Parse(state.Record.Text);
            var hasFailed = state.Parsed.Problem is not null;
            state.CountAttempt(hasFailed, nowNs);
            if (hasFailed)
            {
                failed.Add((state.Record, state.Parsed));
            }
        }

        return failed;
    }

    /// <summary>
    /// Takes in whether a majority answered just before a run; false if the run must not be made. The failure detector
    /// may have missed a partition, so its end counts as a return.
    /// </summary>
    public bool Admit(bool hasMajority, long nowNs)
    {
        _pausedUntilNs = _isCutOff && hasMajority ? nowNs + RejoinNs : _pausedUntilNs;
        var admits = hasMajority && !_isCutOff;
        _isCutOff = !hasMajority;
        return admits;
    }

    /// <summary>A run is over. Returns the record to store and send: a failure leaves its progress.</summary>
    public SchemaRecord.KeepQuery End(ScheduledRun run, QueryAttempt attempt, long nowNs)
    {
        var (state, hasFailed) = (_states[SchemaKey.Of(run.Record)], attempt.Error.Length > 0);
        state.CountAttempt(hasFailed, nowNs);
        var isBehind = run.Query.LagNs(run.Run.DueNs, nowNs - DelayNs) > 0;
        state.CatchesUpFromNs = !hasFailed && isBehind ? run.Run.DueNs : null;
        state.OwnDoneNs = !hasFailed && state.OwnDoneNs is not null ? run.Run.DueNs : state.OwnDoneNs;
        return run.Record with { DoneNs = Math.Max(run.Record.DoneNs, hasFailed ? 0 : run.Run.DueNs), Last = attempt };
    }

    /// <summary>Rendezvous hashing: a node that comes or goes moves only its own queries.</summary>
    private static ulong Weight(SchemaRecord.KeepQuery record, NodeId node) =>
        Hash64.Of(Encoding.UTF8.GetBytes($"{node}/{record.Database}/{record.Name}"));

    private void Follow(IEnumerable<SchemaRecord.KeepQuery> records, long nowNs)
    {
        var states = new SortedDictionary<SchemaKey, State>();
        LagNs = 0;
        foreach (var record in records)
        {
            var key = SchemaKey.Of(record);
            var state = states[key] = _states.GetValueOrDefault(key) is { } known
                && (known.Record.At, known.Record.Text) == (record.At, record.Text)
                ? known
                : new State(record, StoredQuery.Parse(record.Text));
            var beforeNs = state.DoneNs;
            state.Take(record, nowNs);
            var lagNs = state.Parsed.LagNs(state.DoneNs, nowNs);
            var isStalled = lagNs >= DelayNs && state.DoneNs == beforeNs;
            var isDue = lagNs >= DelayNs && state.Parsed.Problem is null;
            state.DueSinceNs = !isDue ? null : isStalled ? state.DueSinceNs ?? nowNs : nowNs;
            LagNs = Math.Max(LagNs, lagNs);
        }

        if (!states.Values.SequenceEqual(_states.Values))
        {
            Chain([.. states.Values.Where(state => state.Query is not null).OrderBy(state => state.Record.At)]);
        }

        // Waiting for a source is no stall: otherwise every node would take the query over.
        foreach (var state in states.Values.Where(state => state.DueSinceNs is not null))
        {
            state.DueSinceNs = state.Query!.NextDue(state.DoneNs) > state.ReadyNs ? null : state.DueSinceNs;
        }

        _states = states;
    }

    private static void Chain(List<State> states)
    {
        foreach (var (state, sources) in states.Zip(QueryChains.SourcesOf(states.ConvertAll(state => state.Query!))))
        {
            state.Sources = sources.ConvertAll(source => states[source]);
        }
    }

    private bool IsMine(State state, RunnerView view, long nowNs)
    {
        if (state.DueSinceNs is not { } since || state.IsBackingOff(nowNs))
        {
            return false;
        }

        // The first in line may be up and still unable to run: frozen, or not ready.
        var own = Weight(state.Record, view.Self);
        var rank = view.Live.Count(node => Weight(state.Record, node) > own);
        return rank == 0 || nowNs - since >= rank * takeoverNs || state.CatchesUpFromNs == state.DoneNs;
    }

    private sealed class State(SchemaRecord.KeepQuery record, StoredQuery parsed)
    {
        // Its progress as of DelayNs ago or earlier, whose points have reached the slower owners too; and a newer one.
        private long _settledNs;
        private (long DoneNs, long SeenNs)? _settling;
        private long _retryNs;

        public SchemaRecord.KeepQuery Record { get; private set; } = record;

        /// <summary>The queries whose output it reads.</summary>
        public List<State> Sources { get; set; } = [];

        /// <summary>Later ticks wait for those.</summary>
        public long ReadyNs => Sources.Aggregate(
            long.MaxValue, (least, source) => Math.Min(least, Query!.ReadyUntil(source.Query!, source._settledNs)));

        /// <summary>This node's progress, while it is behind one that came from a wrong clock.</summary>
        public long? OwnDoneNs { get; set; }

        public long DoneNs => OwnDoneNs ?? Record.DoneNs;

        public StoredQuery Parsed { get; set; } = parsed;

        public ContinuousQuery? Query => Parsed.Query;

        /// <summary>Since when this node has seen it due without any progress; null while it is not due.</summary>
        public long? DueSinceNs { get; set; }

        /// <summary>The progress that this node made, if that left the query behind: it goes on at once.</summary>
        public long? CatchesUpFromNs { get; set; }

        public int Failures { get; private set; }

        public long Turn { get; set; }

        /// <summary>A retry further away than the longest pause means that the clock was set back.</summary>
        public bool IsBackingOff(long nowNs) => nowNs < _retryNs && _retryNs - nowNs <= MaxRetryNs;

        public void CountAttempt(bool hasFailed, long nowNs)
        {
            Failures = hasFailed ? Failures + 1 : 0;
            _retryNs = hasFailed ? nowNs + Math.Min(MaxRetryNs, SecondNs << Math.Min(Failures - 1, 6)) : 0;
        }

        /// <summary>A record's progress cannot go back, so this node computes what it claims too early.</summary>
        public void Take(SchemaRecord.KeepQuery newest, long nowNs)
        {
            if (newest.DoneNs > nowNs + MaxAheadNs)
            {
                OwnDoneNs = Math.Min(DoneNs, nowNs);
            }

            (Record, OwnDoneNs) = (newest, OwnDoneNs < newest.DoneNs ? OwnDoneNs : null);
            if (_settling is var (doneNs, seenNs) && Math.Abs(nowNs - seenNs) >= DelayNs)
            {
                (_settledNs, _settling) = (doneNs, null);
            }

            _settling ??= DoneNs == _settledNs ? null : (DoneNs, nowNs);
        }
    }
}
