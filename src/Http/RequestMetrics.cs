using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Http;

namespace Trefoil.Http;

/// <summary>Counts and times requests. Each instrument keeps some of the labels route, method and status.</summary>
internal sealed class RequestMetrics(Counter<long> requests, Histogram<double> durations)
{
    public const string CountHelp = "HTTP requests answered.";
    public const string DurationHelp = "Time from a request's headers to the end of its response.";

    public void Record(HttpContext context, TimeSpan took)
    {
        var sent = context.Request.Method;
        KeyValuePair<string, object?>
            method = new("method", sent is "GET" or "HEAD" or "POST" or "OPTIONS" ? sent : "other"),
            route = new("route", context.GetEndpoint()?.DisplayName ?? "none"),
            status = new("status", context.Response.StatusCode);
        requests.Add(1, method, route, status);
        durations.Record(took.TotalSeconds, method, route, status);
    }
}
