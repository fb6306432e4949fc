using Trefoil.Http;
using Trefoil.KeyValue.Cluster;
using Trefoil.Node.Configuration;
using Trefoil.Sharding;

namespace Trefoil.Node.Security;

/// <summary>The host names under which peers, gateways and tools call a node's HTTP ports.</summary>
internal static class OwnNames
{
    /// <summary>The policy of the node's HTTP ports, with those names.</summary>
    public static HttpPolicy PolicyOf(NodeConfig config, IClusterSource cluster) =>
        config.HttpGateway.PolicyFor(() => Of(config, cluster));

    public static IEnumerable<string> Of(NodeConfig config, IClusterSource cluster)
    {
        var topology = cluster.Topology;
        var own = topology.Find(cluster.Self)?.Endpoints;
        string?[] names =
        [
            own?.Host, own?.Hostname, config.Announced, config.AnnounceHostname,
            NodeSettings.Of(topology, NodeSettings.Ip, cluster.Self),
            NodeSettings.Of(topology, NodeSettings.Hostname, cluster.Self),
        ];
        return names.OfType<string>().Concat(config.Seeds.Select(seed => seed.Host));
    }
}
