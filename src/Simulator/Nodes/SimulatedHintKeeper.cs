using Trefoil.Primitives;
using Trefoil.Replication.Hints;

namespace Trefoil.Simulator.Nodes;

/// <summary>Drives <see cref="HintDelivery"/> on virtual time for one data model in one process.
/// <paramref name="nowMs"/> is the wall clock; <paramref name="afterSync"/> schedules an action for when a disk sync
/// would end.</summary>
internal sealed class SimulatedHintKeeper(HintStore store, IHintRoutes routes, Func<long> nowMs, Action<Action> afterSync)
{
    private readonly HintDelivery _delivery = new(store, routes);
    private readonly List<(NodeId Target, IReadOnlyList<ReadOnlyMemory<byte>> Hints, Action<bool> Done)> _posts = [];

    public bool IsEmpty => _posts.Count == 0 && !store.Targets.Any();

    public bool HasUnsent => store.DueMs is not null;

    /// <summary>Stores hints with the next sync, then reports whether there was space.</summary>
    public void Add(NodeId target, IReadOnlyList<ReadOnlyMemory<byte>> hints, Action<bool> done)
    {
        _posts.Add((target, hints, done));
        if (_posts.Count == 1)
        {
            afterSync(Commit);
        }
    }

    public List<HintSend> Due() => _delivery.Tick(nowMs());

    /// <summary>Takes the outcome of a parcel, and calls <paramref name="deleted"/> if its batch may be gone.</summary>
    public void Answered(HintSend send, bool isStored, Action deleted)
    {
        var isDeleted = true; // Only deleting a delivered batch writes to the disk, which may fail.
        try
        {
            isDeleted = _delivery.Answered(send, isStored, nowMs());
        }
        finally
        {
            if (isDeleted)
            {
                deleted();
            }
        }
    }

    private void Commit()
    {
        var results = _posts.ConvertAll(post => (post.Done, IsStored: _delivery.Add(post.Target, post.Hints, nowMs())));
        _posts.Clear();
        store.Commit();
        results.ForEach(post => post.Done(post.IsStored));
    }
}
