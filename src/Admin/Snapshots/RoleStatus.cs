using Trefoil.Client;
using Trefoil.Sharding;

namespace Trefoil.Admin.Snapshots;

/// <summary>A cluster's role as one node has reported it, and a standby's lag by that node's clock.</summary>
internal sealed record RoleStatus(string Name, long? LagMs)
{
    public bool IsActive => Is(RoleKind.Active);

    public double? LagSeconds => LagMs / 1000.0;

    /// <summary><c>standby, 2 s behind its source</c>.</summary>
    public string Text => LagMs is { } ms ? $"{Name}, {Say.Duration(TimeSpan.FromMilliseconds(ms))} behind its source"
        : Is(RoleKind.Copying) ? "standby, copying its source's backup"
        : Name;

    /// <summary>An active node names no role.</summary>
    public static RoleStatus Of(IReadOnlyDictionary<string, string> info) => new(
        info.GetValueOrDefault(RoleReport.RoleField, ClusterRole.Initial.Name),
        info.ContainsKey(RoleReport.LagField) ? info.Number(RoleReport.LagField) : null);

    public bool Is(RoleKind kind) => Name == RoleReport.NameOf(kind);
}
