using Microsoft.AspNetCore.Http;

namespace Trefoil.Http;

/// <summary>The routes of one port, behind <see cref="HttpPipeline"/>.</summary>
internal interface IHttpApi
{
    /// <summary>True once the API cancels its own requests.</summary>
    bool IsStopping { get; }

    HttpGuard Guard { get; }

    /// <summary>The API that answers a request to this port; usually this one.</summary>
    IHttpApi For(HttpContext context) => this;

    /// <summary>Finds a request's route. The name of the endpoint that it sets is the metrics route label.</summary>
    RouteRule Route(HttpContext context);

    /// <summary>Answers a request that the guard has admitted.</summary>
    Task HandleAsync(HttpContext context, RequestIdentity identity);

    /// <summary>Answers a request that the guard has refused.</summary>
    Task DenyAsync(HttpContext context, Denial denial);

    /// <summary>Sends an error in this API's format. The response has not started. <paramref name="status"/> is 408 for
    /// a slow body, 413 for an oversized one, 500 for a fault, or another 4xx.</summary>
    Task RefuseAsync(HttpContext context, int status, string detail);

    /// <summary>Logs an unexpected exception.</summary>
    void Faulted(string requestId, Exception fault);

    /// <summary>Called once for each request, after its response.</summary>
    void Completed(HttpContext context, TimeSpan took);
}
