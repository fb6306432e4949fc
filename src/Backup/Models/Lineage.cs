using System.Globalization;
using System.Text.Json.Serialization;
using Trefoil.Sharding;

namespace Trefoil.Backup.Models;

/// <summary>Where a cluster's data comes from. Times are Unix times in milliseconds.</summary>
/// <param name="Parent">The cluster that it follows, took over from or was restored from; null if there is none.</param>
/// <param name="ParentMs">It has the parent's writes through this time.</param>
/// <param name="SinceMs">When it took over. A parent that took writes after that has diverged from it.</param>
/// <param name="Follows">It is a standby or is being restored, so its data is older than its own clock says.</param>
internal sealed record Lineage(string? Parent, long ParentMs, long SinceMs, bool Follows)
{
    /// <summary>Of a cluster that has only ever had its own writes.</summary>
    public static Lineage First { get; } = new(null, 0, 0, Follows: false);

    /// <summary>Of a cluster that has only a part of its data yet.</summary>
    public static Lineage Partial { get; } = new(null, 0, 0, Follows: true);

    /// <summary>The time of a follower's data; null for a cluster that takes its own writes.</summary>
    [JsonIgnore]
    public long? AppliedMs => Follows ? ParentMs : null;

    public static Lineage Of(Topology topology)
    {
        var role = ClusterRole.Of(topology);
        if (role.Kind == RoleKind.Copying || topology.SettingOf(PortableSettings.RestoreKey) is not null)
        {
            return Partial;
        }

        return role.Applied.AllMs is > 0 and var appliedMs
            ? new($"{role.Peer}", appliedMs, role.Follows ? 0 : appliedMs, role.Follows)
            : Parse(topology.SettingOf(PortableSettings.OriginKey)) ?? First;
    }

    /// <summary>Whether only a follower's progress is between the two.</summary>
    public bool Continues(Lineage earlier) => this == earlier with { ParentMs = ParentMs };

    /// <summary>The value of <see cref="PortableSettings.OriginKey"/>.</summary>
    public string Encode() => string.Create(CultureInfo.InvariantCulture, $"{Parent} {ParentMs} {SinceMs}");

    private static Lineage? Parse(string? origin) => origin?.Split(' ') is [var parent, var through, var since]
        && long.TryParse(through, CultureInfo.InvariantCulture, out var parentMs)
        && long.TryParse(since, CultureInfo.InvariantCulture, out var sinceMs)
            ? new(parent, parentMs, sinceMs, Follows: false)
            : null;
}
