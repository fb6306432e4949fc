using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Replication.Hints;
using Trefoil.Rpc;
using Trefoil.Storage.Files;

namespace Trefoil.Node.Hints;

/// <summary>Writes that this node keeps for members that are away, until they have them: drives a
/// <see cref="HintRound"/>. Any thread.</summary>
/// <remarks>What is to be kept while the disk is busy shares the next sync. Each member gets its hints in order, and waits for no other.</remarks>
internal sealed class HintKeeper : IAsyncDisposable
{
    private static readonly WriteSize MaxQueued = new(Bytes: 64 << 20);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly WakeSignal _posted = new();
    private readonly HintStore _store; // under _gate
    private readonly HintRound _round; // changed under _gate
    private readonly Func<HintParcel, CancellationToken, Task<bool>> _deliver;
    private readonly TimeProvider _time;
    private readonly Action<IOException> _diskFailed;
    private readonly GroupCommitWriter<Post> _writer;
    private readonly Task _running;

    /// <summary>Starts to deliver.</summary>
    /// <param name="store">Opened; this closes it.</param>
    /// <param name="routes">Where hints go.</param>
    /// <param name="deliver">Sends hints to a node; true once they are durable there.</param>
    /// <param name="time">The wall clock.</param>
    /// <param name="diskFailed">Must end the process.</param>
    /// <param name="lost">Told, at most once a minute, how many hints were lost.</param>
    public HintKeeper(
        HintStore store, IHintRoutes routes, Func<HintParcel, CancellationToken, Task<bool>> deliver, TimeProvider time,
        Action<IOException> diskFailed, Action<HintLosses> lost)
    {
        (_store, _deliver, _time, _diskFailed) = (store, deliver, time, diskFailed);
        _round = new HintRound(store, routes, () => NowMs, lost);
        _writer = new(MaxQueued, MaxQueued, Commit, diskFailed);
        _writer.StartOnDemand("hints");
        _running = Task.Run(RunAsync);
    }

    /// <summary>Applied to new hints, and by <see cref="Purge"/> to those that are kept.</summary>
    public HintReplacer Replacer { get; init; } = static _ => null;

    /// <summary>Counts hints until they are on the disk.</summary>
    public WorkingMemory Memory { get; init; } = WorkingMemory.Unlimited();

    /// <summary>Bytes that are kept for all members.</summary>
    public long Bytes => _round.Pending.Values.Sum(queue => queue.Bytes);

    /// <summary>The members that hints are kept for, each with the Unix time of its oldest.</summary>
    public IReadOnlyList<(NodeId Target, long OldestMs)> Pending =>
        [.. _round.Pending.Select(queue => (queue.Key, queue.Value.OldestMs))];

    /// <summary>The age of a member's oldest hint or unacknowledged write. It does not wait for the disk.</summary>
    public TimeSpan LagOf(NodeId target, PeerBacklog sent) => TimeSpan.FromMilliseconds(Math.Max(
        sent.LagOf(target).TotalMilliseconds, _round.Pending.TryGetValue(target, out var queue)
            ? NowMs - queue.OldestMs
            : 0));

    /// <summary>Why a node does not start with these hints, and what its operator can do.</summary>
    public static string Refusal(HintOpenResult.Refused refused, string directory) =>
        $"{refused.Refusal} To start without these hints, move '{directory}' out of the data directory: "
        + "writes that were acknowledged only as hints are then missing.";

    /// <summary>Keeps hints for a member; completes with true when they are durable, with false, and no copy of all of them, if there is no room.</summary>
    /// <remarks>A hint that may be the only copy of an acknowledged write must not expire.</remarks>
    public async Task<bool> KeepAsync(NodeId target, IReadOnlyList<ReadOnlyMemory<byte>> hints, bool expires = true)
    {
        var post = new Post(new(target, hints, expires));
        using var held = Memory.TryHoldCopy(post.Size.Bytes);
        return held is not null && await _writer.PostAsync(post, whenFull: false, whenClosed: false);
    }

    public void Purge()
    {
        lock (_gate)
        {
            _round.Replace(Replacer);
        }
    }

    /// <summary>Searches all hints on the disk. New hints wait meanwhile.</summary>
    public List<T> Search<T>(Func<IEnumerable<ReadOnlyMemory<byte>>, IEnumerable<T>> query)
    {
        lock (_gate)
        {
            return [.. query(_store.OnDisk())];
        }
    }

    /// <summary>Commits what waits, ends deliveries; what was not delivered is on the disk.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _writer.Dispose();
        await _running;
        _stop.Dispose();
        _store.Dispose();
    }

    private long NowMs => _time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>After a disk failure, callers see that their hints were not stored, not an exception.</summary>
    private void Commit(List<Post> posts)
    {
        try
        {
            lock (_gate)
            {
                foreach (var (post, isKept) in posts.Zip(_round.Commit(posts.Select(post => post.Hints), Replacer)))
                {
                    post.Result = isKept;
                }
            }

            _posted.Set();
        }
        catch (IOException error)
        {
            _diskFailed(error);
            posts.ForEach(post => post.Result = false);
        }
    }

    private async Task RunAsync()
    {
        var deliveries = new List<Task>();
        try
        {
            while (true)
            {
                var posted = _posted.Reset();
                deliveries.AddRange(Due().Select(DeliverAsync));
                Task[] wakers = _round.IsIdle ? [.. deliveries, posted] : [.. deliveries];
                await Task.WhenAny([.. wakers, Task.Delay(_round.Pause, _time, _stop.Token)]);
                foreach (var ended in deliveries.FindAll(delivery => delivery.IsCompleted))
                {
                    deliveries.Remove(ended);
                    await ended;
                }

                _stop.Token.ThrowIfCancellationRequested();
            }
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(deliveries).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        catch (IOException error)
        {
            _diskFailed(error);
        }
    }

    private List<HintSend> Due()
    {
        lock (_gate)
        {
            return _round.Tick();
        }
    }

    private async Task DeliverAsync(HintSend send)
    {
        var isStored = await _deliver(send.Parcel, _stop.Token);
        lock (_gate)
        {
            _round.Answered(send, isStored);
        }
    }

    private sealed class Post(
        HintPost hints) : PendingWrite<bool>(new WriteSize(hints.Hints.Sum(hint => (long)hint.Length)))
    {
        public HintPost Hints { get; } = hints;
    }
}
