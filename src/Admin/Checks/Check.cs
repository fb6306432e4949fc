using Trefoil.Admin.Snapshots;
using Trefoil.Sharding.Planning;

namespace Trefoil.Admin.Checks;

/// <summary>Finds a cluster's current problems, and those that a failure would cause. Pure.</summary>
internal static class Check
{
    /// <summary>The maximum number of slot ranges shown on one line.</summary>
    public const int MostRanges = 6;

    /// <summary>A standby's nodes are asked at different moments, between which its progress may be recorded.</summary>
    private const int ProgressVersions = 10;

    /// <summary>All findings, the worst first.</summary>
    public static IReadOnlyList<Finding> Of(ClusterView view) =>
    [
        .. FaultChecks.Of(view),
        .. Members(view).Concat(Agreement(view)).Concat(Slots(view)).Concat(MigrationChecks.Of(view)).Concat(RedundancyChecks.Of(view))
            .Concat(CopyChecks.Of(view)).Concat(DurabilityChecks.Of(view)).Concat(ReportedChecks.Of(view))
            .Concat(ModelChecks.Of(view)).Concat(ShardStateChecks.Of(view)).Concat(RoleChecks.Of(view))
            .Concat(Versions(view)).OrderByDescending(finding => finding.Severity),
    ];

    /// <summary>Whether nodes disagree in a way that may be transient, so the caller should check again.</summary>
    public static bool IsUnsettled(ClusterView view) =>
        Current(view).Select(report => report.Signature).Distinct(StringComparer.Ordinal).Count() > 1
        || Current(view).Select(report => report.TopologyVersion).Distinct().Count() > 1;

    /// <summary>Whether a running node has a key member that does not answer, as just after it was added.</summary>
    public static bool IsOpeningPorts(ClusterView view) =>
        view.Members.Any(member => member.Report is null && view.MachineOf(member).Report is not null);

    /// <summary>Skips nodes with a hung disk: they cannot follow the topology, which needs no extra finding.</summary>
    private static IEnumerable<NodeReport> Current(ClusterView view) =>
        view.Members.Where(member => member.Stall is null).Select(member => member.Report).OfType<NodeReport>();

    private static IEnumerable<Finding> Members(ClusterView view)
    {
        // A node that is down gets one finding, not one for each of its key members.
        foreach (var member in view.Members.Where(member => view.MachineOf(member) is var machine
            && (machine.Id == member.Id || machine.Health == "ok")))
        {
            var who = $"{member.Address} ({member.Role}, {member.Id})";
            if (HasSuccessor(view, member))
            {
                yield return new Finding(
                    FindingKind.NodeFailed, $"{who} is missing: {member.Failure}",
                    "If it still has its disk, start it at another address. "
                    + $"Otherwise `trefoil cluster replace {member.Address}` lets the new node take its place.");
            }
            else if (member.Line.IsDead)
            {
                yield return new Finding(
                    FindingKind.NodeFailed, $"{who} is marked as failed: {member.Failure ?? "it is reachable from here."}",
                    member.SlotCount > 0 && !view.ReplicasOf(member).Any()
                        ? "Start it again: its slots have no other copy."
                        : $"Start it again, or remove it with `trefoil cluster forget {member.Address}`.");
            }
            else if (member.Report is null)
            {
                yield return new Finding(
                    FindingKind.NodeSilent, $"{who} is unreachable from here: {member.Failure}",
                    member.Line.IsSuspect ? "Other nodes cannot reach it either." : "Check that it is running and that its advertised address is reachable from this machine.");
            }
            else if (member.Line.IsSuspect)
            {
                yield return new Finding(FindingKind.NodeSuspected, $"{who} is suspected: other nodes have not heard from it recently.");
            }

            if (member.Report is { IsClusterOk: false })
            {
                yield return new Finding(FindingKind.ClusterState, $"{member.Address} reports cluster_state:fail.");
            }
        }
    }

