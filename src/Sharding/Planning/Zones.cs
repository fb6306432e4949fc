namespace Trefoil.Sharding.Planning;

/// <summary>Failure domains: which nodes fail together.</summary>
internal static class Zones
{
    /// <summary>A node's zone, or <paramref name="otherwise"/> if it has none.</summary>
    public static string Of(string zone, string otherwise) => zone.Length > 0 ? zone : otherwise;

    /// <summary>How many others of a group would fail together with <paramref name="node"/>.</summary>
    public static int Overlap<T>(T node, IEnumerable<T> group, Func<T, string> zoneOf) =>
        group.Count(other => !Equals(other, node) && zoneOf(other) == zoneOf(node));
}
