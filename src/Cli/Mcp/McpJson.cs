using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Trefoil.Cli.Mcp;

/// <summary>Converts between the forms of JSON that the tools use, without reflection.</summary>
[JsonSerializable(typeof(JsonObject))]
[JsonSerializable(typeof(JsonElement?))]
[JsonSerializable(typeof(Dictionary<string, JsonElement>))]
internal sealed partial class McpJson : JsonSerializerContext
{
    public static JsonElement ToElement(JsonObject json) => JsonSerializer.SerializeToElement(json, Default.JsonObject);

    public static JsonElement ToElement(Dictionary<string, JsonElement> members) =>
        JsonSerializer.SerializeToElement(members, Default.DictionaryStringJsonElement);

    public static JsonNode? ToNode(JsonElement? json) =>
        JsonSerializer.SerializeToNode(json, Default.NullableJsonElement);
}
