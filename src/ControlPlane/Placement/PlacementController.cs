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

    /// <summary>How long primaries stay where others have put them. A node that handed over may be stopping.</summary>
    private static readonly TimeSpan HandBackDelay = TimeSpan.FromSeconds(10);

    private readonly RecentOwners _owners = new();
    private Topology? _seen;
    private TimeSpan _nextCheck;
    private TimeSpan _nextMigration;
    private TimeSpan _nextHandOver;

    // The nodes' health when the last topology needed no step, and no pause was running.
    private NodeCondition[]? _settled;

    /// <summary>For a dry run, which leaves no time between changes of primaries.</summary>
    public bool IsDryRun { get; init; }

    /// <summary>The next step, if one is due. Its command has no request id yet.</summary>
    public PlacementStep? Tick(TimeSpan now, long wallMs, Topology topology, Func<NodeId, NodeCondition> condition)
    {
        if (now < _nextCheck && ReferenceEquals(topology, _seen))
        {
            return null;
        }

        _nextCheck = now + Interval;
        NodeCondition[] health = [.. topology.Machines.Select(node => condition(node.Id))];
        if (ReferenceEquals(topology, _seen) && _settled is not null && _settled.SequenceEqual(health))
        {
            return null;
        }

        Pause(now, topology);
        _seen = topology;
        var step = Steps(new PlacementLayout(topology, condition), now, wallMs).FirstOrDefault(step =>
            step is not null && !_owners.HoldsBack(now, step)
            && TopologyRules.Decide(topology, step.Command).Result is CommandResult.Done);
        _settled = step is null && now >= _nextMigration && now >= _nextHandOver && now >= _owners.Until
            ? health
            : null;
        return step;
    }

    private IEnumerable<PlacementStep?> Steps(PlacementLayout layout, TimeSpan now, long wallMs)
    {
        var replicas = new ReplicaPlacement(layout);
        Func<IEnumerable<PlacementStep?>>[] stages =
        [
            () => Settings(layout),
            () => Superseded(layout, wallMs),
            replicas.Repairs,
            () => [SlotPlacement.Assign(layout)],
            () => now >= _nextMigration ? SlotPlacement.Moves(layout, wallMs) : [],
            () => [PrimaryPlacement.Next(layout, mayHandOver: now >= _nextHandOver)],
            replicas.Improvements,
        ];
        return stages.SelectMany(stage => stage());
    }

    /// <summary>Starts the pauses after an aborted migration, and after a change of primary.</summary>
    private void Pause(TimeSpan now, Topology topology)
    {
        if (_seen is not null && topology.Migrations.Any(move =>
            move.State == MigrationState.Aborted && _seen.FindMigration(move.Id)?.State != MigrationState.Aborted))
        {
            _nextMigration = now + PauseAfterAbort;
        }

        if (IsDryRun || !topology.PlacesByMachine())
        {
            return;
        }

        _owners.Observe(now, _seen ?? topology, topology);
        if (_seen is null || topology.Shards.Any(IsUnasked))
        {
            _nextHandOver = now + HandBackDelay;
        }

        // The mark may have been set since the last look, or cleared.
        bool IsUnasked(ShardRecord shard) => _seen.FindShard(shard.Id) is { } before && before.Epoch != shard.Epoch
            && before.ReplicaSet.Count > 1 && (_seen.SuccessorIn(before) ?? topology.SuccessorIn(before)) is null;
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
        if ((state == Converting && (isReplicated || (topology.Machines.Count < Copies && layout.Active.Count == 1)))
            || (state == Forming && (topology.Removed.Count > 0 || (topology.Machines.Count >= Copies && isOpen))))
        {
            yield return PlacementStep.Set("require two copies of every write from three nodes on", Key, Auto);
        }

        foreach (var (key, _) in topology.Settings)
        {
            if ((NodeOf(key, DrainPrefix) is { } drained && topology.Find(drained) is null)
                || (NodeOf(key, StandbyPrefix) is { } standby && !topology.IsStandby(standby))
                || (NodeOf(key, KeyMembers.EmptyingPrefix) is { } spare && topology.Find(spare)?.IsPrimary != true))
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
            from old in topology.Machines
            where !layout.IsUp(old.Id) && topology.SuccessorOf(old) is { } successor && layout.IsUp(successor.Id)
            where topology.MembersOn(old.Id).All(member => topology.ShardOf(member.Id) is { } shard
                && (!topology.HoldsKeys(shard) || !shard.ReplicaSet.Contains(member.Id)))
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
