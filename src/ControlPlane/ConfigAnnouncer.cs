using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>Brings this node's configuration into the topology: cluster settings, addresses and key members.</summary>
internal sealed class ConfigAnnouncer(
    LocalMember local, MemberDirectory directory, RaftGroup group, Proposals proposals, NodeEndpoints endpoints,
    string zone)
{
    // The last topology in which no setting was missing.
    private Topology? _complete;

    // The same for key members and their ports.
    private Topology? _hosting;

    /// <summary>See <see cref="ControlInput.CanHost"/>.</summary>
    public IReadOnlyList<int> MemberPorts { get; set => (field, _hosting) = (value, null); } = [];

    /// <summary>The leader raises the cluster of an older release to the level at which nodes serve.</summary>
    public void ProposeOldestLevel()
    {
        if (group.IsLeader && !proposals.Has<TopologyCommand.SetSetting>(set => set.Key == FeatureLevel.Key))
        {
            var level = FeatureLevel.Text(FeatureLevel.Oldest);
            proposals.Propose(new TopologyCommand.SetSetting(local.NextRequest(), FeatureLevel.Key, level));
        }
    }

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

    /// <summary>Adds the key members that placement needs, and corrects the ports of those that exist.</summary>
    public void ProposeMembers(bool isOffered)
    {
        var topology = local.Topology;
        var toRebuild = MemberPorts.Count < PlacementSettings.Copies ? 0 : topology.MembersToRebuild(IsLost);
        if (MemberPorts.Count == 0 || isOffered || (ReferenceEquals(_hosting, topology) && toRebuild == 0)
            || topology.Find(local.Id) is null)
        {
            return;
        }

        var members = topology.MembersOn(local.Id).ToList();
        var wanted = topology.IsDraining(local.Id) ? 1 : Math.Max(topology.MembersNeeded()(local.Id), toRebuild);
        _hosting = topology;
        foreach (var (ordinal, port) in MemberPorts.Select((port, index) => (index + 1, port)))
        {
            var present = members.Find(member => member.Ordinal == ordinal);
            if (present is null ? ordinal >= wanted : present.Endpoints.RespPort == port)
            {
                continue;
            }

            _hosting = null;
            if (!proposals.Has<TopologyCommand.HostMember>(host => host.Ordinal == ordinal))
            {
                var id = present?.Id ?? NodeId.Draw(local.Random);
                proposals.Propose(new TopologyCommand.HostMember(local.NextRequest(), local.Id, ordinal, id, port));
            }
        }
    }

    private bool IsLost(NodeId node) => directory.DeadSince(node) is { } since
        && (local.Now - since).TotalSeconds >= PlacementSettings.ReplaceAfter.In(local.Topology);
}
