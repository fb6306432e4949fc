using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>CLUSTER MEET: offers this node if it is lone, else invites the peer, and follows the replies.</summary>
internal sealed class Meetings(
    LocalMember local, MemberDirectory members, Proposals proposals, JoinOffer offer, ClusterLifecycle lifecycle,
    DeltaSync deltas)
{
    private const int MaxMeetings = 64;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly List<Meeting> _meetings = [];

    public void Start(ControlInput.Meet input)
    {
        var (other, name) = (input.Other, local.Identity.ClusterName);
        var isMember = local.IsMember(other.Node, other.Cluster);
        if (isMember)
        {
            members.Heard(other.Node, other.ControlAddress);
        }

        if (other.Node == local.Id || (isMember && !local.HasLostTopology))
        {
            local.Answer(input.Token, CommandResult.Ok);
        }
        else if (other.ClusterName != name)
        {
            var error = $"ERR {other.ControlAddress} belongs to cluster '{other.ClusterName}', this node to '{name}'";
            local.Refuse(input.Token, error);
        }
        else if (_meetings.Count >= MaxMeetings)
        {
            local.Refuse(input.Token, "ERR Too many CLUSTER MEET in progress, try again");
        }
        else
        {
            _meetings.Add(new(input.Token, other, local.NextRequest(), local.Now + (local.Config.OfferTimeout * 2)));
            Advance(_meetings[^1]);
        }
    }

    public void Retry() => _meetings.FindAll(meeting => local.Now >= meeting.NextTry).ForEach(Advance);

    /// <summary>Writes are fenced and the keys counted: the offer goes ahead if the node is lone and empty.</summary>
    public void TakeKeyCount(long keys)
    {
        if (offer.Unsent is not { } unsent)
        {
            return;
        }

        if (keys > 0 || !(local.IsLone || local.Cluster.IsNone))
        {
            offer.Close();
            offer.RefuseInvitation(unsent, "this node has keys or is no longer alone");
            WithTargetOf(unsent).ForEach(meeting => meeting.HasKeysHere = true);
        }
        else
        {
            offer.PersistAndSend(unsent);
        }
    }

    public void TakeInvitation(PeerIdentity from, ControlMessage.Invite invite)
    {
        if (offer.IsOpen || local.IsMember(from.Node, from.Cluster))
        {
            return; // On its way already.
        }

        if (invite.ClusterName != local.Identity.ClusterName)
        {
            local.Send(from.Address, new ControlMessage.InviteRefused(
                invite.Invitation, $"its cluster is named '{local.Identity.ClusterName}'"));
        }
        else if (!local.IsLone && !local.Cluster.IsNone)
        {
            local.Send(from.Address, new ControlMessage.InviteRefused(
                invite.Invitation, "both nodes have other members or keys: only an empty lone node can join"));
        }
        else if (proposals.IsEmpty)
        {
            offer.Open(from.Address, from.Node, from.Cluster, invite.Invitation);
        }
    }

    public void TakeInviteRefused(ControlMessage.InviteRefused refused)
    {
        if (_meetings.Find(meeting => meeting.Invitation == refused.Invitation) is { } meeting)
        {
            Fail(meeting, $"ERR {meeting.Other.ControlAddress} refused: {refused.Reason}");
        }
    }

    public void TakeAccepted(PeerIdentity from, ControlMessage.Accepted accepted)
    {
        if (offer.SentAs(accepted.Join) is not { } sent)
        {
            return;
        }

        if (from.Node == sent.TargetId)
        {
            LocalMember.RequireSupported($"The cluster that this node joins at {sent.Target}", accepted.Snapshot);
        }

        // An unusable answer is ignored, and the offer is sent again.
        var machine = new TopologyMachine();
        if (!machine.TryRestore(accepted.Snapshot) || machine.Topology.Find(local.Id) is null)
        {
            return;
        }

        if (machine.Topology.AwaitsRaise())
        {
            var level = FeatureLevel.Of(machine.Topology);
            var error = $"ERR The cluster at {sent.Target} is at feature level {level}. {FeatureLevel.Remedy}";
            WithTargetOf(sent).ForEach(meeting => Fail(meeting, error));
            return;
        }

        lifecycle.Join(accepted, machine);
        Array.ForEach([.. _meetings], Advance);
    }

    public void TakeDeclined(PeerIdentity from, ControlMessage.Declined declined)
    {
        if (offer.SentAs(declined.Join) is not { } sent)
        {
            return;
        }

        // The meeting goes on if the other side comes to us instead, or is in another cluster by now.
        var goesOn = offer.IsCrossed || from.Cluster != sent.Cluster;
        local.SaveIdentity(local.Identity with { Offer = null });
        offer.Close();
        local.Note(ControlEvent.OfferWithdrawn, declined.Reason);
        offer.RefuseInvitation(sent, declined.Reason);
        foreach (var meeting in WithTargetOf(sent))
        {
            if (goesOn)
            {
                // Not at once: offering again before the other side's offer comes would only cross it again.
                meeting.Other = meeting.Other with { Cluster = from.Cluster };
                meeting.NextTry = local.Now + Pause;
            }
            else
            {
                Fail(meeting, $"ERR {sent.Target} refused: {declined.Reason}");
            }
        }
    }

    /// <summary>One attempt; repeated until the peer is a member here, or time is up.</summary>
    private void Advance(Meeting meeting)
    {
        var other = meeting.Other;
        meeting.NextTry = local.Now + JoinOffer.RetryInterval;
        if (local.Topology.Find(other.Node) is not null && !local.HasLostTopology)
        {
            _meetings.Remove(meeting);
            local.Answer(meeting.Token, CommandResult.Ok);
        }
        else if (local.Now >= meeting.Deadline)
        {
            Fail(meeting, $"ERR {other.ControlAddress} did not finish joining with this node in time, "
                + "and may still join; check that its rpc_port is reachable and its cluster has a majority, "
                + "and see CLUSTER NODES");
        }
        else if (local.HasLostTopology)
        {
            // It sends no invitation: if it was removed meanwhile, it could never answer the offer. Pulling from a
            // member is the way back when no contact is left.
            if (other.Cluster == local.Cluster)
            {
                deltas.Pull(other.ControlAddress);
            }
        }
        else if (!offer.IsOpen && (!local.IsLone || meeting.HasKeysHere))
        {
            local.Send(other.ControlAddress, new ControlMessage.Invite(meeting.Invitation, local.Identity.ClusterName));
        }
        else if (!offer.IsOpen && proposals.IsEmpty)
        {
            offer.Open(other.ControlAddress, other.Node, other.Cluster);
        }
    }

    private List<Meeting> WithTargetOf(Offer sent) => _meetings.FindAll(meeting => meeting.Other.Node == sent.TargetId);

    private void Fail(Meeting meeting, string error)
    {
        _meetings.Remove(meeting);
        local.Refuse(meeting.Token, error);
    }

    /// <summary>A CLUSTER MEET that has not been answered yet.</summary>
    private sealed record Meeting(ulong Token, MeetPeer Other, RequestId Invitation, TimeSpan Deadline)
    {
        public MeetPeer Other { get; set; } = Other;

        public TimeSpan NextTry { get; set; }

        public bool HasKeysHere { get; set; }
    }
}
