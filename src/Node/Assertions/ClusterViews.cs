using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Http;
using Trefoil.KeyValue.Cluster;
using Trefoil.Sharding;
using ClusterView = Trefoil.Assertions.Http.ClusterView;

namespace Trefoil.Node.Assertions;

/// <summary>The cluster as HTTP shows it.</summary>
internal static class ClusterViews
{
    /// <summary>Who keeps which assertions, and who is there.</summary>
    /// <param name="source">The cluster.</param>
    /// <param name="answersAlone">Whether this node has what was written while it was away.</param>
    public static ClusterMap MapOf(IClusterSource source, bool answersAlone) =>
        new(source.Self, source.Topology, node => source.HealthOf(node).State != NodeLiveness.Dead, answersAlone);

    /// <summary>What a node sees now.</summary>
    /// <param name="source">The cluster.</param>
    /// <param name="hasSeeds">True if it was told of others: until it has met one it is a cluster that nobody meant.</param>
    public static ClusterView Of(IClusterSource source, bool hasSeeds)
    {
        var topology = source.Topology;
        IReadOnlyList<string> notReady =
            topology.Find(source.Self) is null ? ["this node is not a member of a cluster yet"]
            : hasSeeds && topology.Machines.Count == 1 && !topology.IsManaged() ? ["no seed has been met yet"]
            : [];
        return new ClusterView(
            topology.ClusterName, topology.ClusterId.ToString(), topology.Version,
            [.. topology.Machines.Select(node => new ClusterMember(
                node.Id, node.Endpoints.Host, node.Endpoints.ApiPort, node.Zone, source.HealthOf(node.Id).State.ToString().ToLowerInvariant()))],
            notReady);
    }
}
