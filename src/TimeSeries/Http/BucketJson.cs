using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Http;

/// <summary>A bucket in InfluxDB 2's JSON. What a request leaves out is empty or null.</summary>
internal sealed record BucketJson(string Name, string Policy, long? DurationNs, long? ShardGroupNs)
{
    private const long NsPerSecond = 1_000_000_000;
    private const string Rules = "retentionRules";
    private const string Duration = "everySeconds";
    private const string ShardGroup = "shardGroupDurationSeconds";

    public static async Task<BucketJson> ReadAsync(HttpRequest request)
    {
        var body = await JsonBody.ReadAsync(
            request, "name", "rp", Rules, "orgID", "orgId", "description", "schemaType");
        if (body.Text("description").Length > 0)
        {
            throw new BadHttpRequestException("a bucket cannot store a description: leave it out");
        }

        if (body.Text("schemaType") is not ("" or "implicit"))
        {
            throw new BadHttpRequestException("invalid schemaType: it is implicit, since writes define the fields");
        }

        var named = new BucketJson(body.Text("name"), body.Text("rp"), null, null);
        return body.Objects(Rules, "type", Duration, ShardGroup) switch
        {
            null => named,
            [] => named with { DurationNs = 0 },
            [var rule] when rule.Text("type") is "" or "expire" =>
                named with { DurationNs = rule.DurationNs(Duration), ShardGroupNs = rule.DurationNs(ShardGroup) },
            _ => throw new BadHttpRequestException($"invalid {Rules}: a bucket has at most one, of the type expire"),
        };
    }

    /// <summary>Clients ask for a further page of a list only if it has a link to one.</summary>
    public static void WriteLinks(Utf8JsonWriter json, string self, string? next)
    {
        json.WriteStartObject("links");
        json.WriteString("self", self);
        if (next is not null)
        {
            json.WriteString("next", next);
        }

        json.WriteEndObject();
    }

    public static void Write(Utf8JsonWriter json, IEnumerable<Policy> policies)
    {
        json.WriteStartArray("buckets");
        foreach (var policy in policies)
        {
            json.WriteStartObject();
            Write(json, policy);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    public static void Write(Utf8JsonWriter json, Policy policy)
    {
        var settings = policy.Settings;
        json.WriteString("id", Buckets.IdOf(policy));
        json.WriteString("name", Buckets.IdOf(policy));
        json.WriteString("rp", settings.Name);
        json.WriteString("type", "user");
        json.WriteString("schemaType", "implicit");
        json.WriteStartArray(Rules);
        json.WriteStartObject();
        json.WriteString("type", "expire");
        json.WriteNumber(Duration, settings.DurationNs / NsPerSecond);
        json.WriteNumber(ShardGroup, settings.ShardGroupDurationNs / NsPerSecond);
        json.WriteEndObject();
        json.WriteEndArray();
    }

    public bool AllowsPolicy(string name) => Policy.Length == 0 || Policy == name;
}
