using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Trefoil.Claims;

/// <summary>The JSON of the routes.</summary>
internal static class ClaimJson
{
    private static readonly JsonSerializerOptions Compact =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>It includes the id, so the node refuses a claim that it would read differently.</summary>
    public static string Write(Claim claim) => Write(new JsonObject
    {
        ["id"] = claim.ComputeId(),
        ["subject"] = claim.Subject,
        ["predicate"] = claim.Predicate,
        ["object"] = new JsonObject
        {
            [claim.Value.Type] = claim.Value.Value switch
            {
                double number => number,
                long integer => integer,
                bool truth => truth,
                var text => (JsonNode)(string)text,
            },
        },
        ["confidence"] = ClaimCodec.Millionths(claim.Confidence, 0, "confidence") / 1_000_000m,
        ["sourceClass"] = claim.SourceClass,
        ["sourceHash"] = claim.SourceHash,
        ["sourceUri"] = claim.SourceUri,
        ["agent"] = claim.Agent,
        ["assertedAt"] = claim.AssertedAt,
        ["validFrom"] = claim.ValidFrom,
        ["validTo"] = claim.ValidTo,
        ["parents"] = new JsonArray(
            [.. claim.Parents.Select(parent => new JsonObject { ["id"] = parent.Id, ["kind"] = parent.Kind })]),
        ["lifecycle"] = claim.Lifecycle,
        ["nonce"] = claim.Nonce,
        ["setAt"] = claim.SetAt,
        ["signature"] = claim.Signature,
    });

    /// <summary>Removes the members that are null.</summary>
    public static string Write(JsonObject json)
    {
        json.Where(member => member.Value is null).ToList().ForEach(member => json.Remove(member.Key));
        return json.ToJsonString(Compact);
    }

    public static Claim ReadClaim(JsonElement json) => new(
        json.Text("subject")!, json.Text("predicate")!, ReadValue(json.GetProperty("object")),
        json.GetProperty("confidence").GetDouble())
    {
        SourceClass = json.Text("sourceClass"),
        SourceHash = json.Text("sourceHash"),
        SourceUri = json.Text("sourceUri"),
        Agent = json.Text("agent"),
        AssertedAt = json.Find("assertedAt")?.GetInt64(),
        ValidFrom = json.Find("validFrom")?.GetInt64(),
        ValidTo = json.Find("validTo")?.GetInt64(),
        Parents = json.Find("parents") is null ? []
            : json.List("parents", parent => new ClaimParent(parent.Text("id")!, parent.Text("kind")!)),
        Lifecycle = json.Text("lifecycle"),
        Nonce = json.Text("nonce"),
        SetAt = json.Find("setAt")?.GetInt64(),
        Signature = json.Text("signature"),
    };

    public static ClaimValue ReadValue(JsonElement json) => (json.Text("type")!, json.GetProperty("value")) switch
    {
        ("Number", var value) => value.GetDouble(),
        ("Integer", var value) => value.GetInt64(),
        ("Boolean", var value) => value.GetBoolean(),
        var (type, value) => new ClaimValue(type, value.GetString()!),
    };

    /// <summary>A member; null if it is absent or null.</summary>
    public static JsonElement? Find(this JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out var member)
            && member.ValueKind != JsonValueKind.Null ? member : null;

    public static string? Text(this JsonElement json, string name) =>
        json.Find(name) is { ValueKind: JsonValueKind.String } text ? text.GetString() : null;

    public static bool Flag(this JsonElement json, string name) => json.Find(name)?.ValueKind == JsonValueKind.True;

    public static List<T> List<T>(this JsonElement json, string name, Func<JsonElement, T> read) =>
        json.Find(name) is { } array ? [.. array.EnumerateArray().Select(read)] : [];
}
