using Microsoft.AspNetCore.Http;

namespace Trefoil.Http;

/// <summary>Which pages may use a port from a browser: its own, and those listed by their exact origin.</summary>
internal sealed class CrossOrigin(IReadOnlyList<string> allowed)
{
    private const string FetchSite = "Sec-Fetch-Site";

    private readonly bool _isAny = allowed.Contains("*");

    public static bool IsPreflight(HttpRequest request) => HttpMethods.IsOptions(request.Method)
        && request.Headers.Origin.Count > 0 && request.Headers.AccessControlRequestMethod.Count > 0;

    public static void AnswerPreflight(HttpResponse response)
    {
        response.Headers.AccessControlAllowMethods = "GET, HEAD, POST, PATCH, DELETE";
        response.Headers.AccessControlAllowHeaders = "Content-Type, Authorization, If-None-Match, X-Request-Id, "
            + "X-Request-Timeout, X-Trefoil-Min-Hlc, traceparent, Accept, Content-Encoding";
        response.Headers.AccessControlMaxAge = "600";
        response.StatusCode = StatusCodes.Status204NoContent;
    }

    /// <summary>Replaces the origin of a request by a gateway's verdict, since nodes may list other origins.</summary>
    public static void PassVerdict(IHeaderDictionary headers, bool isForeign)
    {
        if (headers.Remove("Origin") || isForeign || headers.Referer.Count > 0)
        {
            headers[FetchSite] = isForeign ? "cross-site" : "same-origin";
        }
    }

    /// <summary>Sets the CORS headers. False if a page of a foreign origin may have caused the request.</summary>
    public bool Admit(HttpContext context)
    {
        var (request, headers) = (context.Request, context.Response.Headers);
        var (origin, site) = (request.Headers.Origin.ToString(), request.Headers[FetchSite].ToString());
        if (origin.Length == 0)
        {
            return site.Length > 0 ? site is "same-origin" or "none" : !IsForeignLink(request);
        }

        if (!_isAny)
        {
            headers.Vary = "Origin";
            if (!allowed.Contains(origin))
            {
                return site == "same-origin" || IsOwn(request, origin);
            }
        }

        headers.AccessControlAllowOrigin = _isAny ? "*" : origin;
        headers.AccessControlExposeHeaders =
            "X-Trefoil-Hlc, X-Trefoil-Warning, X-Request-Id, RateLimit-Limit, RateLimit-Remaining, RateLimit-Reset, Retry-After, "
            + "X-Influxdb-Version, X-Influxdb-Build, X-Influxdb-Error";
        return true;
    }

    /// <summary>Over plain HTTP, a browser's GET for a link or an image has neither Origin nor Sec-Fetch-Site.</summary>
    private static bool IsForeignLink(HttpRequest request) => HttpMethods.IsGet(request.Method)
        && (request.Headers.Referer is [{ } referrer] ? !IsOwn(request, referrer)
            : request.Headers.AcceptLanguage.Count > 0
                && request.Headers.UserAgent.ToString().StartsWith("Mozilla/", StringComparison.Ordinal));

    /// <summary>The scheme is not compared, since a proxy may end TLS.</summary>
    private static bool IsOwn(HttpRequest request, string address) => Uri.TryCreate(address, UriKind.Absolute, out var uri)
        && uri.Authority.Length > 0 && uri.Authority.Equals(request.Headers.Host, StringComparison.OrdinalIgnoreCase);
}
