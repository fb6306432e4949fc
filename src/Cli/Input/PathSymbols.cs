using System.CommandLine;
using System.CommandLine.Parsing;
using Trefoil.Storage.Files;

namespace Trefoil.Cli.Input;

/// <summary>Gives every option and argument that names a file or a directory the same parser.</summary>
internal static class PathSymbols
{
    /// <summary>They are known by the form that their help shows.</summary>
    public static void Attach(Command command)
    {
        foreach (var option in command.Options.OfType<Option<string?>>())
        {
            option.CustomParser ??= ParserOf(option.HelpName, option.Name);
        }

        foreach (var argument in command.Arguments.OfType<Argument<string?>>())
        {
            argument.CustomParser ??= ParserOf(argument.Name.ToUpperInvariant(), argument.Name);
        }

        foreach (var verb in command.Subcommands)
        {
            Attach(verb);
        }
    }

    /// <summary>For a file that may be stdin. Its reader refuses an empty name, and says how to ask for that.</summary>
    public static string ParseInput(ArgumentResult result) =>
        result.Tokens is [{ Value: "" }] ? "" : Parse(result, "file", isFile: true);

    private static Func<ArgumentResult, string?>? ParserOf(string? form, string name) =>
        form is "FILE" or "DIR" or "LOCATION" or "SOURCE" ? result => Parse(result, name, isFile: form == "FILE") : null;

    private static string Parse(ArgumentResult result, string name, bool isFile)
    {
        var path = result.Tokens is [var token] ? TypedPath.Expand(token.Value) : "";
        if (TypedPath.Problem(path) is { } problem)
        {
            result.AddError($"{name} cannot be used: {problem}.");
        }
        else if (isFile && Directory.Exists(path))
        {
            result.AddError($"'{path}' is a directory, and a file is needed here.");
        }

        return path;
    }
}
