using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Trefoil.Unit.Tidy;

/// <summary>The order of a project's folders, as its README gives it, and the references that go against it.</summary>
/// <remarks>Subfolders count as their top-level folder, and the project's own directory as <c>.</c>.
/// A file that has a row of its own is in that layer.</remarks>
internal static partial class FolderOrder
{
    /// <summary>The rows of the README's table, lowest layer first. Folders in one row may use each other.</summary>
    public static List<string[]> Of(string readme) =>
    [
        .. Table().Match(readme).Groups["row"].Captures.Select(row => row.Value.Replace("`", "").Split(", ")),
    ];

    public static string FolderOf(string path) => path.Split('/') is [var folder, _, ..] ? folder : ".";

    /// <summary>Each use of a higher folder's namespace or type. Paths are relative to the project.</summary>
    /// <param name="rows">The order.</param>
    /// <param name="root">The project's root namespace.</param>
    /// <param name="files">Its sources.</param>
    public static IEnumerable<string> Violations(
        List<string[]> rows, string root, IEnumerable<(string Path, string Text)> files)
    {
        var sources = files.Select(file => (file.Path, Code: CodeOf(file.Text)))
            .Select(file => (file.Path, file.Code, Space: Namespace().Match(file.Code).Groups[1].Value,
                Layer: LayerOf(LayerOf(file.Path) < 0 ? FolderOf(file.Path) : file.Path))).ToList();

        // A partial type belongs to its lowest part.
        var types = sources.OrderBy(file => file.Layer)
            .SelectMany(file => Types().Matches(file.Code)
                .Select(type => (Name: type.Groups[1].Value, file.Space, file.Layer)))
            .DistinctBy(type => (type.Name, type.Space)).ToLookup(type => type.Name);
        return sources.SelectMany(file =>
        {
            var imported = Usings().Matches(file.Code).Select(match => match.Groups[1].Value)
                .Where(space => space.StartsWith(root + ".", StringComparison.Ordinal)
                    && LayerOf(space[(root.Length + 1)..].Split('.')[0]) > file.Layer);

            // Without a using directive, a file sees the types of its enclosing namespaces, and qualified ones.
            var named =
                from match in Names().Matches(Usings().Replace(file.Code, ""))
                let parts = match.Value.Split('.')
                from index in Enumerable.Range(0, parts.Length)
                from type in types[parts[index]]
                where type.Layer > file.Layer && (index > 0
                    ? type.Space.EndsWith("." + parts[index - 1], StringComparison.Ordinal)
                    : $"{file.Space}.".StartsWith($"{type.Space}.", StringComparison.Ordinal))
                select type.Name;
            return imported.Concat(named).Distinct().Select(name => $"{file.Path} uses {name}");
        });

        int LayerOf(string folder) => rows.FindIndex(row => row.Contains(folder));
    }

    /// <summary>The source with its comments and the text of its literals blanked out.</summary>
    private static string CodeOf(string source)
    {
        var code = source.Select(each => each == '\n' ? each : ' ').ToArray();
        foreach (var token in CSharpSyntaxTree.ParseText(source).GetRoot().DescendantTokens().Where(IsCode))
        {
            source.CopyTo(token.SpanStart, code, token.SpanStart, token.Span.Length);
        }

        return new(code);

        static bool IsCode(SyntaxToken token) => token.IsKind(SyntaxKind.IdentifierToken) || token.IsKeyword()
            || SyntaxFacts.IsPunctuation(token.Kind());
    }

    [GeneratedRegex(@"^\| Folder \| Contents \|\n\|---\|---\|\n(\| (?<row>[^|]+) \|.*\n)+", RegexOptions.Multiline)]
    private static partial Regex Table();

    [GeneratedRegex(@"^namespace ([\w.]+)", RegexOptions.Multiline)]
    private static partial Regex Namespace();

    [GeneratedRegex(@"^using (?:static |\w+ = )?([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Usings();

    [GeneratedRegex(@"^(?:\w+ )+?(?:class|struct|enum|interface|record(?: struct)?) (\w+)", RegexOptions.Multiline)]
    private static partial Regex Types();

    [GeneratedRegex(@"(?<![\w.])[A-Z]\w*(?:\.\w+)*")]
    private static partial Regex Names();
}
