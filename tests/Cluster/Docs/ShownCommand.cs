using System.Text.RegularExpressions;

namespace Trefoil.Cluster.Docs;

/// <summary>A <c>trefoil</c> command outside a page's <c>console</c> blocks. One in a sentence may be incomplete.</summary>
internal sealed partial record ShownCommand(string Text, bool IsInSentence)
{
    /// <summary>What a reader puts in place of the manual's placeholders and variables.</summary>
    private static readonly Dictionary<string, string> Values = new()
    {
        ["$cluster"] = "--node 10.0.0.1:6379 --cacert ca.crt",
        ["$kv"] = "trefoil kv --local --cacert ca.crt --node",
        ["HOST"] = "10.0.0.1",
        ["PORT"] = "6379",
        ["NODE"] = "10.0.0.1:6379",
        ["TIME"] = "2026-01-05T09:30:00Z",
        ["N"] = "3",
    };

    /// <summary>The arguments, up to a comment, pipe or redirection. Absolute paths become relative.</summary>
    public string[] Arguments =>
    [
        .. Words().Matches(Placeholders().Replace(Text, name => Values.GetValueOrDefault(name.Value, name.Value)))
            .Select(word => word.Value).Skip(1).TakeWhile(word => word is not ("#" or "|" or "\\|" or ">" or "&" or "..."))
            .Select(word => word.Trim('\'', '"').TrimStart('/')),
    ];

    public static IEnumerable<ShownCommand> ReadAll(string page)
    {
        var text = ConsoleBlocks().Replace(page, "").Replace("\\\n", "", StringComparison.Ordinal);
        return Commands().Matches(text).Select(match => new ShownCommand(match.Value, match.Groups["inline"].Success));
    }

    [GeneratedRegex(@"^```console\n.*?^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex ConsoleBlocks();

    [GeneratedRegex(
        @"(?<=`(\./)?)(?<inline>(trefoil|\$kv)\s[^`]+)|(?<=^ *(\./)?|^ {4}.* (--|&&|\|) )(trefoil|\$kv) .+",
        RegexOptions.Multiline)]
    private static partial Regex Commands();

    [GeneratedRegex("""'[^']*'|"[^"]*"|\S+""")]
    private static partial Regex Words();

    [GeneratedRegex(@"\$\w+|\b[A-Z]+\b")]
    private static partial Regex Placeholders();
}
