namespace Trefoil.Sharding.Planning;

/// <summary>Failure domains: which nodes fail together.</summary>
internal static class Zones
{
    public static string Of(string zone, string otherwise) => zone.Length > 0 ? zone : otherwise;

    /// <summary>Counts the other group members in the same zone as <paramref name="node"/>.</summary>
    public static int Overlap<T>(T node, IEnumerable<T> group, Func<T, string> zoneOf) =>
        group.Count(other => !Equals(other, node) && zoneOf(other) == zoneOf(node));
}
