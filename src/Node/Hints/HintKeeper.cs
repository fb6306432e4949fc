using Trefoil.Primitives;
using Trefoil.Replication.Hints;
using Trefoil.Rpc;
using Trefoil.Storage;

namespace Trefoil.Node.Hints;

/// <summary>Writes that this node keeps for members that are away, until they have them: drives a <see cref="HintDelivery"/>. Any thread.</summary>
/// <remarks>What is to be kept while the disk is busy shares the next sync. Each member gets its hints in order, and waits for no other.</remarks>
internal sealed class HintKeeper : IAsyncDisposable
{
    private static readonly WriteSize MaxQueued = new(Bytes: 64 << 20);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(250);

    /// <summary>Without hints, only a report of losses can become due.</summary>
    private static readonly TimeSpan IdleTick = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly WakeSignal _posted = new();
    private readonly HintStore _store; // under _gate
    private readonly HintDelivery _delivery; // the same
    private readonly Func<HintParcel, CancellationToken, Task<bool>> _deliver;
    private readonly TimeProvider _time;
    private readonly Action<IOException> _diskFailed;
    private readonly Action<HintLosses> _lost;
    private readonly GroupCommitWriter<Post> _writer;
    private readonly Task _running;
    private volatile Dictionary<NodeId, (long Bytes, long OldestMs)> _pending = []; // replaced under _gate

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
        (_store, _deliver, _time, _diskFailed, _lost) = (store, deliver, time, diskFailed, lost);
        _delivery = new HintDelivery(store, routes);
        Publish();
        _writer = new(MaxQueued, MaxQueued, Commit, diskFailed);
        _writer.Start("hints");
        _running = Task.Run(RunAsync);
    }

    /// <summary>Applied to new hints, and by <see cref="Purge"/> to those that are kept.</summary>
    public HintReplacer Replacer { get; init; } = static _ => null;

    /// <summary>Bytes that are kept for all members.</summary>
    public long Bytes => _pending.Values.Sum(queue => queue.Bytes);

    /// <summary>The members that hints are kept for, each with the Unix time of its oldest.</summary>
    public IReadOnlyList<(NodeId Target, long OldestMs)> Pending => [.. _pending.Select(queue => (queue.Key, queue.Value.OldestMs))];

    /// <summary>The age of a member's oldest hint or unacknowledged write. It does not wait for the disk.</summary>
    public TimeSpan LagOf(NodeId target, PeerBacklog sent) => TimeSpan.FromMilliseconds(Math.Max(
        sent.LagOf(target).TotalMilliseconds, _pending.TryGetValue(target, out var queue) ? NowMs - queue.OldestMs : 0));

    /// <summary>Why a node does not start with these hints, and what its operator can do.</summary>
    public static string Refusal(HintOpenResult.Refused refused, string directory) =>
        $"{refused.Refusal} To start without these hints, move '{directory}' out of the data directory: "
        + "writes that were acknowledged only as hints are then missing.";

    /// <summary>Keeps hints for a member; completes with true when they are durable, with false, and no copy of all of them, if there is no room.</summary>
    /// <remarks>A hint that may be the only copy of an acknowledged write must not expire.</remarks>
    public Task<bool> KeepAsync(NodeId target, IReadOnlyList<ReadOnlyMemory<byte>> hints, bool expires = true) =>
        _writer.PostAsync(new Post(target, hints, expires), whenFull: false, whenClosed: false);

    public void Purge()
    {
        lock (_gate)
        {
            _store.Replace(Replacer);
            Publish();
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
                foreach (var post in posts)
                {
                    var hints = post.Hints.Select(hint => Replacer(hint) is { } other ? other : hint);
                    post.Result = _delivery.Add(post.Target, [.. hints], NowMs, post.Expires);
                }

                _store.Commit();
                Publish();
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
                await (deliveries.Count == 0 && _pending.Count == 0
                    ? Task.WhenAny(posted, Task.Delay(IdleTick, _time, _stop.Token))
                    : Task.WhenAny([.. deliveries, Task.Delay(Tick, _time, _stop.Token)]));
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
            if (_delivery.Report(NowMs) is { } losses)
            {
                _lost(losses);
            }

            var due = _delivery.Tick(NowMs);
            Publish();
            return due;
        }
    }

    private async Task DeliverAsync(HintSend send)
    {
        var isStored = await _deliver(send.Parcel, _stop.Token);
        lock (_gate)
        {
            _delivery.Answered(send, isStored, NowMs);
            Publish();
        }
    }

    /// <summary>A hint that never expires has no time, so it counts from when it was first seen here.</summary>
    private void Publish() => _pending = _store.Targets.ToDictionary(target => target, target => (
        _store.BytesFor(target),
        _store.OldestMsFor(target) ?? (_pending.TryGetValue(target, out var known) ? known.OldestMs : NowMs)));

    private sealed class Post(NodeId target, IReadOnlyList<ReadOnlyMemory<byte>> hints, bool expires)
        : PendingWrite<bool>(new WriteSize(hints.Sum(hint => (long)hint.Length)))
    {
        public NodeId Target => target;

        public IReadOnlyList<ReadOnlyMemory<byte>> Hints { get; } = hints;

        public bool Expires => expires;
    }
}
