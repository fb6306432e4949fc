using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;

namespace Trefoil.ControlPlane;

/// <summary>Passes a changed topology on: to this node at once, to gossip and to the disk periodically.</summary>
internal sealed class TopologyPublisher(LocalMember local)
{
    private Topology? _published;
    private ulong _gossiped;
    private ulong _saved;
    private TimeSpan _nextSave;

    public bool IsBehind => !ReferenceEquals(_published, local.Topology);

    /// <summary>Read barriers rely on a node never returning to owners older than those that it has reported, and a
    /// switchover on its never returning to an older role. A node that holds keys must not come back as one whose
    /// cluster is still forming, which only a majority could end.</summary>
    public void Publish()
    {
        var topology = local.Topology;
        var hasSameOwners =
            IsSame(topology.Ranges, _published?.Ranges) && IsSame(topology.TimeSeries, _published?.TimeSeries);
        var hasNewOwners = !hasSameOwners && !local.IsLone;
        var hasNewRole = ClusterRole.Of(topology).Generation != ClusterRole.Of(_published ?? Topology.Empty).Generation;
        var hasNewMark =
            topology.SettingOf(PortableSettings.RestoreKey) != _published?.SettingOf(PortableSettings.RestoreKey);
        var hasOpened = _published?.IsUnopened() == true && !topology.IsUnopened();
        if (hasNewOwners || hasNewRole || hasNewMark || hasOpened)
        {
            local.SaveTopology(durable: true);
        }

        local.Emit(new ControlEffect.Publish(_published = topology));
    }

    public void Tick()
    {
        var version = local.Topology.Version;
        if (version != _gossiped)
        {
            local.Emit(new ControlEffect.GossipVersion(_gossiped = version));
        }

        if (version != _saved && local.Now >= _nextSave)
        {
            (_saved, _nextSave) = (version, local.Now + TimeSpan.FromSeconds(1));

            // The copy first: contacts that are newer than it would say that it was lost.
            var contacts = Contacts.Of(local.Topology, local.Id);
            var areNew = !local.HasLostTopology && !contacts.Addresses.SequenceEqual(local.Identity.Contacts.Addresses);
            local.SaveTopology(durable: areNew);
            if (areNew)
            {
                local.SaveIdentity(local.Identity with { Contacts = contacts });
            }
        }
    }

    /// <summary>SWIM starts anew too, and the new cluster may happen to be at the same version.</summary>
    public void ForgetCluster() => _gossiped = 0;

    private static bool IsSame(MetaRange map, MetaRange? before) => map.Count == 0 || ReferenceEquals(map, before);
}
