using Trefoil.Admin.Snapshots;
using Trefoil.ControlPlane;
using Trefoil.Sharding;
using Trefoil.Sharding.Planning;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;

namespace Trefoil.Admin.Checks;

/// <summary>Findings about what the next node failure would lose. Pure.</summary>
internal static class RedundancyChecks
{
    /// <summary>The deviation from an even share, in percent, at which a primary counts as unbalanced.</summary>
    private const double Uneven = 10;

    private const string StartAnother = "Add a node with `trefoil start --seeds`.";

    public static IEnumerable<Finding> Of(ClusterView view) =>
        Replicas(view).Concat(Zones(view)).Concat(Voters(view)).Concat(view.IsManaged ? Managed(view) : Balance(view))
            .Concat(Draining(view)).Concat(SingleCopies(view));

    private static IEnumerable<Finding> SingleCopies(ClusterView view)
    {
        if (view.Topology is not { Machines.Count: > 1 } topology)
        {
            return [];
        }

        (bool Holds, string Cause)[] causes =
        [
            (topology.WantedMode == ReplicationMode.Asynchronous, "Keys are replicated asynchronously"),
            (PlacementSettings.KeyMinCopies.In(topology) == 1, "key_min_copies is 1"),
            (PointSettings.ModeOf(topology) == ReplicationMode.Asynchronous, "Points are replicated asynchronously"),
            (RangeSettings.Of(topology, RangeKind.Assertions).Replicas == 1, "Claims have one replica"),
            (RangeSettings.Of(topology, RangeKind.TimeSeries).Replicas == 1, "Points have one replica"),
        ];
        return causes.Where(each => each.Holds).Select(each => new Finding(
            FindingKind.SingleCopy, $"{each.Cause}, so the loss of one node can lose acknowledged writes."));
    }

    private static IEnumerable<Finding> Managed(ClusterView view)
    {
        if (view.Machines.Count == 2)
        {
            yield return new Finding(
                FindingKind.TwoNodes, "Two nodes have one Raft voter: without it, neither serves keys.", StartAnother);
        }

        if (view.Topology is not { } topology || !topology.PlacesByMachine())
        {
            yield break;
        }

        foreach (var machine in topology.LackingMembers().Where(machine => view.IsUp(machine.Id)))
        {
            yield return new Finding(
                FindingKind.MembersMissing,
                $"{view.NameOf(machine.RespId)} has not opened the ports for all the shards that it should hold.",
                "If this persists, its log names the port. Free it, or restart the node with other member_ports.");
        }

        if (topology.FixedShards() is { } wanted && topology.MostShards() is var most && most < wanted)
        {
            yield return new Finding(
                FindingKind.ShardsMissing,
                $"The setting shards is {wanted}, but these nodes can hold only {most}.", StartAnother);
        }
    }

    private static IEnumerable<Finding> Draining(ClusterView view)
    {
        foreach (var member in view.Machines.Where(view.IsDraining))
        {
            yield return new Finding(
                FindingKind.Draining, $"{member.Address} is being drained.",
                $"`trefoil cluster drain {member.Address}` waits for the drain; --cancel stops it.");
        }
    }

    private static IEnumerable<Finding> Replicas(ClusterView view)
    {
        var alone = view.Primaries.Where(primary => primary.SlotCount > 0 && !view.ReplicasOf(primary).Any()).ToList();
        if (alone.Count > 0)
        {
            yield return new Finding(
                FindingKind.NoReplica, $"{Say.Some(alone.Count, "primary has", "primaries have")} no replica: {string.Join(", ", alone.Select(primary => primary.Address))}.",
                "If it dies, its slots are down until it returns. "
                + (view.IsManaged ? StartAnother
                    : view.Best.Voters.Count == 0 ? "A static cluster does not replicate keys."
                    : "`trefoil cluster add host:port --replica-of NODE` adds one."));
        }

        var pairs = view is { IsManaged: false, Topology: { } topology }
            ? topology.Shards.Count(shard => topology.MinCopies(shard) > 1 && topology.MembersOf(shard).Count() == 2)
            : 0;
        if (pairs > 0)
        {
            yield return new Finding(
                FindingKind.OneReplica,
                $"{Say.Some(pairs, "shard has", "shards have")} only one replica, and every write needs both copies.",
                "`trefoil cluster add host:port --replica-of NODE` adds another.");
        }

        foreach (var replica in view.Members.Where(member => !member.IsPrimary && !member.Line.IsDead && !view.Counts(member) && !view.IsSpare(member)))
        {
            yield return new Finding(
                FindingKind.ReplicaBehind, $"{replica.Address} has not caught up with {view.NameOf(replica.PrimaryId)}: it cannot take over yet.");
        }
    }

    private static IEnumerable<Finding> Zones(ClusterView view)
    {
        foreach (var primary in view.Primaries)
        {
            var zones = view.ReplicasOf(primary).Prepend(primary).Where(member => member.Zone.Length > 0 && !view.IsSpare(member))
                .GroupBy(member => member.Zone, StringComparer.Ordinal).Where(group => group.Count() > 1);
            foreach (var zone in zones)
            {
                yield return new Finding(
                    FindingKind.SameZone, $"{string.Join(" and ", zone.Select(member => member.Address))} share a shard and are in the same zone, {zone.Key}.",
                    $"Losing that zone would lose several copies{OfSlots(primary)}: {Remedy()}");
            }
        }

        static string OfSlots(MemberView primary) =>
            primary.SlotCount > 0 ? $" of slots {SlotRanges.Show(primary.Ranges)}" : "";

        string Remedy() =>
            !view.IsManaged ? "let one of them replicate another primary (CLUSTER REPLICATE)."
            : view.Topology is { } topology && topology.PlacesByMachine()
                && topology.SettingOf(KeyMembers.ZoneSurvivalKey) != "yes"
                ? "add a node in another zone, or with three zones run `CONFIG SET zone-survival yes`."
            : "add a node in another zone.";
    }

    private static IEnumerable<Finding> Voters(ClusterView view)
    {
        var voters = view.Best.Voters;
        if (voters.Count == 0)
        {
            yield break;
        }

        var away = voters.Where(id => view.Find(id) is not { Health: "ok" }).ToList();
        if (away.Count > 0)
        {
            yield return new Finding(
                FindingKind.VotersAway, $"{away.Count} of {voters.Count} voters are unreachable: {string.Join(", ", away.Select(view.NameOf))}.",
                "Topology changes and failovers need a majority of them.");
        }
        else if (voters.Count < VoterController.TargetCount(view.Machines.Count))
        {
            yield return new Finding(
                FindingKind.FewVoters, $"{voters.Count} of {VoterController.TargetCount(view.Machines.Count)} voters are in place.", "The cluster adds the rest automatically.");
        }
    }

    private static IEnumerable<Finding> Balance(ClusterView view)
    {
        var primaries = view.Primaries.ToList();
        var ideal = (double)view.AssignedSlots / Math.Max(1, primaries.Count);
        var uneven = primaries.Where(primary => Math.Abs(primary.SlotCount - ideal) > Math.Max(1, ideal * Uneven / 100)).ToList();
        if (primaries.Count > 1 && uneven.Count > 0 && !view.IsStandalone)
        {
            yield return new Finding(
                FindingKind.Uneven, $"The primaries own between {primaries.Min(primary => primary.SlotCount)} and {Say.Slots(primaries.Max(primary => primary.SlotCount))}.",
                "Run `trefoil cluster rebalance`.");
        }
    }
}