    /// <summary>A failed member's address gets only 2 s to answer, so the topology is consulted too.</summary>
    private static bool HasSuccessor(ClusterView view, MemberView member) =>
        member.IsSuperseded || (member is { Line.IsDead: true, Report: null }
            && view.Members.Any(other => other.Address == member.Address && !other.Line.IsDead));

    private static IEnumerable<Finding> Agreement(ClusterView view)
    {
        foreach (var report in Current(view).Where(report => report.Signature != view.Best.Signature))
        {
            yield return new Finding(
                FindingKind.MapDiffers, $"{report.Asked} has a different slot map (topology version {report.TopologyVersion}) than {view.Best.Asked} ({view.Best.TopologyVersion}).",
                "If this persists, the node is partitioned from the cluster. Check its log.");
        }

        var oldest = view.Best.TopologyVersion - (view.RecordsProgress ? ProgressVersions : 0);
        var outdated = Current(view).Where(report => report.TopologyVersion < oldest);
        foreach (var report in outdated.Where(report => report.Signature == view.Best.Signature))
        {
            yield return new Finding(
                FindingKind.TopologyLags, $"{report.Asked} shows topology version {report.TopologyVersion}, {view.Best.Asked} shows {view.Best.TopologyVersion}.");
        }

        if (view.Reports.All(report => report.RaftLeader.Length == 0) && view.Best.Info.ContainsKey("raft_leader"))
        {
            yield return new Finding(
                FindingKind.NoLeader, "There is no Raft leader, so topology changes and failovers are blocked.",
                "Restart a majority of the voters. If they are permanently lost, run `trefoil cluster recover`.");
        }
    }

    private static IEnumerable<Finding> Slots(ClusterView view)
    {
        if (view.IsSwitching)
        {
            yield return new Finding(
                FindingKind.SwitchUnfinished,
                "The switch to sharded mode has not finished, so only database 0 can be used.",
                "It continues once the primary and its replicas are up. `trefoil cluster manage --sharded` waits for it, "
                + "and `--sharded false` cancels it.");
        }

        if (view.FreeSlots is { Count: > 0 } free)
        {
            yield return new Finding(
                FindingKind.SlotsUncovered, $"{Say.Slots(SlotRanges.Count(free))} have no owner: {SlotRanges.Show(free, MostRanges)}.",
                "Assign them with CLUSTER ADDSLOTSRANGE or `redis-cli --cluster fix`.");
        }

        foreach (var member in view.Members)
        {
            if (member.Report?.Info.GetValueOrDefault("cluster_unowned_keys") is { } keys)
            {
                yield return new Finding(
                    FindingKind.KeysUnowned, $"{member.Address} has {keys} keys in slots that it does not own.",
                    "Clients cannot read them. See 'Loading a dump file' in docs/operating/durability.md.");
            }

            if (member.Report?.Self.Marks is { Count: > 0 } marks)
            {
                var open = SlotRanges.Normal(marks.Select(mark => SlotRanges.ReadOne(mark.TrimStart('[').Split('-')[0])).OfType<Sharding.SlotRange>());
                yield return new Finding(
                    FindingKind.SlotsOpen, $"{member.Address} has {Say.Slots(SlotRanges.Count(open))} marked as migrating or importing: {SlotRanges.Show(open, MostRanges)}.",
                    "If no migration is running, use `redis-cli --cluster fix` or CLUSTER SETSLOT ... STABLE.");
            }
        }
    }

    private static IEnumerable<Finding> Versions(ClusterView view)
    {
        var groups = view.Reports.Where(report => report.Version.Length > 0).GroupBy(report => report.Version, StringComparer.Ordinal)
            .OrderBy(group => Version.TryParse(group.Key, out var version) ? version : new Version()).ToList();
        foreach (var old in groups.SkipLast(1))
        {
            yield return new Finding(
                FindingKind.VersionLags, $"{string.Join(", ", old.Select(report => report.Asked))} run {old.Key}, others {groups[^1].Key}.", "Finish the upgrade.");
        }
    }
}
