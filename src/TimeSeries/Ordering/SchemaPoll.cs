using Trefoil.Primitives;
using Trefoil.Sharding.Routing;

namespace Trefoil.TimeSeries.Ordering;

/// <summary>Asks all members to reach an index, until a quorum has, and this node has the highest one reported.</summary>
/// <remarks>The quorum is a majority of the members. For a deletion it also meets every quorum of every shard.</remarks>
internal sealed class SchemaPoll(SchemaContext context, SchemaFollower follower, ulong index, TimeSpan deadline)
{
    /// <summary>How long a member waits for its store before it answers.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    /// <summary>How long a change waits for a member that its quorum does not need.</summary>
    private static readonly TimeSpan SpareWait = TimeSpan.FromMilliseconds(500);

    private readonly TimeSpan _began = context.Now;
    private readonly Dictionary<NodeId, ulong> _reported = [];
    private readonly HashSet<NodeId> _failed = [];
    private bool _awaitsStore;

    public bool IsForDeletion { get; init; }

    /// <summary>Also waits briefly for the members beyond the quorum.</summary>
    public bool AwaitsAll { get; init; }

    /// <summary>The quorum must have the newest index that is known, because a proposal will be based on it.</summary>
    public bool NeedsNewest { get; init; }

    /// <inheritdoc cref="SchemaStatus.Losses"/>
    public uint Losses { get; init; }

    /// <summary>The index that the quorum is to reach.</summary>
    public ulong Index { get; private set; } = index;

    /// <summary>Whether every other member has reported the index.</summary>
    public bool HasReachedAll => context.View.Peers.All(peer => _reported.GetValueOrDefault(peer.Id) >= Index);

    /// <summary>Returns whether the poll has succeeded, or null while it goes on.</summary>
    public bool? Step()
    {
        var view = context.View;
        var highest = _reported.Values.Append(Index).Max();
        Index = NeedsNewest ? highest : Index;
        HashSet<NodeId> current = [view.Map.Self, .. _reported.Keys.Where(node => _reported[node] >= Index)];
        var open = view.Peers.Where(peer => !current.Contains(peer.Id) && !_failed.Contains(peer.Id)).ToList();
        var own = AwaitsAll ? Index : highest;
        if (IsQuorum(current) && context.Index >= own && !(AwaitsAll && WaitsFor(open)))
        {
            return true;
        }

        if (!IsQuorum([.. current, .. open.Select(peer => peer.Id)]) || context.IsDue(deadline))
        {
            return false;
        }

        open.ForEach(Ask);
        if (context.Index < own && !_awaitsStore)
        {
            _awaitsStore = true;
            follower.Await(new(own), Patience, _ => _awaitsStore = false);
        }

        return null;
    }

    private bool IsQuorum(HashSet<NodeId> nodes) =>
        context.View.IsMajority(nodes) && (!IsForDeletion || context.View.MeetsAllQuorums(nodes));

    private bool WaitsFor(List<ShardNode> open)
    {
        context.Lagging.UnionWith(open.Select(peer => peer.Id).Where(IsLate));
        return open.Exists(peer => !context.Lagging.Contains(peer.Id));

        bool IsLate(NodeId peer) =>
            context.IsDue(_began + SpareWait) || context.IsDue(context.Asked.GetValueOrDefault(peer, _began) + SpareWait);
    }

    private void Ask(ShardNode peer)
    {
        if (!context.Asked.TryAdd(peer.Id, context.Now))
        {
            return;
        }

        var sentAt = context.Now;
        context.Port.Ask(peer, new(Index) { Losses = Losses }, status =>
        {
            context.Asked.Remove(peer.Id);
            if (status is null)
            {
                _failed.Add(peer.Id);
                return;
            }

            _reported[peer.Id] = status.Index;
            if (AwaitsAll && context.Now - sentAt < SpareWait)
            {
                context.Lagging.Remove(peer.Id);
            }
        });
    }
}
