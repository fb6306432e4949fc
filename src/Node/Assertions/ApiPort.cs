using Trefoil.Assertions.Http;
using Trefoil.Node.Configuration;
using Trefoil.Node.Context;
using Trefoil.Node.Dashboard;
using Trefoil.Node.Lifetime;
using Trefoil.Node.Observability;
using Trefoil.Storage.Files;

namespace Trefoil.Node.Assertions;

/// <summary>A node's <c>api_port</c>. Opens first and serves health and metrics, even without assertions.</summary>
internal sealed class ApiPort(AssertionApi api, AssertionListener listener) : IAsyncDisposable
{
    public AssertionApi Api => api;

    public static async Task<(ApiPort?, StartFailure?)> ListenAsync(NodeContext node, CancellationToken cancellation)
    {
        var (config, status) = (node.Config, node.Status);
        var hasSeeds = node.Kind.AwaitsSeeds;
        node.Queries = new(new(
            node.PointPort(model: null), (request, fault) => NodeLog.PointRequestFaulted(node.Log, request, fault))
        {
            Guard = node.Guard,
        });
        node.Stops.Push(Shutdown.Step(node.Queries.Dispose));
        var api = new AssertionApi(
            () => ClusterViews.Of(node.Cluster, hasSeeds), () => status.Unready(), ClaimLimits.Of(config),
            (request, fault) =>
            {
                status.Damage.Notice(ModelStore.Claims, fault);
                NodeLog.RequestFaulted(node.Log, request, fault);
            })
        {
            Bodies = node.HttpLimits.NewBodyShare(),
            Answers = node.Memory.ForClaimReads(),
            Guard = node.Guard,
            InfluxQl = node.Queries.Enter,
            Queries = node.Probes.Assertions.Queries,
            Writes = node.Probes.Assertions.Writes,
        };
        node.Api = api;
        node.Probes.Watch((FileDisk)node.Disk);
        NodeMetrics.Register(api.Metrics, node);
        node.Stops.Push(new VitalSampler(node).DisposeAsync);
        DashboardFiles.AddTo(node);
        try
        {
            var port = new ApiPort(api, await AssertionListener.StartAsync(
                api, node.Endpoint(config.ApiPort), node.HttpLimits, cancellation, node.Security.Tls));
            node.Stops.Push(port.DisposeAsync);
            return (port, null);
        }
        catch (IOException error)
        {
            api.Dispose();
            return (null, node.PortFailure("api_port", config.ApiPort, error));
        }
    }

    /// <summary>May be called twice.</summary>
    public ValueTask DisposeAsync() => listener.DisposeAsync();
}
