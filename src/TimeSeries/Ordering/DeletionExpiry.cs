using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;

namespace Trefoil.TimeSeries.Ordering;

/// <summary>Forgets overdue deletions once every member has them, and nothing that they cover can still arrive.</summary>
/// <remarks>A first pass over all members collects every deletion up to that time. After a pause, in which writes and
/// repairs in flight end, a second pass gives them to every member. Each must confirm them, and hold no hints.</remarks>
internal sealed class DeletionExpiry(SchemaContext context, SchemaFollower follower, TimeSpan pause)
{
    private const int LooksPerPause = 8;

    private TimeSpan? _nextPass;
    private (ClusterId Cluster, ulong Through) _collected;

    public void Step()
    {
        _nextPass ??= context.Now + (_collected.Through > 0 ? pause : pause / LooksPerPause);
        if (!context.View.IsActive || context.Position is null || !context.IsDue(_nextPass.Value))
        {
            return;
        }

        var (cluster, through) = _collected;
        _collected = default;
        _nextPass = TimeSpan.MaxValue;
        if (cluster == context.View.Cluster && through > context.Position.Horizon)
        {
            Confirm(context.View, new(context.Index, through));
        }
        else
        {
            context.Port.FindOverdue(overdue => Collect(context.View, overdue));
        }
    }

    private void Collect(SchemaView view, ulong through) =>
        Visit(through == 0 ? [] : [.. view.Peers], context.Port.Compare, () => _collected = (view.Cluster, through));

    private void Confirm(SchemaView view, SchemaStatus wanted)
    {
        Visit([.. view.Map.Nodes], ConfirmAt, () => Forget(view, wanted.Confirmed));

        void ConfirmAt(ShardNode member, Action<bool> done)
        {
            if (member.Id == view.Map.Self)
            {
                follower.Await(wanted, SchemaPoll.Patience, Judge);
                return;
            }

            context.Port.Compare(member, isEqual => context.Port.Ask(member, isEqual ? wanted : new(Index: 0), Judge));

            void Judge(SchemaStatus? status) => done(status is { HasHints: false } && status.Covers(wanted));
        }
    }

    private void Forget(SchemaView view, ulong through)
    {
        if (view.IsStatic)
        {
            follower.Forget(through);
            context.NextTick = context.Now;
        }
        else if (view.Cluster == context.View.Cluster)
        {
            NodeId[] members = [.. view.Map.Nodes.Select(node => node.Id)];
            context.Port.Propose(request => new TopologyCommand.ForgetDeletions(request, through, members), _ => { });
        }
    }

    /// <summary>Visits one member after the other. The first failure ends the pass.</summary>
    private void Visit(ShardNode[] members, Action<ShardNode, Action<bool>> visit, Action succeeded)
    {
        if (members is not [var first, .. var rest])
        {
            _nextPass = null;
            succeeded();
            return;
        }

        visit(first, isDone =>
        {
            if (isDone)
            {
                Visit(rest, visit, succeeded);
            }
            else
            {
                _nextPass = null;
            }
        });
    }
}
