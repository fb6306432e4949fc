using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>Decides whether a node that started empty founds a cluster, or joins one that expects a member here.</summary>
/// <remarks>
/// An empty disk does not prove that there is no cluster. Members keep calling the address of one that is absent, so
/// this node listens for <see cref="ControlConfig.FoundingWait"/> before it founds, and joins a caller instead.
/// </remarks>
internal sealed class FirstCluster(LocalMember local, Proposals proposals, JoinOffer offer, ClusterLifecycle lifecycle)
{
    /// <summary>A cluster that has not called for so long no longer expects anyone here.</summary>
    private static readonly TimeSpan CallLifetime = TimeSpan.FromSeconds(5);

    private TimeSpan? _listensUntil;
    private (PeerIdentity From, TimeSpan At)? _call;
    private bool _hasOffered;

    private bool IsListening => !(local.Now >= _listensUntil);

    /// <summary>It founded by itself, perhaps while its members were out of reach, and no operator has reset it.</summary>
    private bool IsSelfFounded =>
        local.IsLone && local.Topology.IsManaged() && !local.Topology.IsRemoved() && local.Identity.Dissolved.IsNone;

    /// <summary>A member of another cluster has sent what only its own members get.</summary>
    public void TakeCall(PeerIdentity from)
    {
        if (!from.Cluster.IsNone && from.Cluster != local.Identity.Dissolved)
        {
            _call = (from, local.Now);
        }
    }

    public void Tick()
    {
        _listensUntil ??= local.Now + local.Config.FoundingWait;
        var followsCalls = !local.Config.HasSeeds && (local.Cluster.IsNone || IsSelfFounded);
        if (offer.IsOpen || (followsCalls && JoinsCaller()))
        {
            return;
        }

        if (local.Cluster.IsNone && local.Config.Bootstrap && (local.Config.HasSeeds || !IsListening))
        {
            lifecycle.FoundFirst(seeds: 1);
        }
    }

    /// <summary>All seeds are empty, and have elected this node. They repeat that until it has a cluster.</summary>
    public void TakeElection(int seeds)
    {
        if (!offer.IsOpen && local.IsLone && !JoinsCaller() && !IsListening)
        {
            lifecycle.FoundFirst(seeds);
        }
    }

    private bool JoinsCaller()
    {
        // An offer stops writes for a moment, so a node that may have keys makes only one.
        var mayOffer = local.Cluster.IsNone || !_hasOffered;
        if (!mayOffer || _call is not var (from, at) || local.Now - at > CallLifetime)
        {
            return false;
        }

        if (proposals.IsEmpty)
        {
            _hasOffered = true;
            local.Note(
                ControlEvent.Expected,
                $"{from.Address} belongs to a cluster with a member at this address, so this node joins it unless it "
                + "has keys. That needs a majority there, or 'trefoil cluster recover'. To found a new cluster "
                + "instead, stop the old one's members, and start this node again with an empty data_dir");
            offer.Open(from.Address, from.Node, from.Cluster);
        }

        return true;
    }
}
