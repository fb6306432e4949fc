using Trefoil.Admin.Snapshots;
using Trefoil.Sharding;

namespace Trefoil.Admin.Checks;

/// <summary>Findings about copies that do not exist yet. Pure.</summary>
internal static class CopyChecks
{
    public static IEnumerable<Finding> Of(ClusterView view) => Reported(view).Concat(Keys(view));

    /// <summary>Whether some data lacks a copy, or may, for as long as there is this finding.</summary>
    public static bool MeansMissingCopy(Finding finding) =>
        finding.Severity == Severity.Error || HasProgress(finding)
        || finding.Kind == FindingKind.ReplicaBehind || finding.Kind == FindingKind.UnderReplicated
        || finding.Kind == FindingKind.NodeLags || finding.Kind == FindingKind.NodeUnready;

    /// <summary>Whether it is a node's own report of a copy that it lacks.</summary>
    public static bool HasProgress(Finding finding) =>
        finding.Kind == FindingKind.CopyIncomplete || finding.Kind == FindingKind.CopyStuck;

    private static IEnumerable<Finding> Reported(ClusterView view) =>
        from member in view.Machines
        from copy in member.Copies
        select new Finding(
            copy.Obstacle is null ? FindingKind.CopyIncomplete : FindingKind.CopyStuck,
            $"{member.Address} lacks a copy of the {copy.Model}: {Say.Progress(copy)}.",
            "Stop no other node before `trefoil cluster check --wait` has ended.");

    /// <summary>A managed cluster gives a shard its next replica a moment after it has lost one.</summary>
    private static IEnumerable<Finding> Keys(ClusterView view)
    {
        if (view.Topology is not { } topology || !topology.IsManaged())
        {
            yield break;
        }

        var wanted = Math.Clamp(topology.StayingMachines(), 1, PlacementSettings.Copies);
        var shards = topology.Shards.Where(shard => topology.SlotCountOf(shard.Primary) > 0).ToList();
        if (shards.Count(shard => topology.MembersOf(shard).Count() < wanted) is > 0 and var lacking)
        {
            yield return new Finding(
                FindingKind.UnderReplicated,
                $"{lacking} of {shards.Count} shards of keys have fewer than {wanted} members.",
                "The cluster adds them on nodes that have room.", Model: "keys");
        }
    }
}
