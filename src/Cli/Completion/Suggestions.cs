using System.CommandLine;
using System.CommandLine.Completions;

namespace Trefoil.Cli.Completion;

/// <summary>What the completion scripts ask: <c>trefoil __complete WORD... :CURRENT</c>.</summary>
/// <remarks>The colon keeps an empty word from being dropped, as Windows PowerShell would.</remarks>
internal static class Suggestions
{
    public const string Verb = "__complete";

    /// <summary>A line per word, with a tab before its description. None means that a file name may fit.</summary>
    public static string For(Command root, IReadOnlyList<string> words)
    {
        var (command, current) = (root, words is [.., [':', .. var last]] ? last : "");
        var inherited = root.Options.Where(option => option.Recursive).ToList();
        Option? open = null; // The option whose value comes next.
        foreach (var word in words.SkipLast(1).Where(word => word != "=")) // bash splits --output=json in three.
        {
            command = open is null ? command.Subcommands.FirstOrDefault(verb => verb.Name == word) ?? command : command;
            open = open is null
                ? command.Options.FirstOrDefault(option =>
                    option.Arity.MinimumNumberOfValues > 0 && (option.Name == word || option.Aliases.Contains(word)))
                : null;
        }

        var found = words.SkipLast(1).Contains("--") ? []
            : open is not null ? Values(open)
            : current.StartsWith('-') ? Names(command.Options.Union(inherited))
            : Names(command.Subcommands).Concat(command.Arguments.SelectMany(Values));
        return string.Concat(
            found.Where(line => line.StartsWith(current, StringComparison.Ordinal)).Select(line => line + "\n"));
    }

    private static IEnumerable<string> Names(IEnumerable<Symbol> symbols) => symbols.Where(symbol => !symbol.Hidden)
        .Select(symbol => $"{symbol.Name}\t{symbol.Description?.ReplaceLineEndings(" ").Split(". ")[0].TrimEnd('.')}");

    private static IEnumerable<string> Values(Symbol symbol) =>
        symbol.GetCompletions(CompletionContext.Empty).Select(item => item.Label);
}
