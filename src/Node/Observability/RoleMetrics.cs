using Trefoil.Http;
using Trefoil.Node.Context;
using Trefoil.Sharding;

namespace Trefoil.Node.Observability;

/// <summary>The cluster's role, and a standby's progress. A restart keeps them, as the topology does.</summary>
internal static class RoleMetrics
{
    public static void Register(MetricRegistry metrics, NodeContext node)
    {
        metrics.Gauge(
            "trefoil_cluster_role", "1 for the cluster's role, 0 for the others: active, sealed, copying or standby.",
            ["role"], () => Roles(node.Role.Current));
        metrics.Gauge(
            "trefoil_standby_lag_seconds",
            "Age of the time through which a standby has its source's changes. Absent in other roles.", ["model"],
            () => Lags(node.Role.Current, node.Time.GetUtcNow().ToUnixTimeMilliseconds()));
        metrics.Gauge(
            "trefoil_standby_stopped",
            "1 if the follower has stopped with a problem. Absent unless the cluster follows.",
            () => node.Role.Current is { Follows: true } role ? Math.Sign(role.Problem.Length) : null);
    }

    private static IEnumerable<Reading> Roles(ClusterRole role) =>
        Enum.GetValues<RoleKind>().Select(kind => new Reading(kind == role.Kind ? 1 : 0, RoleReport.NameOf(kind)));

    private static IEnumerable<Reading> Lags(ClusterRole role, long nowMs)
    {
        var (keysMs, claimsMs, pointsMs, settingsMs) = role.Applied;
        (string Model, long AppliedMs)[] models =
            [("keys", keysMs), ("assertions", claimsMs), ("timeseries", pointsMs), ("users", settingsMs)];
        foreach (var (model, appliedMs) in models)
        {
            if (RoleReport.LagMs(role, appliedMs, nowMs) is { } lagMs)
            {
                yield return new(lagMs / 1000.0, model);
            }
        }
    }
}
