using Trefoil.Primitives;

namespace Trefoil.Replication.Hints;

/// <summary>Hints to keep for one member.</summary>
/// <param name="Target">The member.</param>
/// <param name="Hints">Writes that it has missed.</param>
/// <param name="Expires">False if they may be the only copy of an acknowledged write.</param>
internal sealed record HintPost(NodeId Target, IReadOnlyList<ReadOnlyMemory<byte>> Hints, bool Expires);

/// <summary>
/// Runs a <see cref="HintDelivery"/> on its store, for nodes and the simulator alike. Pure, with one owner.
/// </summary>
/// <remarks>
/// Call <see cref="Tick"/> after <see cref="Pause"/>, after each answer, and after a commit while idle.
/// </remarks>
/// <param name="store">The open store.</param>
/// <param name="routes">Where hints go.</param>
/// <param name="nowMs">The wall clock.</param>
/// <param name="lost">Told, at most once a minute, how many hints were lost.</param>
internal sealed class HintRound(HintStore store, IHintRoutes routes, Func<long> nowMs, Action<HintLosses> lost)
{
    private static readonly TimeSpan BusyPause = TimeSpan.FromMilliseconds(250);

    /// <summary>Without hints, only a report of losses can become due.</summary>
    private static readonly TimeSpan IdlePause = TimeSpan.FromSeconds(10);

    private readonly HintDelivery _delivery = new(store, routes);

    /// <summary>The size and the oldest time of each member's hints. It is replaced and never changed.</summary>
    public IReadOnlyDictionary<NodeId, (long Bytes, long OldestMs)> Pending { get; private set; } =
        Measure(store, null, nowMs());

    public bool IsIdle => Pending.Count == 0;

    public TimeSpan Pause => IsIdle ? IdlePause : BusyPause;

    /// <summary>Stores posts with one sync. Returns for each whether there was room.</summary>
    public List<bool> Commit(IEnumerable<HintPost> posts, HintReplacer replacer)
    {
        List<bool> results = [];
        foreach (var post in posts)
        {
            var hints = post.Hints.Select(hint => replacer(hint) is { } other ? other : hint);
            results.Add(_delivery.Add(post.Target, [.. hints], nowMs(), post.Expires));
        }

        store.Commit();
        Publish();
        return results;
    }

    /// <summary>The parcels to send now. <see cref="Answered"/> must follow for each.</summary>
    public List<HintSend> Tick()
    {
        if (_delivery.Report(nowMs()) is { } losses)
        {
            lost(losses);
        }

        var due = _delivery.Tick(nowMs());
        Publish();
        return due;
    }

    /// <summary>Takes the outcome of a parcel. True if its batch was deleted.</summary>
    public bool Answered(HintSend send, bool isStored)
    {
        var isDeleted = _delivery.Answered(send, isStored, nowMs());
        Publish();
        return isDeleted;
    }

    /// <summary>Rewrites the hints that are kept.</summary>
    public void Replace(HintReplacer replacer)
    {
        store.Replace(replacer);
        Publish();
    }

    /// <summary>A hint that never expires has no time, so it counts from when it was first seen here.</summary>
    private static Dictionary<NodeId, (long Bytes, long OldestMs)> Measure(
        HintStore store, IReadOnlyDictionary<NodeId, (long Bytes, long OldestMs)>? before, long nowMs)
    {
        return store.Targets.ToDictionary(
            target => target, target => (store.BytesFor(target), store.OldestMsFor(target) ?? FirstSeen(target)));

        long FirstSeen(NodeId target) =>
            before is not null && before.TryGetValue(target, out var known) ? known.OldestMs : nowMs;
    }

    private void Publish() => Pending = Measure(store, Pending, nowMs());
}
