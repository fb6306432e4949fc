using System.Net;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Trefoil.Gateway;
using Trefoil.Gateway.Http;
using Trefoil.KeyValue.Cluster;
using Trefoil.Node.Cluster;
using Trefoil.Node.Configuration;
using Trefoil.Primitives;

namespace Trefoil.Node;

/// <summary>The gateway inside a node, for clients who are to know one port: it routes by the node's own topology, to this node like to any other.</summary>
internal static class NodeGateway
{
    /// <summary>Opens <c>gateway_port</c> if the configuration wants it.</summary>
    public static async Task<StartFailure?> StartAsync(
        NodeConfig config, ClusterPlace place, ILogger log, TimeProvider time, Stack<Func<ValueTask>> stops)
    {
        if (!config.Gateway)
        {
            return null;
        }

        try
        {
            var random = new Prng(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)));
            var gateway = await HttpGateway.StartAsync(
                new IPEndPoint(IPAddress.Parse(config.Bind), config.GatewayPort), new Sight(place.Cluster).Look,
                config.HttpGateway with { Limits = config.Limits.Http, IsStopping = () => place.Status.IsStopping },
                () => "", log, time, random);
            stops.Push(gateway.DisposeAsync);
            return null;
        }
        catch (IOException error)
        {
            return StartFailure.Failed($"port {config.GatewayPort} (gateway_port) on {config.Bind} cannot be used: {error.Message}; choose another, or start with gateway = false");
        }
    }

    /// <summary>What the node sees of its cluster, made anew when that has changed.</summary>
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
                    topology, [.. topology.Nodes.Select(node => node.Id).Where(id => id != _cluster.Self && _cluster.HealthOf(id).State == NodeLiveness.Dead)]);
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
