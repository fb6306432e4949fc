using Trefoil.Primitives;
using Trefoil.Sharding;
using static Trefoil.Sharding.PlacementSettings;

namespace Trefoil.ControlPlane.Placement;

/// <summary>Places the keys of a managed cluster, one topology command at a time. Runs on the Raft leader.</summary>
/// <remarks>Every step follows from the topology and node health, so a new leader simply continues.</remarks>
internal sealed class PlacementController
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>The cause of an aborted migration, such as a full target, is likely to last.</summary>
    private static readonly TimeSpan PauseAfterAbort = TimeSpan.FromSeconds(30);

    private Topology? _seen;
    private TimeSpan _nextCheck;
    private TimeSpan _nextMigration;

    /// <summary>The next step, if one is due. Its command has no request id yet.</summary>
    public PlacementStep? Tick(TimeSpan now, long wallMs, Topology topology, Func<NodeId, NodeCondition> condition)
    {
        if (now < _nextCheck && ReferenceEquals(topology, _seen))
        {
            return null;
        }

        if (_seen is not null && topology.Migrations.Any(move =>
            move.State == MigrationState.Aborted && _seen.FindMigration(move.Id)?.State != MigrationState.Aborted))
        {
            _nextMigration = now + PauseAfterAbort;
        }

        (_seen, _nextCheck) = (topology, now + Interval);
        var layout = new PlacementLayout(topology, condition);
        var replicas = new ReplicaPlacement(layout);
        return Settings(layout)
            .Concat(Superseded(layout, wallMs))
            .Concat(replicas.Repairs())
            .Append(SlotPlacement.Assign(layout))
            .Concat(now >= _nextMigration ? SlotPlacement.Moves(layout, wallMs) : [])
            .Concat(replicas.Improvements())
            .FirstOrDefault(step =>
                step is not null && TopologyRules.Decide(topology, step.Command).Result is CommandResult.Done);
    }

    private static IEnumerable<PlacementStep?> Settings(PlacementLayout layout)
    {
        var topology = layout.Topology;
        var state = topology.SettingOf(Key);
        if (state == Converting && topology.WantedMode == ReplicationMode.Asynchronous)
        {
            yield return PlacementStep.Set("set replication mode to quorum", ShardRules.ModeSetting, "quorum");
        }

        var isOpen = !topology.IsUnopened();
        var isReplicated = layout.Active.TrueForAll(shard => shard.ReplicaSet.Count >= 2);
        if ((state == Converting && (isReplicated || (topology.Nodes.Count < Copies && layout.Active.Count == 1)))
            || (state == Forming && (topology.Removed.Count > 0 || (topology.Nodes.Count >= Copies && isOpen))))
        {
            yield return PlacementStep.Set("require two copies of every write from three nodes on", Key, Auto);
        }

        foreach (var (key, _) in topology.Settings)
        {
            if ((NodeOf(key, DrainPrefix) is { } drained && topology.Find(drained) is null)
                || (NodeOf(key, StandbyPrefix) is { } standby && !topology.IsStandby(standby)))
            {
                yield return PlacementStep.Set($"clear the unused mark {key}", key, "");
            }
        }
    }

    /// <summary>
    /// Removes a dead member whose address now belongs to a newer one, as after a disk replacement, provided that
    /// live nodes hold all its data. Otherwise the new node would answer for both and count as two copies.
    /// </summary>
    private static IEnumerable<PlacementStep> Superseded(PlacementLayout layout, long wallMs)
    {
        var topology = layout.Topology;
        return
            from old in topology.Nodes
            where !layout.IsUp(old.Id) && topology.SuccessorOf(old) is { } successor && layout.IsUp(successor.Id)
            let shard = topology.ShardOf(old.Id)!
            where !topology.HoldsKeys(shard) || !shard.ReplicaSet.Contains(old.Id)
            where topology.Ranges.Ranges.Concat(topology.TimeSeries.Ranges).All(range =>
                !range.IsOwnedBy(old.Id) || range.Owners.Any(owner => owner.IsServing && layout.IsUp(owner.Node)))
            select new PlacementStep(
                $"remove {old.Id}: a new node has its address {layout.NameOf(old.Id)}",
                new TopologyCommand.RemoveNode(default, old.Id, wallMs));
    }

    private static NodeId? NodeOf(string key, string prefix) =>
        key.StartsWith(prefix, StringComparison.Ordinal) && NodeId.TryParse(key.AsSpan(prefix.Length), out var node)
            ? node
            : null;
}
