using System.Text.Json;
using Trefoil.Assertions.Http;
using Trefoil.Assertions.Service;
using Trefoil.Gateway;
using Trefoil.Gateway.Http;
using Trefoil.Http;
using Trefoil.Node.Observability;
using Trefoil.TimeSeries.Http;
using Trefoil.Unit.TimeSeries;
using Xunit;
using static Trefoil.Unit.Docs.ReferenceTests;

namespace Trefoil.Unit.Docs;

/// <summary>Generates the references of routes and metrics.</summary>
public sealed class HttpReferenceTests
{
    private static readonly Dictionary<string, string> InfluxRoutes = new()
    {
        ["/ping"] = "204 while time series are served.",
        ["/health"] = "Readiness of time series: 200, or 503 with the reason.",
        ["/metrics"] = "Prometheus metrics.",
        ["/query"] = "Runs InfluxQL, as InfluxDB 1.x does. Each statement needs its own right.",
        ["/write"] = "Stores line protocol, as InfluxDB 1.x does.",
        ["/api/v2/write"] = "The same for InfluxDB 2.x clients; `bucket` is `database/policy`.",
        ["/api/v1/prom/write"] = "Prometheus' remote write 1.0, to `db` and `rp`.",
        ["/api/v1/prom/read"] = "Prometheus' remote read, from `db` and `rp`.",
        ["/api/v3/write_lp"] = "Stores line protocol for InfluxDB 3 clients. An admin's write creates a missing `db`.",
        ["/api/v2/delete"] = "Deletes points of one `bucket` by time, measurement and tags.",
        ["/api/v2/buckets"] = "Lists the retention policies that the user may read. Creating one needs `admin`.",
        ["/api/v2/buckets/{id}"] = "Shows the policy `database/policy` with `db:read`. Changes need `admin`.",
        ["/api/v2/orgs"] = "Lists one organisation, under whatever name the client asks for.",
    };

    [Fact]
    public void The_routes_page_is_current()
    {
        var paths = JsonElement.Parse(OpenApi.Bytes).GetProperty("paths");
        var routes = RouteTable.Of(null, null, null, new(), CancellationToken.None).Select(route => new[]
        {
            $"`{route.Method} {route.Pattern}`",
            RightOf(route.Need),
            Code(route.IsRead ? [.. route.Parameters, "stale", "quorum"] : route.Parameters),
            paths.GetProperty(route.Pattern).GetProperty(route.Method.ToLowerInvariant()).GetProperty("summary").GetString()!,
        });
        var influx = TimeSeriesApi.Routes.Select(route =>
            new[] { $"`{route.Key}`", string.Join(", ", route.Value.Methods), RightOf(route.Value.Need), InfluxRoutes[route.Key] });
        var errors = ProblemCodes.All.Select(known => new[] { $"`{known.Code}`", $"{known.Status}", known.Title });
        var ofGateway = typeof(Problem).GetFields().Select(field => (Problem)field.GetValue(null)!)
            .Select(problem => new[] { $"`{problem.Code}`", $"{problem.Status}", problem.Title });
        Check("routes", "HTTP routes", $"""
            Every response has `X-Request-Id`: the client's own (up to 128 visible ASCII characters) or a new one. The log
            entry of an internal error has the same id.

            A right on claims must cover the request's subject or prefix, and one on a database that database. `admin` has
            every right. `public_metrics = true` opens `/metrics`, but not the overview.

            ## API port

            On `api_port`. `/openapi.json` describes bodies and responses. With `assertions = false`, the routes of claims
            answer `assertions_off`. This port also serves the InfluxDB port's `/query`.

            {Table(["Route", "Right", "Query parameters", "Description"], routes)}Errors are RFC 9457 problems with a stable `code`:

            {Table(["Code", "Status", "Meaning"], errors)}## InfluxDB port

            On `line_protocol_port`. Errors have InfluxDB's format. `OPTIONS` on any of these paths needs no login.
            The paths of Flux, SQL and PromQL answer 400, and say what to use instead.

            {Table(["Path", "Methods", "Right", "Description"], influx)}## Gateway

            On `gateway_port`. A gateway answers `/healthz`, `/readyz`, `/active` and `/metrics` itself, and forwards the other
            routes of both ports. Its own errors are:

            {Table(["Code", "Status", "Meaning"], ofGateway)}
            """, nameof(HttpReferenceTests));
    }

    [Fact]
    public void The_metrics_page_is_current()
    {
        using var claims = new AssertionApi(() => null!, () => [], ApiLimits.Default, (_, _) => { });
        using var points = new TimeSeriesApi(new FakePointHost().Port, (_, _) => { });
        using var gateway = new MetricRegistry();
        using var node = new MetricRegistry();
        NodeMetrics.Register(node, node: null!);
        GatewayMetrics.Register(gateway, [], () => SeenCluster.Empty);
        GatewayMetrics.Register(gateway, keys: null!);
        Check("metrics", "Metrics", $"""
            Each HTTP port serves `/metrics` in Prometheus' text format. One scrape of `api_port` has everything on this page
            that the node has, including the metrics of its InfluxDB port and its gateway. A metric is absent until it has a
            value. A request that was aborted before its response began is counted with status 499.

            Programs that embed a node can also listen to the .NET meter `Trefoil`. It has the histograms of the first table
            only while `otlp_endpoint` is set.

            ## Node

            Only on `api_port`. `model` is `keys`, `assertions` or `timeseries`, and `peer` is a member's RESP address. The
            buckets of these histograms go from 1 µs to 10 s. `CONFIG RESETSTAT` resets the counters of keys and commands.

            {Metrics(node)}Members, slots and ranges describe the whole cluster as this node sees it, so aggregate them with `max`, not
            `sum`. A static cluster has no `raft` metrics, and notices dead peers only if time series are on.

            ### Replication lag

            | Model | Reported by | Back at 0 when |
            |---|---|---|
            | `keys` | the primary, also for a replica that has left the replica set | the replica has acknowledged the whole log |
            | `assertions` | the owner that took the write, and nodes that hold hints | anti-entropy has compared every shared range, and the hints are delivered |
            | `timeseries` | the node that took the write | the hints are delivered or have expired |

            A peer that is down has no lag until it misses a write. After a failover, the lag of keys counts from the
            promotion. After a restart, a node knows only of the missed writes that it holds as hints.

            ## API port

            {Metrics(claims.Metrics)}## InfluxDB port

            {Metrics(points.Metrics)}## Gateway

            The `redis` metrics exist only on a standalone gateway, which also has the `process`, `gc` and `certificate`
            metrics of a node.

            {Metrics(gateway)}
            """, nameof(HttpReferenceTests));
    }

    private static string Metrics(MetricRegistry registry) => Table(
        ["Name", "Type", "Labels", "Description"],
        registry.All.Select(metric => new[] { $"`{metric.Name}`", metric.Type, Code(metric.Labels), metric.Help }));

    private static string RightOf(Need need) =>
        need is Need.Open or Need.Login ? NodeLogins.NameOf(need) : $"`{NodeLogins.NameOf(need)}`";

    private static string Code(string[] names) => string.Join(", ", names.Select(name => $"`{name}`"));
}
