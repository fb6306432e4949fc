using System.Collections;
using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;

namespace Trefoil.Sharding;

/// <summary>What each command does to a topology, or why not: pure functions, one per command.</summary>
internal static class TopologyRules
{
    /// <summary>How long a removed id is remembered, in milliseconds of the commands' own clocks.</summary>
    public const long RemovedForMs = 60_000;

    public static readonly CommandResult Unchanged = new CommandResult.Done(Changed: false);

    public static (Topology Topology, CommandResult Result) Decide(Topology topology, TopologyCommand command)
    {
        var (next, result) = DecideAlone(topology, command);
        return next.Migrations.Count == 0 || ReferenceEquals(next, topology) ? (next, result) : (MigrationRules.Settled(next), result);
    }

    private static (Topology Topology, CommandResult Result) DecideAlone(Topology topology, TopologyCommand command)
    {
        if (topology.ClusterId.IsNone && command is not TopologyCommand.FoundCluster)
        {
            return Refuse(topology, Refusals.NotFounded);
        }

        if (topology.IsStandalone() && StandaloneRules.Decide(topology, command) is { } decided)
        {
            return decided;
        }

        return command switch
        {
            TopologyCommand.FoundCluster found => Found(topology, found),
            TopologyCommand.AddNode add => Add(topology, add),
            TopologyCommand.RemoveNode remove => Remove(topology, remove),
            TopologyCommand.UpdateNode update => Update(topology, update),
            TopologyCommand.AssignSlots assign => Assign(topology, assign),
            TopologyCommand.RemoveSlots remove => Unassign(topology, remove),
            TopologyCommand.SetSlotOwner set => SetOwner(topology, set),
            TopologyCommand.MoveSlot move => SlotMoveRules.Move(topology, move),
            TopologyCommand.MarkSlot mark => SlotMoveRules.Mark(topology, mark),
            TopologyCommand.ClearMark clear => SlotMoveRules.Clear(topology, clear),
            TopologyCommand.SetConfigEpoch set => SetEpoch(topology, set),
            TopologyCommand.BumpEpoch bump => Bump(topology, bump),
            TopologyCommand.SetSetting set => Set(topology, set),
            TopologyCommand.EndStandalone end => StandaloneRules.End(topology, end),
            TopologyCommand.HostMember host => KeyMemberRules.Host(topology, host),
            TopologyCommand.Detach detach => KeyMemberRules.Detach(topology, detach),
            TopologyCommand.Replicate replicate => ShardRules.Replicate(topology, replicate),
            TopologyCommand.ChangeReplicaSet change => ShardRules.ChangeReplicaSet(topology, change),
            TopologyCommand.BeginElection begin => ShardRules.BeginElection(topology, begin),
            TopologyCommand.Promote promote => ShardRules.Promote(topology, promote),
            TopologyCommand.BeginMigrations begin => MigrationRules.Begin(topology, begin),
            TopologyCommand.RestartMigration restart => MigrationRules.Restart(topology, restart),
            TopologyCommand.CompleteMigration complete => MigrationRules.Complete(topology, complete),
            TopologyCommand.AbortMigration abort => MigrationRules.Abort(topology, abort),
            TopologyCommand.CleanMigration clean => MigrationRules.Clean(topology, clean),
            TopologyCommand.KeepRanges keep => RangeRules.Keep(topology, keep),
            TopologyCommand.DefineRanges define => RangeRules.Define(topology, define),
            TopologyCommand.SplitRange split => RangeRules.Split(topology, split),
            TopologyCommand.MergeRanges merge => RangeRules.Merge(topology, merge),
            TopologyCommand.MoveRange move => RangeRules.Move(topology, move),
            TopologyCommand.RangeCaughtUp told => RangeRules.CaughtUp(topology, told),
            TopologyCommand.DefineTimeSeries define => RangeRules.Define(topology, define),
            TopologyCommand.MarkAway mark => RangeRules.MarkAway(topology, mark),
            TopologyCommand.ChangeSchema change => SchemaLog.Append(topology, change),
            TopologyCommand.ForgetDeletions forget => SchemaLog.Forget(topology, forget),
            _ => throw new ArgumentException($"Not a command of these rules: {command.GetType().Name}", nameof(command)),
        };
    }

