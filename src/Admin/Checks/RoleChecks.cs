using Trefoil.Admin.Snapshots;
using Trefoil.Sharding;

namespace Trefoil.Admin.Checks;

/// <summary>Findings about a standby or a sealed cluster. Pure.</summary>
/// <remarks>None is an error, because <c>check --wait</c> would then hold up a rolling restart.</remarks>
internal static class RoleChecks
{
    private const long MaxLagMs = 60_000;

    public static bool Includes(FindingKind kind) =>
        kind == FindingKind.StandbyStopped || kind == FindingKind.StandbyBehind || kind == FindingKind.ClusterSealed;

    public static IEnumerable<Finding> Of(ClusterView view)
    {
        var role = view.Role;
        if (view.Topology is { } topology && ClusterRole.Of(topology).Problem is [_, ..] problem)
        {
            yield return new Finding(
                FindingKind.StandbyStopped, $"The follower has stopped: {Say.Printable(problem).TrimEnd('.')}.",
                "Remove the cause, and start `trefoil standby follow` again. "
                + "After a gap, begin with an empty cluster.");
        }

        if (role.LagMs is > MaxLagMs and var lagMs)
        {
            yield return new Finding(
                FindingKind.StandbyBehind,
                $"This standby is {Say.Duration(TimeSpan.FromMilliseconds(lagMs))} behind its source.",
                "Make sure that the follower, the source and its archiver run, and read their logs.");
        }

        if (role.Is(RoleKind.Copying))
        {
            yield return new Finding(
                FindingKind.StandbyCopying,
                "This standby is still copying its source's backup, so it serves no reads and cannot be promoted.",
                "Keep `trefoil standby follow` running. Its log shows the progress.");
        }

        if (role.Is(RoleKind.Sealed))
        {
            yield return new Finding(
                FindingKind.ClusterSealed, "This cluster is sealed, so it takes no writes.",
                "Repeat an interrupted `trefoil standby switchover`. If the standby was promoted, use that cluster.");
        }
    }
}
