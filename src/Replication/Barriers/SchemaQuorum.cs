using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Replication.Barriers;

/// <summary>The peers of which enough must show their schema to make a majority of all members with this node.</summary>
/// <param name="polled">The peers that this node has polled or is about to, members or not.</param>
/// <param name="members">See <see cref="Ownership.SchemaPeers"/>.</param>
internal sealed class SchemaQuorum(List<PolledPeer> polled, IReadOnlyList<NodeId> members)
{
    private int Needed => (members.Count + 1) / 2;

    private IEnumerable<PolledPeer> Peers => polled.Where(peer => members.Contains(peer.Id));

    public bool HasPassed(ulong ticket) => Needed == 0 || Peers.Count(peer => peer.SchemaTicket >= ticket) >= Needed;

    /// <summary>Has just enough peers polled for a read with this ticket.</summary>
    public void Want(ulong ticket)
    {
        foreach (var peer in Peers.OrderBy(peer => peer.DemotedAt).Take(Needed))
        {
            peer.WantedTicket = Math.Max(peer.WantedTicket, ticket);
        }
    }

    /// <summary>Whether waiting longer is useless for a read that has not passed.</summary>
    public bool IsHopeless(WaitingRead read, TimeSpan now)
    {
        var waited = now - read.Began;
        var awaitsSilent = waited < BarrierTimes.Hedge;
        return waited >= read.Request.Within
            || Peers.Count(peer => peer.SchemaTicket >= read.Ticket || peer.MayAnswer(read.Ticket, awaitsSilent)) < Needed;
    }
}
