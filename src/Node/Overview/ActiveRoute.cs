using Trefoil.Assertions.Http;
using Trefoil.KeyValue.Cluster;
using Trefoil.Node.Context;

namespace Trefoil.Node.Overview;

/// <summary><c>GET /active</c>: lets a load balancer for two sites find the cluster that takes writes.</summary>
/// <remarks>This tells of an unfinished restore, and <c>/readyz</c> does not, because the restore may reach the nodes
/// through a load balancer that follows their readiness.</remarks>
internal static class ActiveRoute
{
    private const string Active = "active";

    private static readonly string[] Models = [UnfinishedRestore.Keys, UnfinishedRestore.Claims, UnfinishedRestore.Points];

    public static void Start(NodeContext node) =>
        node.Api.NodeRoutes["/active"] = exchange => AnswerAsync(exchange, node);

    private static Task AnswerAsync(Exchange exchange, NodeContext node)
    {
        // Readiness first: the role of a node that has just caught up is then current too.
        var unready = node.Api.NotReady();
        var role = node.Role.Current;
        var restores = Array.ConvertAll(Models, model => UnfinishedRestore.RefusalOf(node.Cluster.Topology, model));
        var status = !role.IsActive ? "not active"
            : restores.All(reason => reason is not null) ? "restoring"
            : unready.Count > 0 ? "not ready"
            : Active;
        exchange.Context.Response.Headers.CacheControl = "no-store";
        return exchange.AnswerAsync(status == Active ? 200 : 503, json =>
        {
            json.WriteString("status", status);
            json.WriteString("role", role.Name);
            json.WriteStartArray("reasons");
            foreach (var reason in restores.Distinct().Prepend(role.WriteRefusal).Concat(unready).OfType<string>())
            {
                json.WriteStringValue(reason);
            }

            json.WriteEndArray();
        });
    }
}
