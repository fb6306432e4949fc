using Trefoil.Primitives;

namespace Trefoil.Replication.Hints;

/// <summary>Hints that one node must have on its disk.</summary>
internal sealed record HintParcel(NodeId To, IReadOnlyList<ReadOnlyMemory<byte>> Hints);

/// <summary>A parcel to send, and the batch that it is part of.</summary>
internal sealed record HintSend(HintBatch Batch, HintParcel Parcel);

/// <summary>What hinted handoff needs to know about a data model's placement.</summary>
internal interface IHintRoutes
{
    /// <summary>False once a node has left the cluster, or this data model.</summary>
    bool IsMember(NodeId node);

    /// <summary>Whether a node seems reachable. One that returns is tried at once.</summary>
    bool IsUp(NodeId node);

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
    private readonly SortedSet<NodeId> _away = [];
    private readonly SortedDictionary<NodeId, (int Unanswered, bool IsStored)> _open = [];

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
            switch (routes.IsMember(batch.Target) ? [new HintParcel(batch.Target, batch.Hints)] : routes.ToOwners(batch))
            {
                case null:
                    store.Failed(batch, nowMs);
                    break;
                case []:
                    store.Delivered(batch);
                    break;
                case var parcels:
                    _open.Add(batch.Target, (parcels.Count, true));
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
            _open.Add(send.Batch.Target, (open.Unanswered - 1, isStored));
            return false;
        }

        if (isStored)
        {
            store.Delivered(send.Batch);
        }
        else
        {
            store.Failed(send.Batch, nowMs);
        }

        return isStored;
    }
}
