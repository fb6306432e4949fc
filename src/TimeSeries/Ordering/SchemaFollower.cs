using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.TimeSeries.Ordering;

/// <summary>Advances the store's position: by the log's tail, or by a peer's records if that does not suffice.</summary>
internal sealed class SchemaFollower(SchemaContext context)
{
    /// <summary>The time between two pulls, and how long an awaited entry may take to arrive through Raft.</summary>
    private static readonly TimeSpan PullPause = TimeSpan.FromMilliseconds(200);

    private readonly List<Waiter> _waiters = [];
    private SchemaPosition _reached = new(default, 0, 0, 0); // what may be stored, apart from the log's tail
    private Pull? _pull;
    private TimeSpan _nextPull;
    private bool _isStoring;

    private SchemaStatus Status => new(context.Index, context.Position?.Confirmed ?? 0, context.Port.HasHints);

    /// <summary>Reports the store's status once it covers the wanted one, or when the time is over.</summary>
    /// <remarks>A caller that wants deletions confirmed has given this node all of them.</remarks>
    public void Await(SchemaStatus wanted, TimeSpan within, Action<SchemaStatus> done)
    {
        Raise(index: 0, wanted.Confirmed, horizon: 0);
        _waiters.Add(new(wanted, context.Now, context.Now + within, done));
        context.NextTick = context.Now;
    }

    /// <summary>Forgets deletions in a cluster without a log.</summary>
    public void Forget(ulong through) => Raise(index: 0, confirmed: 0, through);

    public void Step()
    {
        foreach (var waiter in _waiters.FindAll(each => Status.Covers(each.Wanted) || context.IsDue(each.Deadline)))
        {
            _waiters.Remove(waiter);
            waiter.Done(Status);
        }

        if (!context.View.IsActive || _isStoring)
        {
            return;
        }

        var log = context.View.Log;
        var stored = context.Position ?? context.View.Assumed
            ?? new(context.View.Cluster, Index: 0, Confirmed: log.Horizon, log.Horizon);
        if (stored.IsOutdatedIn(context.View.Topology))
        {
            return;
        }

        Raise(stored.Index, stored.Confirmed, Math.Max(stored.Horizon, log.Horizon));
        var missing = _reached.Index >= log.Base && _reached.Index < log.Index ? log.Index - _reached.Index : 0;
        var next = _reached with { Index = _reached.Index + missing, Joined = stored.Joined };
        if (next != context.Position)
        {
            Invariant.Check(next.Horizon <= next.Confirmed, "a store forgets only deletions that it has confirmed");
            _isStoring = true;
            context.Port.Store([.. log.Tail.TakeLast((int)missing)], next, () => _isStoring = false);
        }
        else if (_pull is null && NeedsPull() && context.IsDue(_nextPull))
        {
            BeginPull();
        }
    }

    private void Raise(ulong index, ulong confirmed, ulong horizon)
    {
        var cluster = context.View.Cluster;
        var known = _reached.Cluster == cluster ? _reached : new(cluster, 0, 0, 0);
        _reached = new(
            cluster, Math.Max(known.Index, index), Math.Max(known.Confirmed, confirmed), Math.Max(known.Horizon, horizon));
    }

    private bool NeedsPull()
    {
        var hasLog = context.View.IsOrdered || context.View.Log.Index > SchemaLog.MergedIndex;
        return (hasLog && context.Index < context.View.Log.Base)
            || _waiters.Exists(each => each.Wanted.Index > context.Index && context.IsDue(each.Began + PullPause));
    }

    private void BeginPull()
    {
        var pull = _pull = new(context.View);
        foreach (var peer in pull.View.Peers)
        {
            context.Port.Ask(peer, new(Index: 0), status => Fetch(pull, peer, status));
        }

        EndIfComplete(pull);
    }

    /// <summary>The peer's index was read before its records, so they include every change up to it.</summary>
    private void Fetch(Pull pull, ShardNode peer, SchemaStatus? status)
    {
        if (pull != _pull)
        {
            return;
        }

        if (status is null)
        {
            Fetched(isComplete: false);
            return;
        }

        context.Port.Compare(peer, Fetched);

        void Fetched(bool isComplete)
        {
            (isComplete ? pull.Merged : pull.Failed).Add(peer.Id);
            if (isComplete && status!.Index > context.Index && status.Index >= pull.View.Log.Base)
            {
                End(pull, status.Index);
            }

            EndIfComplete(pull);
        }
    }

    /// <summary>No peer is known to have the log's base, so this node merges what the members have.</summary>
    /// <remarks>After the first entries were trimmed, that happens only if most stores were lost.</remarks>
    private void EndIfComplete(Pull pull)
    {
        var view = pull.View;
        if (view.Peers.All(peer => pull.Merged.Contains(peer.Id) || pull.Failed.Contains(peer.Id)))
        {
            var hasEnough = view.Log.Base == SchemaLog.MergedIndex ? view.IsMajority(pull.Merged) : pull.Failed.Count == 0;
            End(pull, hasEnough ? view.Log.Base : 0);
        }
    }

    private void End(Pull pull, ulong index)
    {
        if (pull == _pull)
        {
            Raise(pull.View.Cluster == context.View.Cluster ? index : 0, confirmed: 0, horizon: 0);
            _pull = null;
            _nextPull = context.Now + PullPause;
            context.NextTick = context.Now;
        }
    }

    private sealed record Waiter(SchemaStatus Wanted, TimeSpan Began, TimeSpan Deadline, Action<SchemaStatus> Done);

    private sealed class Pull(SchemaView view)
    {
        public SchemaView View => view;

        public HashSet<NodeId> Merged { get; } = [view.Map.Self];

        public HashSet<NodeId> Failed { get; } = [];
    }
}
