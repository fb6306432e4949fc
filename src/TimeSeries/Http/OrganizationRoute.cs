using Microsoft.AspNetCore.Http;

namespace Trefoil.TimeSeries.Http;

/// <summary>Clients of InfluxDB 2 look up their organisation's id. Every name stands for this cluster.</summary>
internal static class OrganizationRoute
{
    public const string Path = "/api/v2/orgs";

    private const string Id = "0000000000000001";

    public static async Task<Refusal?> AnswerAsync(HttpContext context)
    {
        var parameters = context.Request.Query;
        if (KnownParameters.Check(parameters) is { } unknown)
        {
            return unknown;
        }

        await TimeSeriesApi.AnswerAsync(context, json =>
        {
            BucketJson.WriteLinks(json, Path, next: null);
            json.WriteStartArray("orgs");
            json.WriteStartObject();
            json.WriteString("id", parameters["orgID"] is [{ Length: > 0 } id] ? id : Id);
            json.WriteString("name", parameters["org"] is [{ Length: > 0 } name] ? name : "trefoil");
            json.WriteEndObject();
            json.WriteEndArray();
        });
        return null;
    }
}
