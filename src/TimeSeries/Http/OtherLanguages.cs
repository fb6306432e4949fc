using Microsoft.AspNetCore.Http;

namespace Trefoil.TimeSeries.Http;

/// <summary>Tells clients of Flux, SQL and PromQL what to use instead.</summary>
internal static class OtherLanguages
{
    private const string UseInfluxQl =
        "send InfluxQL to /query. In Grafana, use the InfluxDB data source with the query language InfluxQL";

    private const string NoFlux = "Flux is not supported: " + UseInfluxQl;

    private static readonly Refusal PromQl = new(
        StatusCodes.Status400BadRequest,
        $"PromQL is not supported: query a Prometheus whose remote_read is {RemoteReadRoute.Path}, or {UseInfluxQl}")
    {
        Details = json =>
        {
            json.WriteString("status", "error");
            json.WriteString("errorType", "bad_data");
        },
    };

    public static bool Has(string path) => RefusalOf(path) is not null;

    /// <summary>In the form that the language's clients show; null if the path is none of theirs.</summary>
    public static Refusal? RefusalOf(string path) => path switch
    {
        "/api/v2/query" => new(StatusCodes.Status400BadRequest, NoFlux),
        "/api/v3/query_sql" => new(StatusCodes.Status400BadRequest, "SQL is not supported: " + UseInfluxQl),
        "/api/v3/query_influxql" => new(StatusCodes.Status400BadRequest, $"{path} is not supported: {UseInfluxQl}"),
        "/api/v1/query" or "/api/v1/query_range" or "/api/v1/query_exemplars" => PromQl,
        "/api/v1/series" or "/api/v1/labels" or "/api/v1/metadata" => PromQl,
        _ when path.StartsWith("/api/v1/label/", StringComparison.Ordinal) => PromQl,
        _ => null,
    };

    /// <summary>What to add to the error of a query that is no InfluxQL; empty unless it looks like Flux.</summary>
    public static string HintFor(string query) => query.Contains("|>", StringComparison.Ordinal) ? $". {NoFlux}" : "";
}
