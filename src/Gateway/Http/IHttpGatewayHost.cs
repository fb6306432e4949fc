using Trefoil.Http;
using Trefoil.Security;

namespace Trefoil.Gateway.Http;

/// <summary>The process in which an <see cref="HttpGateway"/> runs: a gateway or a node. Any thread.</summary>
internal interface IHttpGatewayHost
{
    /// <summary>The current view. It is the same object until that changes.</summary>
    SeenCluster Cluster { get; }

    /// <summary>The audit log and the cluster's secret.</summary>
    AccessControl Access { get; }

    /// <summary>For the port and the connections to nodes; null for plaintext.</summary>
    Tls? Tls { get; }

    /// <summary>Host names that need no entry in <see cref="HttpGatewayOptions.AllowedHosts"/>.</summary>
    IEnumerable<string> OwnNames { get; }

    /// <summary>Whether clients need no credentials.</summary>
    bool IsOpen { get; }

    /// <summary>Whether the host's settings show that the cluster may need credentials.</summary>
    bool IsGuarded { get; }

    bool IsStopping { get; }

    /// <summary>Whether the host serves Redis clients, which is all there is to do for nodes without HTTP.</summary>
    bool ServesKeys { get; }

    /// <summary>Registers the host's own metrics.</summary>
    void AddMetrics(MetricRegistry metrics);
}
