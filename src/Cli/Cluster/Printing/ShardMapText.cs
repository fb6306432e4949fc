using Trefoil.Cli.Output;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;

namespace Trefoil.Cli.Cluster.Printing;

/// <summary>The placement of points as text: a table of shards and a table of nodes.</summary>
internal static class ShardMapText
{
    /// <summary>If <paramref name="isRunning"/>, the map is in use, so active shards show their state too.</summary>
    public static string Of(ShardRouter map, bool isRunning)
    {
        var hasStates = isRunning || map.Shards.Any(shard => shard.State != ShardState.Active);
        var hasTags = map.Nodes.Any(node => node.Tags.Count > 0);
        var shards = new List<IReadOnlyList<string>>();
        foreach (var (first, count) in Runs(map.Shards))
        {
            var others = first.Replicas.Select(node => NameOf(map, node)).Concat(first.Joining.Select(node => $"{NameOf(map, node)} (catching up)"));
            shards.Add(
            [
                Numbers.Runs(Enumerable.Range(first.Id, count)), .. States(first), first.Primary.IsNone ? "-" : NameOf(map, first.Primary), Join(others), AcknowledgedBy(map, first),
            ]);
        }

        var nodes = map.Nodes.OrderBy(node => node.Name, StringComparer.Ordinal).Select<ShardNode, IReadOnlyList<string>>(node =>
        [
            NameOf(map, node.Id),
            Screen.Safe(new HostPort(node.Endpoints.Host, node.Endpoints.LineProtocolPort).ToString()),
            Join([Numbers.Runs(map.PrimaryShardsOf(node.Id).Select(shard => shard.Id))]),
            Join([Numbers.Runs(map.ShardsOf(node.Id).Where(shard => shard.Primary != node.Id).Select(shard => shard.Id))]),
            .. hasTags ? [Of(node.Tags)] : Array.Empty<string>(),
        ]);
        return $"""
            {TextTable.Format(["SHARDS", .. hasStates ? ["STATE"] : Array.Empty<string>(), "PRIMARY", "REPLICAS", "ACKNOWLEDGED BY"], shards)}
            {TextTable.Format(["NODE", "ADDRESS", "PRIMARY OF", "REPLICA OF", .. hasTags ? ["TAGS"] : Array.Empty<string>()], [.. nodes])}
            """;

        string[] States(Shard shard) => hasStates ? [shard.State.ToString()] : [];
    }

    public static string Of(IReadOnlyList<Setting> tags) => Screen.Safe(Join(tags.Select(tag => $"{tag.Key}={tag.Value}")));

    /// <summary>The strategy as written in a cluster file.</summary>
    public static string Of(ShardingStrategy strategy) => strategy switch
    {
        ShardingStrategy.ByTime(var duration) => $"ByTime, {duration} ns",
        ShardingStrategy.Composite(var duration) => $"Composite, {duration} ns",
        _ => strategy.GetType().Name,
    };

    private static string AcknowledgedBy(ShardRouter map, Shard shard) =>
        shard.Owners.Count == 0 ? "none: all owners have left" : $"{ShardRecord.Required(map.Mode, shard.Owners.Count)} of {shard.Owners.Count}";

    /// <summary>Groups adjacent shards that have the same state and the same nodes.</summary>
    private static IEnumerable<(Shard First, int Count)> Runs(IReadOnlyList<Shard> shards)
    {
        for (var start = 0; start < shards.Count;)
        {
            var end = start + 1;
            while (end < shards.Count && shards[end].State == shards[start].State
                && shards[end].Owners.SequenceEqual(shards[start].Owners) && shards[end].Joining.SequenceEqual(shards[start].Joining))
            {
                end++;
            }

            yield return (shards[start], end - start);
            start = end;
        }
    }

    private static string NameOf(ShardRouter map, NodeId node) => Screen.Safe(map.Find(node)?.Name ?? node.ToString());

    private static string Join(IEnumerable<string> names) => string.Join(", ", names) is { Length: > 0 } text ? text : "-";
}
