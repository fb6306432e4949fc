using Trefoil.ControlPlane.Placement;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>The leader keeps shards in replicas, and gives a cluster the settings its first nodes were started with.</summary>
public sealed partial class ControlNode
{
    private static readonly TimeSpan OrphanCheck = TimeSpan.FromMilliseconds(500);

    private readonly SortedDictionary<NodeId, TimeSpan> _orphanSince = [];
    private readonly PlacementController _placement = new();
    private TimeSpan _nextOrphanCheck;

    /// <summary>The topology in which no setting was missing: nothing to look for in it again.</summary>
    private Topology? _withSettings;

    /// <summary>Founds the configured cluster. Only a founder makes a cluster managed, never a later leader.</summary>
    private void FoundFirst(int seeds, List<ControlEffect> effects)
    {
        var isForming = seeds >= PlacementSettings.Copies;
        var state = isForming ? PlacementSettings.Forming : PlacementSettings.Auto;
        TopologyCommand[] slots = [new TopologyCommand.AssignSlots(default, _identity.Node, [SlotRange.All])];
        TopologyCommand[] first = !_config.IsManaged ? [] :
        [
            .. _config.Settings.Select(setting => new TopologyCommand.SetSetting(default, setting.Key, setting.Value)),
            new TopologyCommand.SetSetting(default, PlacementSettings.ShardedKey, _config.IsSharded ? "true" : ""),
            new TopologyCommand.SetSetting(default, PlacementSettings.Key, state),
            .. isForming ? [] : slots,
        ];
        if (_identity.Cluster.IsNone)
        {
            Found(ClusterId.Draw(_random), effects, first);
        }
        else if (_machine.Topology.SettingOf(PlacementSettings.Key) is null && _pending.Count == 0)
        {
            // The directory was used by a manual node that never had keys or peers.
            first = _config.IsManaged ? [.. FoundingLevel(), .. first] : first;
            Array.ForEach(first, command => ProposeQuietly(command with { Request = NextRequest() }, effects));
        }
    }

    /// <summary>
    /// A step is appended directly behind the topology that it was planned on and never retried, so it is applied to
    /// that topology or not at all.
    /// </summary>
    private void PlaceKeys(List<ControlEffect> effects)
    {
        var (topology, wallMs) = (_machine.Topology, _config.StartedAtMs + (long)_now.TotalMilliseconds);
        if (IsLeader && _offer is null && _raft!.LastIndex == topology.Version && topology.IsManaged()
            && !(topology.IsUnopened() && LacksVoters())
            && _placement.Tick(_now, wallMs, topology, ConditionOf) is { } step && !WaitsForVoterChange(step.Command))
        {
            Note(ControlEvent.Placement, step.Description, effects);
            var command = step.Command with { Request = NextRequest() };
            AppendAsLeader(command, TopologyCommandCodec.Encode(command));
        }
    }

    private bool LacksVoters() => _raft!.Configuration is { IsJoint: true } or { Incoming.Count: 1 }
        && _machine.Topology.Nodes.Count(node => ConditionOf(node.Id) != NodeCondition.Lost) >= 3;

    private NodeCondition ConditionOf(NodeId node) => AwaySince(node) is not { } since
        ? IsAlive(node) ? NodeCondition.Up : NodeCondition.Down
        : (_now - since).TotalSeconds < PlacementSettings.ReplaceAfter.In(_machine.Topology) ? NodeCondition.Down
        : NodeCondition.Lost;

    private void MigrateReplicas(List<ControlEffect> effects)
    {
        if (!IsLeader || _machine.Topology.IsManaged())
        {
            _orphanSince.Clear();
            return;
        }

        if (_now < _nextOrphanCheck)
        {
            return;
        }

        _nextOrphanCheck = _now + OrphanCheck;
        var orphans = ReplicaMigration.Orphans(_machine.Topology, IsAlive).ToList();
        foreach (var gone in _orphanSince.Keys.Where(id => !orphans.Exists(shard => shard.Id == id)).ToArray())
        {
            _orphanSince.Remove(gone);
        }

        foreach (var orphan in orphans)
        {
            _orphanSince.TryAdd(orphan.Id, _now);
            if (_now - _orphanSince[orphan.Id] >= _config.OrphanStability
                && !IsProposed<TopologyCommand.Replicate>(_ => true)
                && ReplicaMigration.Spare(_machine.Topology, IsAlive) is { } spare)
            {
                Note(ControlEvent.ReplicaMoves, $"{spare.Id} to shard {orphan.Id}, which has no living replica", effects);
                var command = new TopologyCommand.Replicate(NextRequest(), spare.Id, orphan.Primary);
                Start(new Pending(command, Timeout(command)) { Then = static (_, _) => { } }, effects);
            }
        }
    }

    /// <summary>Each setting once: what an operator changes later stays.</summary>
    private void ProposeSettings(List<ControlEffect> effects)
    {
        if (!IsLeader || ReferenceEquals(_withSettings, _machine.Topology))
        {
            return;
        }

        var isMissing = _machine.Topology.SettingOf(Departures.RemovedKey) is not null && !_machine.Topology.IsRemoved();
        if (isMissing)
        {
            ProposeSetting(Departures.RemovedKey, "", effects); // This node is in use again.
        }

        foreach (var (key, value) in _config.Settings)
        {
            if (_machine.Topology.SettingOf(key) is null)
            {
                isMissing = true;
                ProposeSetting(key, value, effects);
            }
        }

        _withSettings = isMissing ? null : _machine.Topology;
    }

    private void ProposeSetting(string key, string value, List<ControlEffect> effects)
    {
        if (!IsProposed<TopologyCommand.SetSetting>(set => set.Key == key))
        {
            var command = new TopologyCommand.SetSetting(NextRequest(), key, value);
            Start(new Pending(command, Timeout(command)) { Then = static (_, _) => { } }, effects);
        }
    }
}
