using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>A lone node's offer to join another cluster, from the write fence to the answer.</summary>
/// <remarks>
/// The node refuses writes and persists the offer <i>before</i> it sends it: from then on the other cluster may commit
/// the join at any moment, with exactly the slots that the offer names. The offer is taken back only when that cluster
/// has said that the join is not committed and never will be.
/// </remarks>
internal sealed class JoinOffer(LocalMember local)
{
    public static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(200);

    private Offer? _offer = local.Identity.Offer;
    private bool _isSent = local.Identity.Offer is not null;
    private TimeSpan _deadline = local.Now + local.Config.OfferTimeout;
    private TimeSpan _nextSend;
    private bool _isWithdrawing;
    private RequestId? _invitation;

    public bool IsOpen => _offer is not null;

    /// <summary>The offer while it waits for the key count.</summary>
    public Offer? Unsent => _isSent ? null : _offer;

    /// <summary>True if it is withdrawn because the other side has offered itself too, not after a timeout.</summary>
    public bool IsCrossed => _isWithdrawing && local.Now < _deadline;

    /// <summary>The offer, if it was sent under this request id.</summary>
    public Offer? SentAs(RequestId join) => _isSent && _offer?.Join == join ? _offer : null;

    public void Open(HostPort target, NodeId targetId, ClusterId cluster, RequestId? invitation = null)
    {
        _offer = new Offer(local.NextRequest(), target, targetId, cluster);
        (_isSent, _isWithdrawing, _invitation) = (false, false, invitation);
        _deadline = local.Now + local.Config.OfferTimeout;
        local.Emit(new ControlEffect.Fence(true));
    }

    public void PersistAndSend(Offer offer)
    {
        _isSent = true;
        local.SaveIdentity(local.Identity with { Offer = offer });
        local.Note(ControlEvent.Offered, $"to {offer.Target}");
        Send(offer);
    }

    /// <summary>Ends the offer and lifts the write fence.</summary>
    public void Close()
    {
        _offer = null;
        local.Emit(new ControlEffect.Fence(false));
    }

    /// <summary>Tells the target of the last offer why it failed, if the target had invited it.</summary>
    public void RefuseInvitation(Offer offer, string reason)
    {
        if (_invitation is { } invitation)
        {
            local.Send(offer.Target, new ControlMessage.InviteRefused(invitation, reason));
        }
    }

    public void Retry()
    {
        if (_offer is { } offer && _isSent && local.Now >= _nextSend)
        {
            _isWithdrawing |= local.Now >= _deadline;
            Send(offer);
        }
    }

    /// <summary>Both lone and told to meet each other: the smaller id stays, the larger keeps offering.</summary>
    public void SettleCrossing(ControlMessage.Crossed crossed)
    {
        if (SentAs(crossed.Join) is { } offer && local.Id < offer.TargetId)
        {
            _isWithdrawing = true;
            Send(offer);
        }
    }

    private void Send(Offer offer)
    {
        _nextSend = local.Now + RetryInterval;
        if (_isWithdrawing)
        {
            local.Send(offer.Target, new ControlMessage.Withdraw(offer.Join, local.Id, offer.Cluster));
            return;
        }

        // The cluster checks the feature level in the member id, then assigns the real id.
        var (self, record) = (local.Topology.Find(local.Id), local.NewRecord(memberId: FeatureLevel.Newest));
        record = record with { ShardId = self?.ShardId ?? local.Id, ConfigEpoch = self?.ConfigEpoch ?? 0 };
        var join = new TopologyCommand.AddNode(offer.Join, record, [.. local.Topology.RangesOf(local.Id)]);
        local.Send(offer.Target, new ControlMessage.Offer(
            offer.Join, local.Identity.ClusterName, offer.Cluster, TopologyCommandCodec.Encode(join)));
    }
}