    private static (Topology, CommandResult) Found(Topology topology, TopologyCommand.FoundCluster found)
    {
        if (!topology.ClusterId.IsNone)
        {
            return Refuse(topology, Refusals.AlreadyFounded);
        }

        if (found.Cluster.IsNone || found.Name.Length == 0 || !TopologyCodec.Fits(found.Name, Topology.MaxNameBytes))
        {
            return Refuse(topology, Refusals.InvalidCluster);
        }

        if (Problem(found.First) is { } problem)
        {
            return Refuse(topology, problem);
        }

        var first = Fresh(found.First) with { MemberId = Math.Max(1, found.First.MemberId) };
        var next = topology with
        {
            ClusterId = found.Cluster,
            ClusterName = found.Name,
            CurrentEpoch = first.ConfigEpoch,
            NextMemberId = first.MemberId + 1,
            Members = [first],
            Slots = SlotMap.Unassigned(1),
        };
        return (ShardRules.Joined(next, first.Id), new CommandResult.Done(first.MemberId));
    }

    private static (Topology, CommandResult) Add(Topology topology, TopologyCommand.AddNode add)
    {
        if ((Problem(add.Record) ?? Malformed(add.Claims) ?? FeatureLevel.Problem(topology, add)) is { } problem)
        {
            return Refuse(topology, problem);
        }

        return topology.Find(add.Record.Id) switch
        {
            null => Insert(topology, add.Record, add.Claims),
            { IsHosted: true } hosted => Refuse(topology, KeyMemberRules.NotANode(topology, hosted)),
            var present => Readd(topology, present, add.Record),
        };
    }

    /// <summary>Adds a member in a shard of its own, with those of its claimed slots that nobody owns.</summary>
    public static (Topology, CommandResult) Insert(Topology topology, NodeRecord added, IReadOnlyList<SlotRange> claims)
    {
        if (topology.Members.Length == Topology.MaxNodes)
        {
            return Refuse(topology, Refusals.TooManyNodes);
        }

        var taken = topology.Members.Any(node => node.ConfigEpoch == added.ConfigEpoch);
        var epoch = taken ? topology.CurrentEpoch + 1 : added.ConfigEpoch;
        var record = Fresh(added) with { MemberId = topology.NextMemberId, ConfigEpoch = epoch };
        var position = ~topology.IndexOf(record.Id);
        var next = WithMembers(topology, [.. topology.Members[..position], record, .. topology.Members[position..]]) with
        {
            NextMemberId = record.MemberId + 1,
            CurrentEpoch = Math.Max(topology.CurrentEpoch, epoch),
            Removed = [.. topology.Removed.Where(removed => removed.Id != record.Id)],
        };
        var unowned = claims.SelectMany(range => Enumerable.Range(range.Start, range.Count))
            .Where(slot => next.Slots[slot] == 0)
            .Select(slot => new SlotRange(slot, slot))
            .ToArray();
        next = next with { Slots = next.Slots.With(unowned, (ushort)(position + 1)) };
        return (ShardRules.Joined(next, record.Id), new CommandResult.Done(record.MemberId));
    }

    /// <summary>A listed member joins again: it was reset without leaving and has lost its Raft log, so it gets a new Raft id.</summary>
    /// <remarks>Its slots stay its own: nobody else was given them, and only an empty node may join.</remarks>
    private static (Topology, CommandResult) Readd(Topology topology, NodeRecord present, NodeRecord record)
    {
        var again = present with { MemberId = topology.NextMemberId, Endpoints = record.Endpoints, Zone = record.Zone };
        var next = KeyMemberRules.Moved(topology, again).Aggregate(topology, With) with
        {
            NextMemberId = again.MemberId + 1,
        };
        next = next.MembersOn(again.Id).Select(member => member.Id).Aggregate(next, ShardRules.Emptied);
        return (RangeRules.Emptied(next, again.Id), new CommandResult.Done(again.MemberId));
    }

    private static (Topology, CommandResult) Remove(Topology topology, TopologyCommand.RemoveNode remove)
    {
        var position = topology.IndexOf(remove.Node);
        RemovedNode[] remembered = [.. topology.Removed.Where(node => remove.NowMs - node.AtMs <= RemovedForMs)];
        if (position < 0)
        {
            return remembered.Any(node => node.Id == remove.Node)
                ? (topology, Unchanged)
                : Refuse(topology, Refusals.UnknownNode(NodeRecord.RespIdOf(remove.Node)));
        }

        if (topology.Members[position].IsHosted)
        {
            return Refuse(topology, KeyMemberRules.NotANode(topology, topology.Members[position]));
        }

        if (topology.Machines.Count == 1)
        {
            return Refuse(topology, Refusals.ForgetLast);
        }

        var skipped = Math.Max(0, remembered.Length + 1 - TopologyCodec.MaxRemoved);
        var next = topology.MembersOn(remove.Node).Select(member => member.Id).Aggregate(topology, Without) with
        {
            Removed = [.. remembered.Skip(skipped), new RemovedNode(remove.Node, remove.NowMs)],
        };
        var undrain = new TopologyCommand.SetSetting(default, PlacementSettings.DrainPrefix + remove.Node, "");
        return next.IsDraining(remove.Node) && FeatureLevel.Of(next) >= FeatureLevel.NodeLifecycle
            ? Set(next, undrain)
            : (next, CommandResult.Ok);
    }

