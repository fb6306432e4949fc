using Trefoil.Primitives;

namespace Trefoil.Replication.Hints;

/// <summary>Hints that one node must have on its disk.</summary>
internal sealed record HintParcel(NodeId To, IReadOnlyList<ReadOnlyMemory<byte>> Hints);

/// <summary>A parcel to send, and the batch that it is part of.</summary>
internal sealed record HintSend(HintBatch Batch, HintParcel Parcel);

/// <summary>Hints that will never be delivered: too old, refused for lack of space, or undecodable.</summary>
internal readonly record struct HintLosses(long Expired, long Refused, long Unreadable);

/// <summary>What hinted handoff needs to know about a data model's placement.</summary>
internal interface IHintRoutes
{
    /// <summary>False once a node has left the cluster, or this data model.</summary>
    bool IsMember(NodeId node);

    /// <summary>Whether a node seems reachable. One that returns is tried at once.</summary>
    bool IsUp(NodeId node);

    /// <summary>Whether a hint can be decoded. One that cannot is dropped and counted as lost.</summary>
    bool IsReadable(ReadOnlyMemory<byte> hint);

    /// <summary>Divides hints among the nodes that own their data now; null while some of it has no owner.</summary>
    IReadOnlyList<HintParcel>? ToOwners(HintBatch batch);
}

/// <summary>Hinted handoff: decides which hints go to whom, and when they may be deleted. Pure, with one owner.</summary>
/// <remarks>
/// A hint may be the only copy of an acknowledged write, so the removal of its target redirects it to the current
/// owners. A batch is deleted once every parcel of it is stored; otherwise all of it is sent again after a pause.
/// </remarks>
internal sealed class HintDelivery(HintStore store, IHintRoutes routes)
{
    private const long ReportIntervalMs = 60_000;

    private readonly SortedSet<NodeId> _away = [];
    private readonly SortedDictionary<NodeId, (int Unanswered, bool IsStored, int Unreadable)> _open = [];
    private long _refused; // since the last report
    private long _unreadable; // since the last report
    private long _reportedExpired;
    private long? _reportedMs;

    /// <summary>Adds the hints of one write, durable after the store's next commit. False if some found no space.</summary>
    public bool Add(NodeId target, IReadOnlyList<ReadOnlyMemory<byte>> hints, long nowMs, bool expires = true)
    {
        var isStored = hints.All(hint => store.Add(target, hint.Span, nowMs, expires));
        _refused += isStored ? 0 : hints.Count;
        return isStored;
    }

    /// <summary>The losses since the last report, at most once a minute; otherwise null.</summary>
    public HintLosses? Report(long nowMs)
    {
        var losses = new HintLosses(store.Expired - _reportedExpired, _refused, _unreadable);
        if (losses == default || (_reportedMs is { } last && Math.Abs(nowMs - last) < ReportIntervalMs))
        {
            return null;
        }

        (_reportedExpired, _refused, _unreadable, _reportedMs) = (store.Expired, 0, 0, nowMs);
        return losses;
    }

    /// <summary>The parcels that are due. Each needs one call of <see cref="Answered"/>.</summary>
    public List<HintSend> Tick(long nowMs)
    {
        foreach (var target in store.Targets)
        {
            if (routes.IsMember(target) && !routes.IsUp(target))
            {
                _away.Add(target);
            }
            else if (_away.Remove(target))
            {
                store.Returned(target);
            }
        }

        var sends = new List<HintSend>();
        while (store.Next(nowMs) is { } batch)
        {
            var readable = batch with { Hints = [.. batch.Hints.Where(routes.IsReadable)] };
            var unreadable = batch.Hints.Count - readable.Hints.Count;
            switch (readable.Hints.Count == 0 ? []
                : routes.IsMember(batch.Target) ? [new HintParcel(batch.Target, readable.Hints)]
                : routes.ToOwners(readable))
            {
                case null:
                    store.Failed(batch, nowMs);
                    break;
                case []:
                    _unreadable += unreadable;
                    store.Delivered(batch);
                    break;
                case var parcels:
                    _open.Add(batch.Target, (parcels.Count, true, unreadable));
                    sends.AddRange(parcels.Select(parcel => new HintSend(batch, parcel)));
                    break;
            }
        }

        return sends;
    }

    /// <summary>Takes the outcome of a parcel. Returns true if that completes its batch, which is then deleted.</summary>
    public bool Answered(HintSend send, bool isStored, long nowMs)
    {
        _open.Remove(send.Batch.Target, out var open);
        isStored &= open.IsStored;
        if (open.Unanswered > 1)
        {
            _open.Add(send.Batch.Target, (open.Unanswered - 1, isStored, open.Unreadable));
            return false;
        }

        if (isStored)
        {
            _unreadable += open.Unreadable; // Counted on deletion, so that retries do not count them again.
            store.Delivered(send.Batch);
        }
        else
        {
            store.Failed(send.Batch, nowMs);
        }

        return isStored;
    }
}
