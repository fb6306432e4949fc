using Trefoil.Gateway;
using Trefoil.Gateway.Http;
using Trefoil.Http;
using Trefoil.KeyValue.Cluster;
using Trefoil.Node.Context;
using Trefoil.Node.Security;
using Trefoil.Security;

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
                node.Endpoint(config.GatewayPort), new Host(node), config.HttpGateway with { Limits = node.HttpLimits },
                node.Log, node.Time, node.Random.Fork());
            node.Stops.Push(gateway.DisposeAsync);
            return null;
        }
        catch (IOException error)
        {
            return node.PortFailure("gateway_port", config.GatewayPort, error, "gateway");
        }
    }

    private sealed class Host(NodeContext node) : IHttpGatewayHost
    {
        private readonly Sight _sight = new(node.Cluster);

        public SeenCluster Cluster => _sight.Look();

        public AccessControl Access => node.Security.Access;

        public Tls? Tls => node.Security.Tls;

        IEnumerable<string> IHttpGatewayHost.OwnNames => OwnNames.Of(node.Config, node.Cluster);

        public bool IsOpen => Access.Users.IsOpen;

        public bool IsGuarded => Access.Anonymous.User is not { IsAdmin: true };

        public bool IsStopping => node.Status.IsStopping;

        /// <summary>A node's gateway has no port for Redis clients.</summary>
        public bool ServesKeys => false;

        public void AddMetrics(MetricRegistry metrics) => node.Api.Metrics.Include(metrics);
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
