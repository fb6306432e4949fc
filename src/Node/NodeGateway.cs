using Trefoil.Gateway;
using Trefoil.Gateway.Http;
using Trefoil.KeyValue.Cluster;
using Trefoil.Node.Context;
using Trefoil.Node.Security;

namespace Trefoil.Node;

/// <summary>A node's built-in single-port gateway. It routes by the node's topology, to itself as to a peer.</summary>
internal static class NodeGateway
{
    /// <summary>Opens <c>gateway_port</c> if the gateway is enabled.</summary>
    public static async Task<StartFailure?> StartAsync(NodeContext node)
    {
        var config = node.Config;
        if (!config.Gateway)
        {
            return null;
        }

        try
        {
            var gateway = await HttpGateway.StartAsync(
                node.Endpoint(config.GatewayPort), new Sight(node.Cluster).Look,
                OwnNames.AddedTo(config, node.Cluster) with
                {
                    Access = node.Security.Access,
                    IsGuarded = () => node.Security.Access.Anonymous.User is not { IsAdmin: true },
                    Limits = node.HttpLimits,
                    Tls = node.Security.Tls,
                    IsStopping = () => node.Status.IsStopping,
                    MoreMetrics = node.Api.Metrics.Include,
                },
                () => "", node.Log, node.Time, node.Random.Fork());
            node.Stops.Push(gateway.DisposeAsync);
            return null;
        }
        catch (IOException error)
        {
            return node.PortFailure("gateway_port", config.GatewayPort, error, "gateway");
        }
    }

    /// <summary>The node's cached view of its cluster, rebuilt after a change.</summary>
    private sealed class Sight
    {
        private readonly Lock _gate = new();
        private readonly IClusterSource _cluster;
        private volatile SeenCluster? _seen;

        public Sight(IClusterSource cluster)
        {
            _cluster = cluster;
            cluster.TopologyChanged += Forget;
        }

        public SeenCluster Look()
        {
            if (_seen is { } known)
            {
                return known;
            }

            lock (_gate)
            {
                var topology = _cluster.Topology;
                return _seen ??= SeenCluster.Empty.With(
                    topology, [.. topology.Machines.Select(node => node.Id).Where(id => id != _cluster.Self && _cluster.HealthOf(id).State == NodeLiveness.Dead)]);
            }
        }

        private void Forget()
        {
            lock (_gate)
            {
                _seen = null;
            }
        }
    }
}
