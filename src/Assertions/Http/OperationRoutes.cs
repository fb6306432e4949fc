using Microsoft.AspNetCore.Http;
using Trefoil.Assertions.Service;

namespace Trefoil.Assertions.Http;

/// <summary>How the server is: for load balancers, for Prometheus, for whoever writes a client.</summary>
internal sealed class OperationRoutes(AssertionApi api)
{
    public static Task HealthAsync(Exchange exchange)
    {
        exchange.Context.Response.Headers.CacheControl = "no-store";
        return exchange.AnswerAsync(200, json => json.WriteString("status", "ok"));
    }

    public static Task OpenApiAsync(Exchange exchange)
    {
        exchange.Context.Response.Headers.CacheControl = $"{ClaimRights.CacheScope(exchange)}, max-age=300";
        return exchange.AnswerAsync(200, "application/json", OpenApi.Bytes);
    }

    /// <summary>Redirects a browser from <c>/</c> and <c>/ui/</c>, relatively, since a proxy may add a path prefix.</summary>
    public static bool LeadsToDashboard(Exchange exchange)
    {
        var (request, path) = (exchange.Context.Request, exchange.Target.Path);
        var leads = HttpMethods.IsGet(request.Method)
            && (path == "/ui/" || (path == "/" && request.Headers.Accept.ToString().Contains("text/html", StringComparison.Ordinal)));
        if (leads)
        {
            exchange.Context.Response.Redirect(path == "/" ? "ui" : "../ui");
        }

        return leads;
    }

    public Task ReadyAsync(Exchange exchange)
    {
        var reasons = api.NotReady();
        exchange.Context.Response.Headers.CacheControl = "no-store";
        return exchange.AnswerAsync(reasons.Count == 0 ? 200 : 503, json =>
        {
            json.WriteString("status", reasons.Count == 0 ? "ready" : "not ready");
            json.WriteStartArray("reasons");
            foreach (var reason in reasons)
            {
                json.WriteStringValue(reason);
            }

            json.WriteEndArray();
        });
    }

    /// <summary>Passes the request to its handler in <see cref="AssertionApi.NodeRoutes"/>.</summary>
    public Task ByNodeAsync(Exchange exchange) =>
        api.NodeRoutes.TryGetValue(exchange.Context.GetEndpoint()!.DisplayName!, out var handle) ? handle(exchange)
        : exchange.RefuseAsync(new(ProblemCodes.Starting, "", "the node is starting; /readyz shows when it is done"));

    public Task MetricsAsync(Exchange exchange)
    {
        exchange.WriteToken();
        return api.Metrics.AnswerAsync(exchange.Context);
    }
}
