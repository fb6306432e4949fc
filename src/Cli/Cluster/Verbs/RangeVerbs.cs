using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Cluster.Sessions;
using Trefoil.Cli.Output;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Cli.Cluster.Verbs;

/// <summary>The part of <c>drain</c>, <c>remove</c> and <c>forget</c> that concerns claims, points and hints.</summary>
internal static class RangeVerbs
{
    /// <summary>In a manual cluster: has the leader move a node's ranges away, or cancels that.</summary>
    public static async Task<CliFailure?> DrainAsync(
        ClusterSession session, string name, bool cancels, CancellationToken cancellation)
    {
        var (view, failure) = await session.LookWholeAsync(cancellation);
        if (view is null)
        {
            return failure;
        }

        var (node, problem) = view.Resolve(name);
        if (node is null)
        {
            return CliFailure.Usage(problem!);
        }

        if (!cancels && Obstacle(view, node) is { } obstacle)
        {
            return CliFailure.Failed($"only keys can be moved off {node.Address} now: {obstacle}");
        }

        if (!cancels && !HoldsRanges(view, node))
        {
            return null;
        }

        if (session.DryRun)
        {
            await session.SayAsync($"would {(cancels ? "keep" : "move")} the claims and points of {node.Address}");
            return null;
        }

        if (cancels)
        {
            return await session.TellAsync(session.Seed, cancellation, "TREFOIL.DRAIN", node.Id, "CANCEL")
                ?? await LeaveVerbs.ResultAsync(session, "drain", node, $"done: {node.Address} holds claims and points again");
        }

        failure = await session.TellAsync(session.Seed, cancellation, "TREFOIL.DRAIN", node.Id)
            ?? await Watch.UntilAsync(session, seen => Needed(seen, node), cancellation);
        await (failure is null ? session.SayAsync("done: other nodes have its claims and points") : Task.CompletedTask);
        return failure;
    }

    /// <summary>Why a node's claims and points cannot go to the others now; null if they can.</summary>
    public static string? Obstacle(ClusterView view, MemberView node)
    {
        if (view.Topology is not { } topology || view.RecordOf(node) is not { } record)
        {
            return null;
        }

        foreach (var kind in Enum.GetValues<RangeKind>())
        {
            if (!record.Keeps(kind) && topology.RangesOnlyOn(record.Id, kind) > 0)
            {
                return $"{node.Address} has the only copy of some {ModelView.NameOf(kind)}, but runs without them. "
                    + $"Restart it with {(kind == RangeKind.Assertions ? "assertions" : "timeseries")} = true.";
            }
        }

        foreach (var kind in Enum.GetValues<RangeKind>().Where(record.Keeps))
        {
            var others = topology.Nodes.Where(other => other.Id != record.Id && other.Keeps(kind)).ToList();
            if (others.Find(other => !view.IsUp(other.Id)) is { } down)
            {
                return $"{view.NameOf(down.RespId)} is down and cannot take {ModelView.NameOf(kind)} from {node.Address}. "
                    + "Start it, or `trefoil cluster forget` it.";
            }

            if (topology.RangesOnlyOn(record.Id, kind) > 0 && others.TrueForAll(other => topology.IsDraining(other.Id)))
            {
                return $"no other node could take the {ModelView.NameOf(kind)} of {node.Address}. Add one that has them on.";
            }
        }

        return null;
    }

    /// <summary>Describes what the cluster would lose with a node; null if nothing.</summary>
    public static string? OnlyOn(ClusterView view, MemberView node) => CountOnlyOn(view, node) is > 0 and var ranges
        ? $"{node.Address} has the only copy of {Say.Some(ranges, "range", "ranges")} of claims or points."
        : null;

    public static int CountOnlyOn(ClusterView view, MemberView node) => view.RecordOf(node) is { } record
        ? Enum.GetValues<RangeKind>().Sum(kind => view.Topology!.RangesOnlyOn(record.Id, kind))
        : 0;

    /// <summary>Waits until a node has given up its ranges, refuses requests, and has delivered all it holds.</summary>
    public static async Task<CliFailure?> HandOverAsync(
        ClusterSession session, ClusterView view, MemberView node, CancellationToken cancellation) =>
        !HoldsRanges(view, node) ? null
        : await session.TellAsync(session.Seed, cancellation, "TREFOIL.DRAIN", node.Id, "LEAVE")
        ?? await Watch.UntilAsync(session, seen => seen.Find(node.Id) switch
        {
            null or { Unsent: "" } => null,
            { Unsent: { } unsent } => $"{node.Address} is handing over {unsent}",
            _ => $"{node.Address} has not begun to hand over",
        }, cancellation);

    /// <summary>A node that keeps claims or points may have hints even if it owns no range.</summary>
    private static bool HoldsRanges(ClusterView view, MemberView node) =>
        view.RecordOf(node) is { } record && (record.KeepsAssertions || record.KeepsTimeSeries);

    private static string? Needed(ClusterView view, MemberView node) =>
        view.RecordOf(node) is { } record && view.Topology!.RangesNeeding(record.Id) is > 0 and var ranges
            ? $"{ranges} ranges of claims or points still need {node.Address}"
            : null;
}
