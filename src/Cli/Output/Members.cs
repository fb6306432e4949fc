using System.Text.Json;
using System.Text.Unicode;

namespace Trefoil.Cli.Output;

/// <summary>Reads JSON members that may be absent, since nodes of other versions send different ones.</summary>
internal static class Members
{
    /// <summary>The value; undefined if it is not JSON, or has a string that is not Unicode.</summary>
    public static JsonElement Parse(ReadOnlySpan<byte> json)
    {
        try
        {
            for (var reader = new Utf8JsonReader(json); reader.Read();)
            {
                _ = reader.ValueIsEscaped ? reader.GetString() : null;
            }

            return Utf8.IsValid(json) ? JsonElement.Parse(json) : default;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return default;
        }
    }

    /// <summary>A member; undefined if there is none.</summary>
    public static JsonElement Member(this JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out var member) ? member : default;

    /// <summary>A member as text, numbers as they were sent; empty if there is none.</summary>
    public static string Said(this JsonElement json, string name) => json.Member(name) switch
    {
        { ValueKind: JsonValueKind.String } text => text.GetString()!,
        { ValueKind: JsonValueKind.Undefined or JsonValueKind.Null } => "",
        var other => other.GetRawText(),
    };

    /// <summary>The elements of an array member; empty if it is missing.</summary>
    public static IEnumerable<JsonElement> Each(this JsonElement json, string name) =>
        json.Member(name) is { ValueKind: JsonValueKind.Array } array ? array.EnumerateArray() : [];
}
