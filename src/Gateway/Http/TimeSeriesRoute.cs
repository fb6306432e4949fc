using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Primitives;
using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.TimeSeries.Http;

namespace Trefoil.Gateway.Http;

/// <summary>What clients of InfluxDB 1.x ask of the nodes' line protocol ports. Any node answers it for the whole cluster.</summary>
internal sealed class TimeSeriesRoute(HttpLimits limits) : Route
{
    private static readonly TimeSpan ForEasy = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ForWrites = TimeSpan.FromSeconds(15); // a node says itself after ten that it takes too long
    private static readonly TimeSpan ForQueries = TimeSpan.FromMinutes(5);

    private static readonly SemaphoreSlim Reading = new(1);

    public override string Probe => "/ping";

    public override int MostHeld => 4 << 20;

    public override bool IsLong(HttpRequest request) => true;

    /// <summary>Whether a path is one of these.</summary>
    public static bool Has(string? path) => path is not (null or "/metrics")
        && (TimeSeriesApi.Routes.ContainsKey(TimeSeriesApi.PatternOf(path)) || OtherLanguages.Has(path));

    public override BodyLimit LimitOf(HttpRequest request) => LoadOf(request) == Load.Write
        ? new(limits.MaxWriteBytes, "max_body_size")
        : new(RepeatedRequests.MaxBodyBytes, "fixed for queries");

    public override Load LoadOf(HttpRequest request) => PatternOf(request) switch
    {
        "/ping" or "/health" => Load.None,
        "/query" or RemoteReadRoute.Path => Load.Read,
        var pattern when BucketRoute.Changes(pattern, request.Method) => Load.Write,
        BucketRoute.Path or BucketRoute.OnePath or OrganizationRoute.Path => Load.Read,
        var pattern when OtherLanguages.Has(pattern) => Load.Read,
        _ => Load.Write,
    };

    public override TimeSpan TimeFor(HttpRequest request) => LoadOf(request) switch
    {
        Load.None => ForEasy,
        Load.Read => ForQueries,
        _ when RunsStatement(request) => ForQueries,
        _ => ForWrites,
    };

    /// <summary>Those that say they keep time series; where nobody says it, as in a cluster of a file, those with a port for them.</summary>
    public override IReadOnlyList<HostPort> NodesOf(Topology topology)
    {
        var serving = topology.Nodes.Where(node => node.Endpoints.LineProtocolPort > 0).ToList();
        var keeping = serving.FindAll(node => node.KeepsTimeSeries);
        return [.. (keeping.Count > 0 ? keeping : serving).Select(PortOf)];
    }

    public override HostPort PortOf(NodeRecord node) => new(node.Endpoints.Host, node.Endpoints.LineProtocolPort);

    public override IReadOnlyList<HostPort> OwnersOf(Topology topology, IReadOnlyList<HostPort> all, bool isRead, string target, RequestBody? body) => all;

    public override bool IsRead(HttpRequest request, RequestBody? body) => LoadOf(request) switch
    {
        Load.None => true,
        Load.Read => request.Path.Value != "/query" || OnlyReads(request, body),
        _ => false,
    };

    public override async ValueTask<bool> IsRepeatableAsync(HttpRequest request, RequestBody? body)
    {
        if (LoadOf(request) != Load.Write || RunsStatement(request))
        {
            return IsRead(request, body);
        }

        if (request.Path.Value == WriteRoute.SamplesPath)
        {
            return body?.IsWhole != false; // every sample has a time
        }

        // One after the other: when a node dies under a thousand packed batches, they are not all unpacked at once.
        await Reading.WaitAsync();
        try
        {
            return await Task.Run(() => body is null || (body.IsWhole && RepeatedRequests.AllHaveTimes(body.Beginning, request.Headers.ContentEncoding == "gzip")));
        }
        finally
        {
            Reading.Release();
        }
    }

    public override Task RefuseAsync(HttpContext context, Problem problem, string detail) => problem switch
    {
        _ when context.Response.HasStarted => problem.AnswerAsync(context, detail),
        _ when problem == Problem.TimedOut => TimeSeriesApi.RefuseAsync(context, StatusCodes.Status500InternalServerError, "timeout"),
        { Status: StatusCodes.Status429TooManyRequests } =>
            TimeSeriesApi.RefuseAsync(context, StatusCodes.Status503ServiceUnavailable, $"{problem.Title} {detail}"),
        _ => TimeSeriesApi.RefuseAsync(context, problem.Status, $"{problem.Title} {detail}"),
    };

    private static string PatternOf(HttpRequest request) => TimeSeriesApi.PatternOf(request.Path.Value);

    /// <summary>Such a request takes as long as its statement at <c>/query</c>, and is as unsafe to repeat.</summary>
    private static bool RunsStatement(HttpRequest request) =>
        PatternOf(request) is DeleteRoute.Path or BucketRoute.Path or BucketRoute.OnePath;

    /// <summary>InfluxDB takes <c>q</c> from the address or from a form, and questions in JSON change nothing.</summary>
    private static bool OnlyReads(HttpRequest request, RequestBody? body)
    {
        var bound = request.Query["params"];
        var asked = request.Query["q"];
        if (body is not null && !(request.HasJsonContentType() && asked.Count == 0))
        {
            if (!body.IsWhole || (request.HasFormContentType && request.ContentType!.StartsWith("multipart/", StringComparison.OrdinalIgnoreCase)))
            {
                return false; // it may, and is not looked into
            }

            var form = request.HasFormContentType ? QueryHelpers.ParseQuery(Encoding.UTF8.GetString(body.Beginning.Span)) : [];
            asked = StringValues.Concat(asked, form.GetValueOrDefault("q"));
            bound = form.GetValueOrDefault("params", bound);
        }

        return asked.All(text => RepeatedRequests.OnlyReads(text ?? "", bound.ToString()));
    }
}
