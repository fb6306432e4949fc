using Trefoil.Assertions.Http;
using Trefoil.Node.Context;

namespace Trefoil.Node.Overview;

/// <summary><c>GET /active</c>: lets a load balancer for two sites find the cluster that takes writes.</summary>
internal static class ActiveRoute
{
    public static void Start(NodeContext node) =>
        node.Api.NodeRoutes["/active"] = exchange => AnswerAsync(exchange, node);

    private static Task AnswerAsync(Exchange exchange, NodeContext node)
    {
        // Readiness first: the role of a node that has just caught up is then current too.
        var unready = node.Api.NotReady();
        var role = node.Role.Current;
        var isServing = role.IsActive && unready.Count == 0;
        var refusal = role.IsActive ? "not ready" : "not active";
        exchange.Context.Response.Headers.CacheControl = "no-store";
        return exchange.AnswerAsync(isServing ? 200 : 503, json =>
        {
            json.WriteString("status", isServing ? "active" : refusal);
            json.WriteString("role", role.Name);
            json.WriteStartArray("reasons");
            foreach (var reason in unready.Prepend(role.WriteRefusal).OfType<string>())
            {
                json.WriteStringValue(reason);
            }

            json.WriteEndArray();
        });
    }
}
