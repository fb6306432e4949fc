using System.CommandLine;

namespace Trefoil.Cli.Output;

/// <summary><c>-o table|json</c>. With json, stdout carries only JSON; messages go to stderr.</summary>
internal static class OutputOption
{
    private const string Name = "--output";

    public static Option<string> Create()
    {
        var option = new Option<string>(Name, "-o") { Description = "Output format.", HelpName = "table|json" };
        option.CompletionSources.Add("table", "json");
        option.Validators.Add(result =>
        {
            if (result.Tokens.FirstOrDefault(token => token.Value is not ("table" or "json")) is { } other)
            {
                result.AddError($"{Name} must be table or json, not '{other.Value}'.");
            }
        });
        return option;
    }

    public static bool WantsJson(this ParseResult parsed) => parsed.GetValue<string>(Name) == "json";

    /// <summary>True only if a table was requested explicitly, for verbs with another default format.</summary>
    public static bool WantsTable(this ParseResult parsed) => parsed.GetValue<string>(Name) == "table";
}
