using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>A member's side of a join: it commits another node's offer or withdrawal, and replies.</summary>
internal sealed class JoinHost(LocalMember local, Proposals proposals, JoinOffer ownOffer)
{
    public void TakeOffer(PeerIdentity from, ControlMessage.Offer offer)
    {
        if (local.Identity.ClusterName is var name && name != offer.ClusterName)
        {
            Decline(from, offer.Join, $"its cluster is named '{name}', not '{offer.ClusterName}'");
        }
        else if (ownOffer.IsOpen)
        {
            local.Send(from.Address, new ControlMessage.Crossed(offer.Join));
        }
        else if (offer.To != local.Cluster)
        {
            DeclineElsewhere(from, offer.Join, offer.To);
        }
        else if (local.Machine.TryGetResult(offer.Join, out var known))
        {
            Reply(from, from.Node, offer.Join, known);
        }
        else if (!local.Cluster.IsNone
            && !proposals.Has<TopologyCommand>(pending => pending.Request == offer.Join)
            && !proposals.IsFull
            && TopologyCommandCodec.TryDecode(offer.AddNode, out var command)
            && command is TopologyCommand.AddNode join
            && join.Request == offer.Join
            && join.Record.Id == from.Node)
        {
            proposals.Propose(join, local.Config.OfferTimeout, result => Reply(from, from.Node, offer.Join, result));
        }
    }

    public void TakeWithdrawal(PeerIdentity from, ControlMessage.Withdraw withdraw)
    {
        if (withdraw.To != local.Cluster || local.Cluster.IsNone)
        {
            DeclineElsewhere(from, withdraw.Join, withdraw.To);
        }
        else if (!proposals.Has<TopologyCommand.CancelJoin>(cancel => cancel.Join == withdraw.Join))
        {
            // Committed even while this node is offered itself: a promise kept in memory would not outlive a restart,
            // and a late copy of the offer could then be committed after all.
            var cancel = new TopologyCommand.CancelJoin(local.NextRequest(), withdraw.Join);
            proposals.Propose(cancel, local.Config.OfferTimeout, result => ReplyToWithdrawal(from, withdraw, result));
        }
    }

    private void Reply(PeerIdentity to, NodeId node, RequestId join, CommandResult result)
    {
        if (local.Topology.Find(node) is { } member && result is CommandResult.Done)
        {
            var snapshot = local.Machine.Snapshot();
            local.Send(to.Address, new ControlMessage.Accepted(join, local.Cluster, member.MemberId, snapshot));
        }
        else if (local.Machine.TryGetResult(join, out var committed))
        {
            Decline(to, join, (committed as CommandResult.Refused)?.Error ?? "the node was removed again");
        }

        // Otherwise the proposal timed out: nothing is known, so nothing is said, and the lone node asks again.
    }

    private void ReplyToWithdrawal(PeerIdentity from, ControlMessage.Withdraw withdraw, CommandResult result)
    {
        if (result is CommandResult.Done)
        {
            Decline(from, withdraw.Join, "the offer was withdrawn in time");
        }
        else if (local.Machine.TryGetResult(withdraw.Join, out var joined))
        {
            Reply(from, withdraw.Node, withdraw.Join, joined);
        }
    }

    /// <summary>An offer to another cluster than ours is only declined when that cluster can never commit it.</summary>
    /// <remarks>
    /// That is no cluster at all, or this node's former cluster of one. Of a cluster that goes on without this node it
    /// knows nothing: silence keeps the sender fenced, which is safe.
    /// </remarks>
    private void DeclineElsewhere(PeerIdentity from, RequestId join, ClusterId to)
    {
        if (to.IsNone || to == local.Identity.Dissolved)
        {
            Decline(from, join, "it belongs to another cluster by now");
        }
    }

    private void Decline(PeerIdentity to, RequestId join, string reason) =>
        local.Send(to.Address, new ControlMessage.Declined(join, reason));
}
