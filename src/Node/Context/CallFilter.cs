using Trefoil.Assertions.Rpc;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.Node.Context;

/// <summary>Refuses the calls that a node must not answer, by its own state or by the caller's.</summary>
internal sealed class CallFilter(NodeContext node) : ICallFilter
{
    public string? Refusal => Removal ?? node.Status.Disk.Stall;

    private string? Removal => Readiness.Removal(node.Cluster.Topology, node.Cluster.Self);

    /// <remarks>A removed node keeps calling until it learns of its removal, and its data may be outdated.</remarks>
    public string? RefusalOf(string path, string caller)
    {
        var topology = node.Cluster.Topology;
        var parts = caller.Split(';');
        var isUnnamedWriter = caller.Length == 0 && BringsData(path);
        if (isUnnamedWriter || (NodeId.TryParse(parts[0], out var id) && topology.Find(id) is null))
        {
            return "the caller is not a member of this node's cluster";
        }

        if (!path.StartsWith("/trefoil.timeseries.", StringComparison.Ordinal))
        {
            return null;
        }

        return node.Points is { } points
            ? points.Refusal(DeletionProgress.Parse(parts[^1]))
            : "this node's points are not open";
    }

    /// <summary>The calls by which members, and no clients, store data on each other.</summary>
    /// <remarks>Every member names itself. A caller that does not could bring back deleted data.</remarks>
    private static bool BringsData(string path) => path == SyncMethods.StoreRecords.Path
        || path == PointMethods.StorePoints.Path || path == PointMethods.MergeSchema.Path;
}
