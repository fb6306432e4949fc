using System.CommandLine;
using Trefoil.Cli.Help;
using Trefoil.Primitives;

namespace Trefoil.Cli;

/// <summary>Says what is wrong with a command line, and what was probably meant.</summary>
internal static class Complaint
{
    public static string About(ParseResult parsed)
    {
        var command = parsed.CommandResult.Command;
        var help = $"See `{HelpPage.PathOf(command)} --help`.";
        if (parsed.UnmatchedTokens is not [var unknown, ..])
        {
            return $"{parsed.Errors[0].Message} {help}";
        }

        var known = unknown.StartsWith('-')
            ? command.Options.Where(o => !o.Hidden).Select(o => o.Name)
            : command.Subcommands.Select(c => c.Name);
        var what = unknown.StartsWith('-') ? "option" : command.Subcommands.Count > 0 ? "command" : "argument";
        var below = command.Subcommands.Where(verb => verb.Subcommands.Any(inner => inner.Name == unknown))
            .Select(verb => $"{verb.Name} {unknown}").Order(StringComparer.Ordinal).ToList();
        var nearest = below.Count > 0 ? string.Join("' or '", below) : NearestKey.Of(unknown, known);
        var meant = nearest is null ? "" : $" Did you mean '{nearest}'?";
        return $"unknown {what} '{unknown}'.{meant} {help}";
    }
}
