using System.Globalization;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>The length of a cluster's leases, where it is not the default.</summary>
/// <remarks>
/// A primary with a longer lease than its leader's would serve beside its successor. So the length is part of the
/// founding topology and never changes.
/// </remarks>
internal static class ClusterLease
{
    public const int DefaultMs = 1500;

    private const string Key = "lease_ms";

    public static int? MsIn(Topology topology) =>
        int.TryParse(topology.SettingOf(Key), CultureInfo.InvariantCulture, out var ms) ? ms : null;

    public static TimeSpan LengthIn(Topology topology, ControlConfig config) =>
        MsIn(topology) is { } ms ? TimeSpan.FromMilliseconds(ms) : config.Lease;

    public static TopologyCommand[] AtFounding(int ms) =>
        ms == DefaultMs ? [] : [new TopologyCommand.SetSetting(default, Key, ms.ToString(CultureInfo.InvariantCulture))];
}
