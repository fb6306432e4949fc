using Trefoil.Primitives;

namespace Trefoil.Sharding;

/// <summary>The topology rules that add hosted key members, and that detach a replica.</summary>
internal static class KeyMemberRules
{
    public const string SameMachine = "ERR That shard already has a copy in this process";

    private const string NeedsLevel = "ERR This needs feature level 3. Run 'trefoil cluster upgrade' first";

    public static (Topology, CommandResult) Host(Topology topology, TopologyCommand.HostMember host)
    {
        if (FeatureLevel.Of(topology) < FeatureLevel.KeyMembers)
        {
            return Refuse(topology, NeedsLevel);
        }

        if (topology.Find(host.Machine) is not { IsHosted: false } machine)
        {
            return Refuse(topology, Refusals.UnknownNode(NodeRecord.RespIdOf(host.Machine)));
        }

        if (host.Ordinal is < 1 or >= KeyMembers.MaxPerMachine || host.RespPort is < 1 or > ushort.MaxValue)
        {
            return Refuse(topology, "ERR Invalid ordinal or port of a key member");
        }

        var endpoints = Departures.WithoutPorts(machine.Endpoints) with { RespPort = host.RespPort };
        if (topology.MembersOn(machine.Id).FirstOrDefault(member => member.Ordinal == host.Ordinal) is { } present)
        {
            return present.Endpoints == endpoints
                ? (topology, TopologyRules.Unchanged)
                : (TopologyRules.With(topology, present with { Endpoints = endpoints }), CommandResult.Ok);
        }

        return host.Member.IsNone || topology.Find(host.Member) is not null
            ? Refuse(topology, "ERR Invalid id of a key member")
            : TopologyRules.Insert(
                topology,
                new NodeRecord
                {
                    Id = host.Member,
                    Endpoints = endpoints,
                    Zone = machine.Zone,
                    MachineId = machine.Id,
                    Ordinal = host.Ordinal,
                },
                []);
    }

    public static (Topology, CommandResult) Detach(Topology topology, TopologyCommand.Detach detach)
    {
        if (FeatureLevel.Of(topology) < FeatureLevel.KeyMembers)
        {
            return Refuse(topology, NeedsLevel);
        }

        if (topology.Find(detach.Node) is not { IsPrimary: false } node)
        {
            return Refuse(topology, "ERR Only a replica can be detached");
        }

        var next = ShardRules.Joined(ShardRules.Left(topology, node.Id), node.Id, ended: node.ShardId);
        var mark = new TopologyCommand.SetSetting(default, KeyMembers.EmptyingPrefix + node.Id, "true");
        return TopologyRules.Decide(next, mark) is (var marked, CommandResult.Done)
            ? (marked, CommandResult.Ok)
            : Refuse(topology, Refusals.InvalidSetting);
    }

    /// <summary>A node's new record, and those of its hosted members, which share its host and zone.</summary>
    public static IEnumerable<NodeRecord> Moved(Topology topology, NodeRecord machine) =>
        topology.MembersOn(machine.Id).Select(member => !member.IsHosted ? machine : member with
        {
            Zone = machine.Zone,
            Endpoints = Departures.WithoutPorts(machine.Endpoints) with
            {
                RespPort = machine.Endpoints.RespPort == 0 ? 0 : member.Endpoints.RespPort,
            },
        });

    public static string NotANode(Topology topology, NodeRecord member)
    {
        var at = topology.MachineOf(member).Endpoints;
        return $"ERR That is a key member of the node at {new HostPort(at.Host, at.RespPort)}. Use that node instead";
    }

    /// <summary>Below the level, the setting is text without meaning, as it is to older releases.</summary>
    public static string? Problem(Topology topology, TopologyCommand.SetSetting set) =>
        set is { Key: KeyMembers.ShardsKey, Value.Length: > 0 } && !KeyMembers.IsValid(set.Value)
        && FeatureLevel.Of(topology) >= FeatureLevel.KeyMembers
            ? $"ERR shards must be {KeyMembers.ShardsForm}"
            : null;

    private static (Topology, CommandResult) Refuse(Topology topology, string error) =>
        (topology, new CommandResult.Refused(error));
}
