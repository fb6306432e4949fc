using System.Text.Json;

namespace Trefoil.KeyValue.Commands;

/// <summary>HELP replies: one simple string per line.</summary>
internal static class HelpText
{
    /// <summary>The syntax and summary of each served subcommand, from the command table.</summary>
    public static void Subcommands(CommandContext context)
    {
        var container = context.Commands.Find(context[0])!;
        Write(context, container.Name, [.. container.Subcommands.Select(spec => (Syntax(spec), spec.Summary))]);
    }

    public static void Write(CommandContext context, string command, (string Syntax, string Summary)[] subcommands)
    {
        context.Reply.Array(1 + (2 * subcommands.Length));
        context.Reply.Simple($"Subcommands of {command.ToUpperInvariant()}:");
        foreach (var (syntax, summary) in subcommands)
        {
            context.Reply.Simple(syntax);
            context.Reply.Simple($"    {summary}");
        }
    }

    /// <summary>The display name of an argument from COMMAND DOCS.</summary>
    public static string? NameOf(JsonElement argument) =>
        (argument.TryGetProperty("display_text", out var text) ? text : argument.GetProperty("name")).GetString();

    private static string Syntax(CommandSpec spec) => string.Join(
        ' ', [spec.Name.Split('|')[1].ToUpperInvariant(), .. Items(spec.Documentation, "arguments").Select(Argument)]);

    private static string Argument(JsonElement argument)
    {
        var flags = Items(argument, "flags").Select(flag => flag.GetString()).ToList();
        var parts = Items(argument, "arguments").Select(Argument);
        var token = argument.TryGetProperty("token", out var word) ? $"{word.GetString()} " : "";
        var value = argument.GetProperty("type").GetString() switch
        {
            "pure-token" => "",
            "oneof" => $"({string.Join('|', parts)})",
            "block" => string.Join(' ', parts),
            _ => $"<{NameOf(argument)}>",
        };
        var text = (token + value).TrimEnd();
        text += flags.Contains("multiple") ? $" [{(flags.Contains("multiple_token") ? text : value)} ...]" : "";
        return flags.Contains("optional") ? $"[{text}]" : text;
    }

    private static JsonElement[] Items(JsonElement parent, string name) =>
        parent.ValueKind == JsonValueKind.Object && parent.TryGetProperty(name, out var items)
            ? [.. items.EnumerateArray()]
            : [];
}
