using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Trefoil.Http;

namespace Trefoil.Gateway.Http;

/// <summary>What a gateway itself refuses (RFC 9457). A node's refusals are passed on as they are. Codes once published stay.</summary>
internal sealed record Problem(int Status, string Code, string Title)
{
    public static readonly Problem NoNode = new(503, "no_node", "No node of the cluster can be reached.");
    public static readonly Problem NotReady = new(503, "not_ready", "No node of the cluster is ready.");
    public static readonly Problem Stopping = new(503, "stopping", "The gateway is shutting down.");
    public static readonly Problem Unreachable = new(502, "upstream_failed", "The upstream node closed the connection.");
    public static readonly Problem TimedOut = new(504, "upstream_timeout", "Timed out waiting for a node.");
    public static readonly Problem RateLimited = new(429, "rate_limited", "Rate limit exceeded.");
    public static readonly Problem BodyTooLarge = new(413, "body_too_large", "The request body is too large.");
    public static readonly Problem BodyTooSlow = new(503, "request_too_slow", "The request body arrived too slowly.");
    public static readonly Problem BadTimeout = new(400, "bad_timeout", "X-Request-Timeout is invalid.");
    public static readonly Problem OriginNotAllowed = new(403, "origin_not_allowed", "The origin is not allowed.");
    public static readonly Problem Unauthenticated = new(401, "unauthenticated", "Credentials are missing or wrong.");
    public static readonly Problem Forbidden = new(403, "forbidden", "The user lacks a right.");
    public static readonly Problem TooManyLogins = new(429, "too_many_logins", "Too many logins have failed.");
    public static readonly Problem Malformed = new(400, "malformed_request", "The HTTP request is malformed.");
    public static readonly Problem Internal = new(500, "internal", "Internal error; see the gateway's log.");

    /// <summary>The problem for a failure that the pipeline reports.</summary>
    public static Problem Of(int status) => status switch
    {
        StatusCodes.Status413PayloadTooLarge => BodyTooLarge,
        StatusCodes.Status408RequestTimeout => BodyTooSlow,
        StatusCodes.Status500InternalServerError => Internal,
        _ => Malformed,
    };

    public static Problem Of(DenialKind kind) => kind switch
    {
        DenialKind.Unauthenticated => Unauthenticated,
        DenialKind.ForeignOrigin => OriginNotAllowed,
        DenialKind.ForeignHostOfPoints => OriginNotAllowed with { Status = StatusCodes.Status503ServiceUnavailable },
        DenialKind.TooManyLogins => TooManyLogins,
        DenialKind.RateLimited => RateLimited,
        DenialKind.Unchecked => NoNode,
        _ => Forbidden,
    };

    /// <summary>Answers with it.</summary>
    public async Task AnswerAsync(HttpContext context, string detail)
    {
        if (context.Response.HasStarted)
        {
            context.Abort();
            return;
        }

        context.Response.StatusCode = Status;
        context.Response.ContentType = "application/problem+json";
        context.Response.Headers.CacheControl = "no-store";
        if (Status == 503)
        {
            context.Response.Headers.RetryAfter = "1";
        }

        var body = Encoding.UTF8.GetBytes(new JsonObject
        {
            ["type"] = "urn:trefoil:problem:" + Code,
            ["title"] = Title,
            ["status"] = Status,
            ["code"] = Code,
            ["detail"] = detail,
        }.ToJsonString());
        context.Response.ContentLength = body.Length;
        await context.Response.Body.WriteAsync(body, context.RequestAborted);
    }
}
