using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>Brings this node's start-up configuration into the topology: cluster settings and its addresses.</summary>
internal sealed class ConfigAnnouncer(
    LocalMember local, RaftGroup group, Proposals proposals, NodeEndpoints endpoints, string zone)
{
    // The last topology in which no setting was missing.
    private Topology? _complete;

    /// <summary>The leader proposes each setting once: what an operator changes later stays.</summary>
    public void ProposeSettings()
    {
        var topology = local.Topology;
        if (!group.IsLeader || ReferenceEquals(_complete, topology))
        {
            return;
        }

        // An empty value removes a setting, which would then be missing for ever.
        var missing = local.Config.Settings
            .Where(setting => setting.Value.Length > 0 && topology.SettingOf(setting.Key) is null).ToList();
        if (topology.SettingOf(Departures.RemovedKey) is not null && !topology.IsRemoved())
        {
            missing.Insert(0, new Setting(Departures.RemovedKey, "")); // This node is in use again.
        }

        foreach (var (key, value) in missing)
        {
            if (!proposals.Has<TopologyCommand.SetSetting>(set => set.Key == key))
            {
                proposals.Propose(new TopologyCommand.SetSetting(local.NextRequest(), key, value));
            }
        }

        _complete = missing.Count > 0 ? null : topology;
    }

    /// <summary>A node that came back under other addresses tells the cluster once it is a member that can.</summary>
    public void ProposeEndpoints(bool isOffered)
    {
        if (!isOffered && local.Topology.Find(local.Id) is { } self
            && (self.Endpoints != endpoints || self.Zone != zone)
            && !proposals.Has<TopologyCommand.UpdateNode>())
        {
            proposals.Propose(new TopologyCommand.UpdateNode(local.NextRequest(), local.Id, endpoints, zone));
        }
    }
}
