using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane.Placement;

/// <summary>A dry run: the controller's steps and their result, assuming that every copy and move succeeds.</summary>
internal sealed record PlacementPreview(IReadOnlyList<PlacementStep> Steps, Topology Result)
{
    private const int MaxCommands = 100_000;

    /// <summary>The topology after each step.</summary>
    public IReadOnlyList<Topology> States { get; private init; } = [];

    /// <summary>True if neither the controller nor any shard has anything left to do.</summary>
    public static bool IsSettled(Topology topology, Func<NodeId, bool> isUp) =>
        !Reactions(topology, isUp, DefaultPort).Any() && Of(topology, isUp).Steps.Count == 0;

    /// <summary>Runs the controller to its end, after applying <paramref name="changes"/>.</summary>
    public static PlacementPreview Of(Topology topology, Func<NodeId, bool> isUp, params Setting[] changes) =>
        Of(topology, isUp, DefaultPort, changes);

    /// <summary>The same, where <paramref name="portOf"/> gives the port of a machine's further member by its ordinal.</summary>
    public static PlacementPreview Of(
        Topology topology, Func<NodeId, bool> isUp, Func<NodeRecord, int, int> portOf, Setting[] changes)
    {
        foreach (var (key, value) in changes)
        {
            TryApply(ref topology, new TopologyCommand.SetSetting(default, key, value));
        }

        var (controller, steps) = (new PlacementController { IsDryRun = true }, new List<PlacementStep>());
        var states = new List<Topology>();
        while (steps.Count < MaxCommands && topology.IsManaged())
        {
            topology = Reacted(topology, isUp, portOf);
            if (controller.Tick(TimeSpan.FromMinutes(steps.Count), 0, topology, Condition) is not { } step)
            {
                break;
            }

            steps.Add(step);
            TryApply(ref topology, step.Command);
            states.Add(topology);
        }

        return new PlacementPreview(steps, topology) { States = states };

        NodeCondition Condition(NodeId node) => isUp(topology.MachineOf(node)) ? NodeCondition.Up : NodeCondition.Lost;
    }

    /// <summary>The topology once nodes, primaries and elections have nothing more to commit.</summary>
    public static Topology Reacted(Topology topology, Func<NodeId, bool> isUp, Func<NodeRecord, int, int>? portOf = null)
    {
        portOf ??= DefaultPort;
        for (var i = 0; i < MaxCommands && Reactions(topology, IsUp, portOf).Any(next => TryApply(ref topology, next)); i++)
        {
        }

        return topology;

        bool IsUp(NodeId member) => isUp(topology.MachineOf(member));
    }

    public static int DefaultPort(NodeRecord machine, int ordinal) =>
        Math.Min(ushort.MaxValue, KeyMembers.DefaultPort(machine.Endpoints.RespPort, ordinal));

    private static bool TryApply(ref Topology topology, TopologyCommand command)
    {
        var version = topology.Version + 1;
        var (next, result) = TopologyRules.Decide(topology, command with { Request = new(NodeId.None, version) });
        topology = next with { Version = version };
        return result is CommandResult.Done;
    }

    private static NodeId Wanted(Topology topology, ShardRecord shard) =>
        shard.Candidate.IsNone ? topology.SuccessorIn(shard) ?? shard.Primary : shard.Candidate;

    /// <summary>What nodes, primaries and elections would commit by themselves.</summary>
    private static IEnumerable<TopologyCommand> Reactions(
        Topology topology, Func<NodeId, bool> isUp, Func<NodeRecord, int, int> portOf)
    {
        foreach (var machine in topology.LackingMembers().Where(machine => isUp(machine.Id)))
        {
            var ordinal = topology.MembersOn(machine.Id).Count();
            var id = new NodeId(~machine.Id.High, machine.Id.Low + (ulong)ordinal);
            yield return new TopologyCommand.HostMember(default, machine.Id, ordinal, id, portOf(machine, ordinal));
        }

        foreach (var spare in topology.Nodes.Where(node => topology.IsEmptying(node.Id) && isUp(node.Id)))
        {
            yield return new TopologyCommand.SetSetting(default, KeyMembers.EmptyingPrefix + spare.Id, "");
        }

        foreach (var shard in topology.Shards.Where(shard => shard.ReplicaSet.Any(isUp)))
        {
            var live = topology.MembersOf(shard).Select(node => node.Id).Where(isUp)
                .OrderBy(topology.IsStandby).ThenBy(node => node != Wanted(topology, shard)).ToList();
            var size = Math.Max(topology.MinCopies(shard), live.Count(node => !topology.IsStandby(node)));
            NodeId[] set = [.. live.Take(size).Order()];
            if (shard.IsElecting)
            {
                yield return new TopologyCommand.Promote(default, shard.Id, shard.Epoch, live[0], set);
            }
            else if (shard.Primary != live[0])
            {
                yield return new TopologyCommand.BeginElection(default, shard.Id, shard.Epoch, live[0], false);
            }
            else if (!set.SequenceEqual(shard.ReplicaSet) || shard.Mode != topology.WantedMode)
            {
                yield return new TopologyCommand.ChangeReplicaSet(
                    default, shard.Id, shard.ConfigVersion, set, topology.WantedMode);
            }
        }

        if (topology.ShardingRequest() is > 0 and var asked && topology.OnlyShard() is { } only)
        {
            yield return new TopologyCommand.EndStandalone(default, only.Id, only.Epoch, asked, "");
        }

        foreach (var move in topology.Migrations.Where(move => !move.IsClean))
        {
            yield return move.State != MigrationState.Running
                ? new TopologyCommand.CleanMigration(default, move.Id, topology.FindShard(move.Cleaner)!.Epoch)
                : topology.IsCurrent(move) ? new TopologyCommand.CompleteMigration(default, move.Id, move.Attempt, 0)
                : new TopologyCommand.RestartMigration(default, move.Id, move.Attempt, "", 0);
        }
    }
}
