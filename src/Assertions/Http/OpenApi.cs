using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Trefoil.Http;

namespace Trefoil.Assertions.Http;

/// <summary>The description of the API that generators of clients read, <c>/openapi.json</c>.</summary>
/// <remarks>
/// Paths and parameters come from the <see cref="RouteTable"/>. <c>openapi-parts.json</c> has what is written by hand:
/// each operation's texts, bodies and own parameters, the parameters that several share, and the rest of the document.
/// </remarks>
internal static class OpenApi
{
    private const string PartsName = "openapi-parts.json";

    private static readonly JsonSerializerOptions Readable =
        new() { WriteIndented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>The whole document.</summary>
    public static byte[] Bytes { get; } = Describe(RouteTable.Of(null, null, null, new ApiMetrics(), default));

    public static JsonNode ReadParts()
    {
        using var stream = typeof(OpenApi).Assembly.GetManifestResourceStream(PartsName)!;
        return JsonNode.Parse(stream)!;
    }

    private static byte[] Describe(IReadOnlyList<Route> routes)
    {
        var (parts, paths) = (ReadParts(), new JsonObject());
        foreach (var route in routes)
        {
            var path = paths[route.Pattern] ??= new JsonObject();
            path[route.Method.ToLowerInvariant()] = OperationOf(route, parts);
        }

        var document = parts["document"]!;
        document["paths"] = paths;
        return Encoding.UTF8.GetBytes(document.ToJsonString(Readable));
    }

    private static JsonObject OperationOf(Route route, JsonNode parts)
    {
        var written = parts["operations"]![$"{route.Method} {route.Pattern}"] ?? throw Missing(route, "its operation");
        var operation = written.DeepClone().AsObject();
        operation["parameters"] = new JsonArray([.. ParametersOf(route, written["parameters"], parts["parameters"]!)]);
        operation["responses"]!["default"] = parts["problem"]!.DeepClone();
        if (route.Need == Need.Open)
        {
            operation["security"] = new JsonArray();
        }

        return operation;
    }

    private static IEnumerable<JsonNode> ParametersOf(Route route, JsonNode? own, JsonNode shared)
    {
        if (route.Variable is { } variable)
        {
            var parameter = Described(variable, "path");
            parameter["required"] = true;
            yield return parameter;
        }

        foreach (var name in route.Parameters)
        {
            yield return Described(name, "query");
        }

        if (route.About != About.Node)
        {
            yield return Reference("MinHlc");
        }

        if (route.IsRead)
        {
            yield return Reference("Quorum");
            yield return Reference("Stale");
        }

        JsonObject Described(string name, string place)
        {
            var written = own?[name] ?? shared[name] ?? throw Missing(route, $"the parameter '{name}'");
            var parameter = written.DeepClone().AsObject();
            parameter.Insert(0, "name", name);
            parameter.Insert(1, "in", place);
            return parameter;
        }
    }

    private static JsonObject Reference(string name) => new() { ["$ref"] = $"#/components/parameters/{name}" };

    private static InvalidOperationException Missing(Route route, string what) =>
        new($"{PartsName} lacks {what} for {route.Method} {route.Pattern}.");
}
