using System.Runtime.CompilerServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using ModelContextProtocol.Protocol;
using Trefoil.Claims;

namespace Trefoil.Cli.Mcp;

internal enum ToolEffect
{
    Reads,
    Adds,
    Destroys,
}

/// <summary>One tool: it checks its arguments, and returns a JSON object or an error that names the remedy.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Effect">What it does to the store.</param>
/// <param name="Description">What a model reads about it.</param>
/// <param name="Parameters">Its arguments.</param>
/// <param name="Run">Gets the checked arguments as a JSON object.</param>
internal sealed record ClaimTool(
    string Name, ToolEffect Effect, string Description, ToolParameter[] Parameters,
    Func<JsonElement, CancellationToken, Task<JsonObject>> Run)
{
    private const int MaxErrorChars = 1000;

    private static readonly JsonSerializerOptions Readable =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>The warning of the call in whose course a request runs. Calls may run at the same time.</summary>
    private static readonly AsyncLocal<StrongBox<string?>> Warning = new();

    private static readonly AsyncLocal<bool> Stale = new();

    /// <summary>Whether the current call has asked for marked answers, with its argument <c>stale</c>.</summary>
    public static bool AllowsStale => Stale.Value;

    /// <summary>A node has marked an answer that the current call has read. The first warning stays.</summary>
    public static void Warn(string warning) => Warning.Value?.Value ??= warning;

    public static string TextOf(JsonNode result) => result.ToJsonString(Readable);

    public static CallToolResult Error(string message) => new()
    {
        IsError = true,
        Content = [new TextContentBlock { Text = ResultJson.Cut(message, MaxErrorChars) }],
    };

    public Tool Describe() => new()
    {
        Name = Name,
        Description = Description,
        Annotations = new()
        {
            ReadOnlyHint = Effect == ToolEffect.Reads,
            DestructiveHint = Effect == ToolEffect.Destroys,
            IdempotentHint = true,
            OpenWorldHint = false,
        },
        InputSchema = McpJson.ToElement(new JsonObject
        {
            ["type"] = "object",
            ["properties"] =
                new JsonObject(Parameters.Select(each => KeyValuePair.Create(each.Name, (JsonNode?)each.Schema()))),
            ["required"] =
                new JsonArray([.. from each in Parameters where each.IsRequired select JsonValue.Create(each.Name)]),
            ["additionalProperties"] = false,
        }),
    };

    public async Task<CallToolResult> CallAsync(IDictionary<string, JsonElement>? arguments, CancellationToken ended)
    {
        // Models pass null or "" for what they mean to leave out.
        var given = arguments?.Where(each => each.Value.GetRawText() is not ("null" or "\"\"")).ToDictionary() ?? [];
        var warning = Warning.Value = new();
        Stale.Value = given.GetValueOrDefault("stale").ValueKind == JsonValueKind.True;
        try
        {
            if (Check(given) is { } problem)
            {
                return Error(problem);
            }

            var result = await Run(McpJson.ToElement(given), ended);
            if (warning.Value is not null)
            {
                result["warning"] = warning.Value;
            }

            var text = TextOf(result);
            TextContentBlock content = new() { Text = text };
            return new() { StructuredContent = JsonElement.Parse(text), Content = [content] };
        }
        catch (ClaimException error)
        {
            var advice = warning.Value is null ? RemedyOf(error) : $"Warning: {warning.Value}.";
            return Error($"{error.Message.TrimEnd('.')}. {advice}".TrimEnd());
        }
        catch (Exception error) when (error is ArgumentException or InvalidOperationException or JsonException)
        {
            return Error(error.Message);
        }
    }

    private static string RemedyOf(ClaimException error) => error switch
    {
        { Status: 0 } => "Ask the operator to check that a node runs there, or to change --url.",
        { Status: 401 } => "Ask the operator to check --user and --password-file.",
        { Code: "forbidden" } => "Otherwise ask the operator for the right.",
        { Code: "unknown_assertion" } => "Take an id from ask, explain or record_claim.",
        { Code: "not_the_author" } => "Vote against the claim, or record your own.",
        { Code: "no_model" } => "Until the operator has done that, use another lens.",
        { IsTransient: true } => "It is safe to call the tool again.",
        _ => "",
    };

    private string? Check(Dictionary<string, JsonElement> given)
    {
        if (given.Keys.Except(Parameters.Select(each => each.Name)).FirstOrDefault() is { } unknown)
        {
            return $"{Name} has no argument '{ResultJson.Cut(unknown, 50)}'; "
                + $"use {string.Join(", ", Parameters.Select(each => each.Name))}";
        }

        return Parameters.Select(each => !given.TryGetValue(each.Name, out var value)
            ? each.IsRequired ? $"{each.Name} is missing; pass {each.Expected}. {each.Description}" : null
            : each.Accepts(value) ? null
            : $"{each.Name} must be {each.Expected}, not {ResultJson.Cut(value.GetRawText(), 50)}")
            .FirstOrDefault(problem => problem is not null);
    }
}