    /// <summary>The topology without a member and what belonged to it, whoever it is.</summary>
    public static Topology Without(Topology topology, NodeId node)
    {
        topology = RangeRules.Left(ShardRules.Left(topology, node), node);
        return WithMembers(topology, [.. topology.Members.Where(member => member.Id != node)]) with
        {
            Marks = topology.Marks.Without(node),
        };
    }

    private static (Topology, CommandResult) Update(Topology topology, TopologyCommand.UpdateNode update)
    {
        if (topology.Find(update.Node) is not { IsHosted: false } node)
        {
            return Unknown(topology, update.Node);
        }

        if (NodeRecord.EndpointsProblem(update.Endpoints, update.Zone) is { } problem)
        {
            return Refuse(topology, problem);
        }

        var updated = node with { Endpoints = update.Endpoints, Zone = update.Zone };
        if (updated == node)
        {
            return (topology, Unchanged);
        }

        // A member whose address is taken over has none until it announces a new one.
        var displaced = FeatureLevel.Of(topology) < FeatureLevel.NodeLifecycle ? [] : topology.Nodes
            .Where(other => other.Id != node.Id && Departures.SharesAddress(other.Endpoints, update.Endpoints))
            .Select(other => other with { Endpoints = Departures.WithoutPorts(other.Endpoints) });
        var changed = displaced.Append(updated).SelectMany(machine => KeyMemberRules.Moved(topology, machine));
        return (changed.Aggregate(topology, With), CommandResult.Ok);
    }

    private static (Topology, CommandResult) Assign(Topology topology, TopologyCommand.AssignSlots assign)
    {
        var position = topology.IndexOf(assign.Node);
        if (position < 0)
        {
            return Unknown(topology, assign.Node);
        }

        if (!topology.Members[position].IsPrimary)
        {
            return Refuse(topology, Refusals.NotPrimary);
        }

        return (FirstProblem(topology, assign.Ranges, mustBeOwned: false) ?? MigrationRules.Unclean(topology, assign.Ranges, assign.Node)) is { } problem
            ? Refuse(topology, problem)
            : (SlotMoveRules.Given(topology, assign.Ranges, assign.Node), CommandResult.Ok);
    }

    private static (Topology, CommandResult) Unassign(Topology topology, TopologyCommand.RemoveSlots remove) =>
        (FirstProblem(topology, remove.Ranges, mustBeOwned: true) ?? MigrationRules.Moving(topology, remove.Ranges)) is { } problem
            ? Refuse(topology, problem)
            : (SlotMoveRules.Taken(topology, remove.Ranges, remove.Node), CommandResult.Ok);

    private static (Topology, CommandResult) SetOwner(Topology topology, TopologyCommand.SetSlotOwner set)
    {
        if (SlotMoveRules.Problem(topology, set.Slot, set.Node) is { } problem)
        {
            return Refuse(topology, problem);
        }

        return topology.Owns(set.Node, set.Slot)
            ? (topology, Unchanged)
            : (SlotMoveRules.Given(topology, [new SlotRange(set.Slot, set.Slot)], set.Node), CommandResult.Ok);
    }

    private static (Topology, CommandResult) SetEpoch(Topology topology, TopologyCommand.SetConfigEpoch set)
    {
        if (topology.Find(set.Node) is not { } node)
        {
            return Unknown(topology, set.Node);
        }

        if (set.Epoch > long.MaxValue)
        {
            return Refuse(topology, Refusals.InvalidEpoch(set.Epoch));
        }

        if (topology.Members.Length > 1)
        {
            return Refuse(topology, Refusals.EpochNotAlone);
        }

        if (node.ConfigEpoch != 0)
        {
            return Refuse(topology, Refusals.EpochSet);
        }

        var next = With(topology, node with { ConfigEpoch = set.Epoch });
        return (next with { CurrentEpoch = Math.Max(topology.CurrentEpoch, set.Epoch) }, CommandResult.Ok);
    }

