using System.Text.Json;
using System.Text.Json.Nodes;

namespace Trefoil.Cli.Mcp;

/// <summary>One argument of a tool. Its schema and its check come from the same description.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Description">What a model reads about it.</param>
internal sealed record ToolParameter(string Name, string Description)
{
    public bool IsRequired { get; init; }

    /// <summary>A JSON Schema type, or null for a string, number or boolean.</summary>
    public string? Type { get; init; } = "string";

    public IReadOnlyList<string>? Choices { get; init; }

    /// <summary>The bounds of a number or integer.</summary>
    public (int Least, int Most) Range { get; init; }

    public string Expected => Choices is not null ? $"one of {string.Join(", ", Choices)}" : Type switch
    {
        "string" => "a string",
        "boolean" => "true or false",
        null => "a string, number or boolean",
        _ => $"{(Type == "integer" ? "an" : "a")} {Type} from {Range.Least} to {Range.Most}",
    };

    public JsonObject Schema()
    {
        var schema = new JsonObject { ["description"] = Description };
        if (Type is null)
        {
            schema["anyOf"] = new JsonArray(
                [.. ((string[])["string", "number", "boolean"]).Select(type => new JsonObject { ["type"] = type })]);
            return schema;
        }

        schema["type"] = Type;
        if (Choices is not null)
        {
            schema["enum"] = new JsonArray([.. Choices.Select(choice => JsonValue.Create(choice))]);
        }
        else if (Type is "number" or "integer")
        {
            (schema["minimum"], schema["maximum"]) = (Range.Least, Range.Most);
        }

        return schema;
    }

    public bool Accepts(JsonElement value) => (Type, value.ValueKind) switch
    {
        ("string", JsonValueKind.String) => Choices?.Contains(value.GetString()) != false,
        ("boolean", JsonValueKind.True or JsonValueKind.False) => true,
        (null, JsonValueKind.String or JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False) => true,
        ("number" or "integer", JsonValueKind.Number) => value.GetDouble() is var number
            && number >= Range.Least && number <= Range.Most && (Type == "number" || double.IsInteger(number)),
        _ => false,
    };
}
