using Trefoil.Assertions.Http;
using Trefoil.KeyValue.Server;
using Trefoil.Primitives;

namespace Trefoil.Node.Keys;

/// <summary><c>GET /primary</c>: lets a load balancer route Redis clients to a standalone cluster's primary.</summary>
internal static class PrimaryRoute
{
    public static Task AnswerAsync(Exchange exchange, KeyValueServer server)
    {
        var (watch, isServing) = (server.Primary, server.Primary.IsServing);
        var primary = watch.Paths.Primary is { } known && (isServing || known.Id != server.Cluster.Self) ? known : null;
        exchange.Context.Response.Headers.CacheControl = "no-store";
        return exchange.AnswerAsync(isServing ? 200 : 503, json =>
        {
            json.WriteString("status", isServing ? "primary" : "not primary");
            if (primary is null)
            {
                json.WriteNull("primary");
                json.WriteString("reason", watch.IsStandalone ? watch.Obstacle : "the cluster is not standalone");
            }
            else
            {
                json.WriteString("primary", new HostPort(primary.Endpoints.Host, primary.Endpoints.RespPort).ToString());
            }
        });
    }
}