    /// <summary>Redis' clusterBumpConfigEpochWithoutConsensus: a node that has the highest epoch alone keeps it.</summary>
    private static (Topology, CommandResult) Bump(Topology topology, TopologyCommand.BumpEpoch bump)
    {
        if (topology.Find(bump.Node) is not { } node)
        {
            return Unknown(topology, bump.Node);
        }

        if (node.ConfigEpoch != 0 && node.ConfigEpoch == topology.CurrentEpoch)
        {
            return (topology, new CommandResult.Done(node.ConfigEpoch, Changed: false));
        }

        var epoch = topology.CurrentEpoch + 1;
        return (With(topology, node with { ConfigEpoch = epoch }) with { CurrentEpoch = epoch }, new CommandResult.Done(epoch));
    }

    private static (Topology, CommandResult) Set(Topology topology, TopologyCommand.SetSetting set)
    {
        set = Routing.ShardStates.Resolve(topology, set);
        var others = topology.Settings.Where(setting => setting.Key != set.Key).ToList();
        if (set.Key.Length == 0 || !TopologyCodec.Fits(set.Key, TopologyCodec.MaxKeyBytes)
            || !TopologyCodec.Fits(set.Value, TopologyCodec.MaxValueBytes)
            || (set.Value.Length > 0 && others.Count == Topology.MaxSettings))
        {
            return Refuse(topology, Refusals.InvalidSetting);
        }

        if (set.Key == ShardRules.ModeSetting && set.Value.Length > 0 && ShardRules.Parse(set.Value) is null)
        {
            return Refuse(topology, Refusals.InvalidMode);
        }

        if ((RangeSettings.Problem(set.Key, set.Value) ?? PointSettings.Problem(set.Key, set.Value)
            ?? FeatureLevel.Problem(topology, set) ?? UserSettings.Problem(topology, set)
            ?? KeyMemberRules.Problem(topology, set) ?? ClusterRole.ProblemOf(topology, set)) is { } problem)
        {
            return Refuse(topology, problem);
        }

        if (set.Value.Length > 0)
        {
            others.Add(new Setting(set.Key, set.Value));
        }

        others.Sort((left, right) => string.CompareOrdinal(left.Key, right.Key));
        return (topology with { Settings = others }, CommandResult.Ok);
    }

    /// <summary>Redis' checkSlotAssignmentsOrReply: the first slot in the given order that will not do.</summary>
    private static string? FirstProblem(Topology topology, IReadOnlyList<SlotRange> ranges, bool mustBeOwned)
    {
        var seen = new BitArray(HashSlot.Count);
        foreach (var range in ranges)
        {
            if (!range.IsValid)
            {
                return Refusals.InvalidSlot;
            }

            for (var slot = range.Start; slot <= range.End; slot++)
            {
                if (topology.Slots[slot] != 0 != mustBeOwned)
                {
                    return mustBeOwned ? Refusals.Unassigned(slot) : Refusals.Busy(slot);
                }

                if (seen[slot])
                {
                    return Refusals.Repeated(slot);
                }

                seen[slot] = true;
            }
        }

        return null;
    }

    private static string? Problem(NodeRecord record) =>
        record.Problem()
        ?? (record.ConfigEpoch > long.MaxValue ? Refusals.InvalidEpoch(record.ConfigEpoch) : null)
        ?? (record.MemberId > long.MaxValue ? Refusals.InvalidCluster : null);

    /// <summary>Without what a member says only once it is one: a command's bytes do not hold it.</summary>
    private static NodeRecord Fresh(NodeRecord record) => record with { KeepsAssertions = false, KeepsTimeSeries = false, IsAway = false };

    private static string? Malformed(IReadOnlyList<SlotRange> ranges) =>
        ranges.All(range => range.IsValid) ? null : Refusals.InvalidSlot;

    /// <summary>Another member list: slots follow their owners to their new places, those of the absent fall free.</summary>
    private static Topology WithMembers(Topology topology, NodeRecord[] members)
    {
        var next = topology with { Members = members };
        var renumbered = new ushort[topology.Members.Length + 1];
        for (var i = 0; i < topology.Members.Length; i++)
        {
            renumbered[i + 1] = (ushort)Math.Max(0, next.IndexOf(topology.Members[i].Id) + 1);
        }

        return next with { Slots = topology.Slots.Renumber(renumbered, members.Length) };
    }

    /// <summary>The topology with another record of a member.</summary>
    public static Topology With(Topology topology, NodeRecord changed)
    {
        NodeRecord[] members = [.. topology.Members];
        members[topology.IndexOf(changed.Id)] = changed;
        return topology with { Members = members };
    }

    private static (Topology, CommandResult) Unknown(Topology topology, NodeId id) =>
        Refuse(topology, Refusals.UnknownNode(NodeRecord.RespIdOf(id)));

    private static (Topology, CommandResult) Refuse(Topology topology, string error) =>
        (topology, new CommandResult.Refused(error));
}
