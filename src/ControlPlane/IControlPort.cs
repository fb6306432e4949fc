using Trefoil.Consensus.Membership;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>The rest of the node, as a <see cref="ControlRound"/> sees it. No call may block.</summary>
internal interface IControlPort
{
    /// <summary>Sends a message, which may be lost.</summary>
    void Send(PeerIdentity from, HostPort to, ControlMessage message);

    /// <summary>Passes an input to a later round.</summary>
    void PostLater(ControlInput input);

    void Publish(Topology topology);

    void Answer(ControlEffect.Answer answer);

    /// <summary>Refuses clients' writes, and returns the number of keys once that has taken effect.</summary>
    long FenceWrites();

    void AcceptWrites();

    void TakeLease(ControlEffect.Lease lease);

    /// <summary>This node is in another cluster now, perhaps under another id, and knows no member yet.</summary>
    void Rebase(NodeId self);

    /// <summary>Changes SWIM on its own thread, in the order of the calls. False if the change was dropped.</summary>
    bool Gossip(Action<Swim> change);

    void Note(ControlEffect.Note note);
}
