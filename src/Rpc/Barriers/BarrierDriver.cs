using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Rpc.Barriers;

/// <summary>
/// Runs one data model's <see cref="BarrierRound"/> with a lock, a timer and the network. Thread-safe.
/// </summary>
internal sealed class BarrierDriver : IDisposable
{
    /// <summary>How long a read that must not be marked waits for its owners to catch up.</summary>
    public static readonly TimeSpan StrictWait = TimeSpan.FromSeconds(10);

    /// <summary>For so long after its start, a node expects that its peers are starting too.</summary>
    private static readonly TimeSpan StartingTime = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan ShortestAttempt = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan SilenceCheck = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MapCheck = TimeSpan.FromMilliseconds(5);

    private readonly Func<Ownership> _map;
    private readonly BarrierSchema _schema;
    private readonly BarrierClient _peers;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private readonly TimeSpan _startedAt;
    private readonly List<BarrierEffect> _effects = []; // under the gate, like those below
    private IReadOnlyList<RangeVersion>? _unreported;
    private TimeSpan _armedFor = TimeSpan.MaxValue;
    private bool _isStopped;

    public BarrierDriver(Func<Ownership> map, BarrierSchema schema, BarrierClient peers, Prng random, TimeProvider time)
    {
        _map = map;
        _schema = schema;
        _peers = peers;
        _time = time;
        _startedAt = Now;
        Round = new(random);
        _timer = time.CreateTimer(_ => Tick(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Guards <see cref="Round"/>, and the repair round that shares it.</summary>
    public Lock Gate { get; } = new();

    public BarrierRound Round { get; }

    /// <summary>The newest map, which <see cref="Round"/> may not have seen yet.</summary>
    public Ownership Map => _map();

    /// <summary>How long a read waits before its answer is marked. A peer counts as silent a little sooner.</summary>
    public required TimeSpan DefaultWait { get; init; }

    /// <summary>The setting <c>stale_reads</c>.</summary>
    public bool AllowsStaleReads { get; init; }

    /// <summary>See <see cref="BarrierEffect.Synced"/>. It must not block. After false it is called again.</summary>
    public required Func<IReadOnlyList<RangeVersion>, bool> ReportSynced { get; init; }

    /// <summary>Called when the repair round has work that reads may wait for. It must not block.</summary>
    public Action? RepairNeeded { get; set; }

    /// <inheritdoc cref="BarrierRound.Lag"/>
    public TimeSpan Lag => Run(static round => round.Lag);

    private TimeSpan Now => _time.GetElapsedTime(0);

    /// <summary>This node has just started, and has not compared its ranges with a majority yet.</summary>
    private bool IsStarting => Now - _startedAt < StartingTime && !Run(round => round.Map.Owned.All(round.IsSynced));

    /// <summary>The map has changed, or the repair round has moved a cursor.</summary>
    public void Wake() => Run(static _ => true);

    /// <inheritdoc cref="BarrierRound.NewTag"/>
    public WriteTag NewTag(Ownership map, IReadOnlyList<NodeId> recipients)
    {
        lock (Gate)
        {
            return Round.NewTag(map, recipients);
        }
    }

    /// <inheritdoc cref="BarrierRound.Stored"/>
    public ulong? Stored(WriteTag? tag) => Run(round => round.Stored(tag));

    public JournalPage Answer(JournalPoll poll) =>
        Run(round => round.Answer(poll)) with { SchemaIndex = _schema.Index() };

    public bool IsSilent(NodeId node) => Run(round => round.IsSilent(node));

    /// <summary>Call it repeatedly while a node keeps a call waiting. True once the call should be abandoned.</summary>
    public bool ShouldSkip(NodeId node) => Run(round =>
    {
        round.Probe(node);
        return round.IsSkippable(node);
    });

    /// <summary>Waits for a call to a node. False if that was given up because the node is silent.</summary>
    public async Task<bool> UnlessSilentAsync(NodeId node, Task call)
    {
        do
        {
            await call.WaitAsync(SilenceCheck, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        while (!call.IsCompleted && !ShouldSkip(node));

        return call.IsCompleted;
    }

    /// <summary>Checks a write's fence, and waits for a newer map if that is needed.</summary>
    public async ValueTask<FenceVerdict> CheckAsync(WriteFence fence, TimeSpan within)
    {
        var deadline = Now + within;
        FenceVerdict verdict;
        while ((verdict = fence.Check(_map())) == FenceVerdict.AwaitsMap && Now < deadline)
        {
            await Task.Delay(MapCheck, _time).ConfigureAwait(false);
        }

        return verdict;
    }

    /// <summary>Finds the readers of a read. It never resumes on the caller's thread, which may block.</summary>
    /// <remarks>A read that is not strict takes a marked answer, so it does not wait for peers that start.</remarks>
    public Task<ReaderSearch> FindReadersAsync(
        ReadScope scope, bool isStrict, TimeSpan within, CancellationToken ended) => isStrict
        ? RepeatWhileStartingAsync(left => SearchAsync(scope, left, ended), search => search.IsComplete, within)
        : SearchAsync(scope, within, ended);

    /// <summary>Repeats an attempt that needs a majority, because after a crash of all the peers come up in turn.</summary>
    public async Task<T> RepeatWhileStartingAsync<T>(
        Func<TimeSpan, Task<T>> attempt, Predicate<T> hasSucceeded, TimeSpan within)
    {
        var deadline = Now + within;
        while (true)
        {
            var wasStarting = IsStarting;
            var result = await attempt(deadline - Now).ConfigureAwait(false);
            if (hasSucceeded(result) || !wasStarting || deadline - Now < ShortestAttempt)
            {
                return result;
            }

            await Task.Delay(SilenceCheck, _time).ConfigureAwait(false);
        }
    }

    public Task<BarrierResult> PassHereAsync(BarrierRequest request) => Run(round => Begin(round, request));

    /// <summary>True once this node has every change of an ordered schema that was acknowledged before this call.</summary>
    public async Task<bool> PassSchemaAsync(TimeSpan within) =>
        (await PassHereAsync(BarrierRequest.ForSchema(_map().Self, within)).ConfigureAwait(false)).HasSchema;

    public void Dispose()
    {
        lock (Gate)
        {
            _isStopped = true;
        }

        _timer.Dispose();
        _peers.Dispose();
    }

    private static Task<BarrierResult> Begin(BarrierRound round, BarrierRequest request)
    {
        var released = new TaskCompletionSource<BarrierResult>(TaskCreationOptions.RunContinuationsAsynchronously);
        round.Begin(request, released);
        return released.Task;
    }

    private async Task<ReaderSearch> SearchAsync(ReadScope scope, TimeSpan within, CancellationToken ended)
    {
        var search = new ReaderSearch(scope, Now, within);
        List<(BarrierRequest Request, Task<BarrierResult> Result)> asked = [];
        while (!search.IsDone)
        {
            Run(round =>
            {
                foreach (var request in search.Step(round, Now))
                {
                    var isOwn = request.Owner == round.Map.Self;
                    asked.Add((request, isOwn ? Begin(round, request) : PassThereAsync(request)));
                }

                return true;
            });
            if (search.IsDone)
            {
                break;
            }

            Task any = asked is [var only] ? only.Result : Task.WhenAny(asked.Select(each => each.Result));
            await any.WaitAsync(Until(search.NextStep), _time, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ended.ThrowIfCancellationRequested();
            foreach (var done in asked.FindAll(each => each.Result.IsCompleted))
            {
                asked.Remove(done);
                search.Answered(done.Request, await done.Result.ConfigureAwait(false));
            }
        }

        return search;
    }

    private Task<BarrierResult> PassThereAsync(BarrierRequest request) => Task.Run(() => _peers.PassAsync(request));

    /// <summary>Gives the round one input, and performs its effects. Polls are sent outside the gate.</summary>
    private T Run<T>(Func<BarrierRound, T> input)
    {
        T result;
        List<BarrierEffect.Poll>? polls = null;
        lock (Gate)
        {
            Round.Follow(_map(), Now);
            result = input(Round);
            Round.TakeEffects(_effects);
            foreach (var effect in _effects)
            {
                Perform(effect, ref polls);
            }

            _effects.Clear();
            _unreported = _unreported is null || ReportSynced(_unreported) ? null : _unreported;
            if (Round.NextTick < _armedFor && !_isStopped)
            {
                _armedFor = Round.NextTick;
                _timer.Change(Until(_armedFor), Timeout.InfiniteTimeSpan);
            }
        }

        polls?.ForEach(Send);
        return result;
    }

    private void Perform(BarrierEffect effect, ref List<BarrierEffect.Poll>? polls)
    {
        switch (effect)
        {
            case BarrierEffect.Poll poll when !_isStopped:
                (polls ??= []).Add(poll);
                break;
            case BarrierEffect.Release(var token, var result):
                ((TaskCompletionSource<BarrierResult>)token).SetResult(result);
                break;
            case BarrierEffect.Synced(var ranges):
                _unreported = ranges;
                break;
        }
    }

    /// <summary>A poll may end at once. That must not change the round under a caller that holds the gate.</summary>
    private void Send(BarrierEffect.Poll poll) =>
        _ = Gate.IsHeldByCurrentThread ? Task.Run(() => PollAsync(poll)) : PollAsync(poll);

    private async Task PollAsync(BarrierEffect.Poll poll)
    {
        var (began, timeout) = (Now, DefaultWait * 0.8);
        JournalPage? page = null;
        var hasTimedOut = false;
        try
        {
            var answer = await _peers.PollAsync(poll, timeout);
            hasTimedOut = Now - began > timeout / 2;
            page = answer is not null && await _schema.ReachesAsync(answer.SchemaNeededBy(_map()), StrictWait)
                ? answer.ReachedAt(_schema.Index())
                : null;
        }
        finally
        {
            Run(round =>
            {
                round.Polled(poll, page, hasTimedOut);
                return true;
            });
        }
    }

    private void Tick()
    {
        var needsRepair = Run(round =>
        {
            _armedFor = TimeSpan.MaxValue;
            return round.NeedsRepair;
        });
        if (needsRepair)
        {
            RepairNeeded?.Invoke();
        }
    }

    private TimeSpan Until(TimeSpan instant) =>
        TimeSpan.FromMilliseconds(Math.Max(1, Math.Ceiling((instant - Now).TotalMilliseconds)));
}
