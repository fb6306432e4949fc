using Trefoil.Admin.Snapshots;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;

namespace Trefoil.Admin.Checks;

/// <summary>Findings about time-series shards that an operator has set ReadOnly or Offline. Pure.</summary>
internal static class ShardStateChecks
{
    public static bool MeansClosed(Finding finding) =>
        finding.Kind == FindingKind.ShardsOffline || finding.Kind == FindingKind.ShardsReadOnly;

    public static IEnumerable<Finding> Of(ClusterView view)
    {
        var isStatic = !view.Best.Info.ContainsKey("raft_leader");
        if (view.ClosedShards(ShardState.Offline) is [_, ..] offline)
        {
            yield return new Finding(
                FindingKind.ShardsOffline, $"{Name(offline)} Offline: queries and writes there are refused.",
                Remedy("offline_shards", offline));
        }

        if (view.ClosedShards(ShardState.ReadOnly) is [_, ..] readOnly)
        {
            yield return new Finding(
                FindingKind.ShardsReadOnly, $"{Name(readOnly)} ReadOnly: writes there are refused.",
                Remedy("read_only_shards", readOnly));
        }

        if (isStatic && view.Reports.GroupBy(report => report.ShardStates.ToString()).ToList() is [_, _, ..] groups)
        {
            var states = groups.Select(group =>
                $"{string.Join(", ", group.Select(report => report.Asked))} ({(group.Key.Length > 0 ? group.Key : "all active")})");
            yield return new Finding(
                FindingKind.ShardStatesDiffer, $"Nodes have different shard states: {string.Join("; ", states)}.",
                "Give all nodes the same cluster file. A node logs why it cannot use its file.");
        }

        string Remedy(string key, List<int> shards) => isStatic
            ? $"To end that, change {key} in the cluster file of every node."
            : $"To end that, run `trefoil ts set-shards active {Numbers.Runs(shards).Replace(" ", "", StringComparison.Ordinal)}`.";
    }

    private static string Name(List<int> shards) =>
        shards.Count == 1 ? $"Time-series shard {shards[0]} is" : $"Time-series shards {Numbers.Runs(shards)} are";
}
