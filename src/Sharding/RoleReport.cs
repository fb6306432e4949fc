namespace Trefoil.Sharding;

/// <summary>How nodes report a <see cref="ClusterRole"/>: the fields of INFO, and a standby's lag.</summary>
internal static class RoleReport
{
    /// <summary>Absent on an active cluster.</summary>
    public const string RoleField = "cluster_role";

    /// <summary>Absent unless the cluster is a standby that has finished its first copy.</summary>
    public const string LagField = "standby_lag_ms";

    public static string NameOf(RoleKind kind) => (ClusterRole.Initial with { Kind = kind }).Name;

    /// <summary>The age of the time through which a standby has all models; null in any other role.</summary>
    public static long? LagMs(ClusterRole role, long nowMs) => LagMs(role, role.Applied.AllMs, nowMs);

    /// <summary>The same for one model; null if that is off. The source's clock may be ahead of this one.</summary>
    public static long? LagMs(ClusterRole role, long appliedMs, long nowMs) =>
        role.Kind == RoleKind.Standby && appliedMs > 0 ? Math.Max(0, nowMs - appliedMs) : null;
}
