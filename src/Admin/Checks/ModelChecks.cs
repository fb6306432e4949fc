using Trefoil.Admin.Snapshots;
using Trefoil.Sharding;

namespace Trefoil.Admin.Checks;

/// <summary>Findings about claims, points, damaged stores and restores. Pure.</summary>
internal static class ModelChecks
{
    public static IEnumerable<Finding> Of(ClusterView view)
    {
        foreach (var member in view.Machines.Where(member => member.Damage is not null))
        {
            yield return new Finding(FindingKind.StoreDamaged, $"{member.Address}: {member.Damage}");
        }

        // The view of a static cluster has no topology, and each of its nodes keeps its own mark.
        var isMarked = view.Topology?.SettingOf(PortableSettings.RestoreKey) is not null;
        if (isMarked || view.Machines.Any(member => member.HasRestoreMark))
        {
            yield return new Finding(
                FindingKind.RestoreUnfinished, "A restore was begun and has not ended, so its models serve no clients.",
                "If it is no longer running, repeat the same `trefoil backup restore` command, "
                + "or give it up with `trefoil backup restore --abandon`.");
        }

        var isAllUp = view.Members.All(member => member.Report is not null);
        foreach (var model in view.Models)
        {
            if (model.Unavailable > 0)
            {
                yield return new Finding(
                    FindingKind.Unavailable,
                    $"{model.Unavailable} of {model.Copies.Count} ranges of {model.Name} have no copy on a running node.",
                    "Start the nodes that are down. Forgetting them loses data that has no other copy.", model.Name);
            }

            if (model.UnderReplicated > 0)
            {
                yield return new Finding(
                    FindingKind.UnderReplicated,
                    $"{model.UnderReplicated} of {model.Copies.Count} ranges of {model.Name} have fewer than "
                    + $"{model.Wanted} complete copies on running nodes.",
                    isAllUp ? "The cluster is copying them." : "Start the nodes that are down, or forget them.",
                    model.Name);
            }
        }
    }
}
