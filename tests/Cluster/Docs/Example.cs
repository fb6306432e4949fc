using System.Text.RegularExpressions;

namespace Trefoil.Cluster.Docs;

/// <summary>A command in a page's <c>console</c> block, and the output shown below it.</summary>
internal sealed partial record Example(string Command, string Shown)
{
    /// <summary>A command begins with <c>$ </c> and continues on lines that are indented by four spaces.</summary>
    /// <exception cref="InvalidDataException">The page has no example, or a block does not begin with one.</exception>
    public static List<Example> ReadAll(string page)
    {
        List<Example> examples = [];
        foreach (var block in Blocks().Matches(page.ReplaceLineEndings("\n")).Select(match => match.Groups[1].Value))
        {
            if (!block.StartsWith("$ ", StringComparison.Ordinal))
            {
                throw new InvalidDataException($"A console block must begin with a command:\n{block}");
            }

            examples.AddRange(Commands().Matches(block)
                .Select(match => new Example(match.Groups["command"].Value, match.Groups["shown"].Value.TrimEnd())));
        }

        return examples.Count > 0 ? examples : throw new InvalidDataException("The page has no console example.");
    }

    /// <summary>Whether the whole output is the one shown, in which <c>...</c> stands for any text.</summary>
    public bool Matches(string output) => Regex.IsMatch(
        output.TrimEnd(), $@"\A{string.Join(".*", Shown.Split("...").Select(Regex.Escape))}\z", RegexOptions.Singleline);

    [GeneratedRegex(@"^```console\n(.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Blocks();

    [GeneratedRegex(@"^\$ (?<command>.*(?:\n {4}.*)*)\n(?<shown>(?:(?!\$ ).*\n)*)", RegexOptions.Multiline)]
    private static partial Regex Commands();
}
