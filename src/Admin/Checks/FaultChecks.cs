using Trefoil.Admin.Snapshots;

namespace Trefoil.Admin.Checks;

/// <summary>Faults of nodes that are running: hung or full disks, and broken links. Pure.</summary>
internal static class FaultChecks
{
    public static IEnumerable<Finding> Of(ClusterView view)
    {
        foreach (var member in view.Machines.Where(member => member.Stall is not null))
        {
            yield return new Finding(
                FindingKind.DiskStalled, $"{member.Address}: {member.Stall}.",
                "Check that machine's disk and its kernel log. The node rejoins by itself when the disk answers.");
        }

        foreach (var member in view.Machines.Where(member => member.DiskFull is not null))
        {
            yield return new Finding(
                FindingKind.DiskFull, $"{member.Address}: {member.DiskFull}.",
                "Delete data or enlarge the disk. The node takes writes again by itself.");
        }

        // A machine that is switched off is unreachable too, but gets a separate finding.
        var running = view.Machines.Where(member => member.Report is not null || member.Health == "silent").ToList();
        foreach (var (index, one) in running.Exists(member => member.CutOffFrom.Count > 0) ? running.Index() : [])
        {
            foreach (var other in running.Skip(index + 1).Where(other => Misses(one, other) || Misses(other, one)))
            {
                var (from, to) = Misses(one, other) ? (one, other) : (other, one);
                yield return new Finding(
                    FindingKind.LinkDown,
                    Misses(to, from) ? $"{from.Address} and {to.Address} cannot reach each other."
                        : $"{from.Address} cannot reach {to.Address}.",
                    "Check the network and the firewalls between these two machines, in both directions.");
            }
        }
    }

    private static bool Misses(MemberView from, MemberView to) => from.CutOffFrom.Contains(to.Id);
}
