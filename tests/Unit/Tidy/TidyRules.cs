using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Trefoil.Unit.Tidy;

/// <summary>The house rules as functions: a file's path and text in, complaints out.</summary>
internal static partial class TidyRules
{
    public const int MaxFunctionLines = 70;

    /// <summary>Words in two halves, or this file would break its own rule.</summary>
    private static readonly string[] BannedWords = ["TO" + "DO", "FIX" + "ME", "HA" + "CK", "NotImplemented" + "Exception"];

    private static readonly string[] Waits = ["Thread." + "Sleep", "Task." + "Delay"];

    private static readonly string[] Registries =
        ["nuget" + ".org", "npmjs" + ".org", "npmjs" + ".com", "pypi" + ".org", "jf" + "rog", "arti" + "factory", "nexus" + ".", "pkgs." + "dev.azure"];

    public static IEnumerable<string> FunctionTooLong(string path, string text) =>
        from function in Functions(text)
        let span = function.GetLocation().GetLineSpan()
        let lines = span.EndLinePosition.Line - span.StartLinePosition.Line + 1
        where lines > MaxFunctionLines
        select $"{path}:{span.StartLinePosition.Line + 1}: {lines} lines, more than {MaxFunctionLines}";

    /// <summary>Methods, constructors and properties. One with an initializer is a table, and no function.</summary>
    public static IEnumerable<SyntaxNode> Functions(string text) => CSharpSyntaxTree.ParseText(text).GetRoot()
        .DescendantNodes(node =>
            node is CompilationUnitSyntax or BaseNamespaceDeclarationSyntax or TypeDeclarationSyntax)
        .Where(node => node is BaseMethodDeclarationSyntax or BasePropertyDeclarationSyntax)
        .Where(node => node is not PropertyDeclarationSyntax { Initializer: not null });

    public static IEnumerable<string> BannedWord(string path, string text) =>
        BannedWords.Where(word => Regex.IsMatch(text, $@"\b{word}\b"))
            .Select(word => $"{path}: {word}: do it, or open an issue");

    public static IEnumerable<string> WaitsInTests(string path, string text) =>
        path.StartsWith("tests/", StringComparison.Ordinal)
            ? Waits.Where(wait => text.Contains(wait, StringComparison.Ordinal))
                .Select(wait => $"{path}: {wait}: use a virtual clock, or Eventually with a deadline")
            : [];

    public static IEnumerable<string> MachinePath(string path, string text) =>
        MachinePaths().Matches(text).Select(match => $"{path}: {match.Value}: a path of one machine");

    public static IEnumerable<string> RegistryName(string path, string text) =>
        Registries.Where(name => text.Contains(name, StringComparison.OrdinalIgnoreCase))
            .Select(name => $"{path}: {name}: name packages, not where they are kept");

    /// <summary>Folder = namespace: src/A/B/C.cs is Trefoil.A.B. Files of top-level statements have none.</summary>
    public static IEnumerable<string> NamespaceIsFolder(string path, string text)
    {
        var parts = path.Split('/')[1..^1];
        var expected = $"Trefoil.{string.Join('.', parts)}";
        var found = Namespaces().Match(text);
        return found.Success && found.Groups[1].Value != expected
            ? [$"{path}: namespace {found.Groups[1].Value}, the folder says {expected}"]
            : [];
    }

    /// <summary>Using directives in the order in which <c>dotnet format</c> puts them: System first, then by name.</summary>
    public static IEnumerable<string> UsingsInOrder(string path, string text)
    {
        string[] names = [.. Usings().Matches(text).Select(match => match.Groups[1].Value)];
        var inOrder = names.OrderBy(name => name == "System" || name.StartsWith("System.", StringComparison.Ordinal) ? 0 : 1)
            .ThenBy(name => name.Replace('.', '\x1'), StringComparer.OrdinalIgnoreCase);
        return names.Zip(inOrder).Where(pair => pair.First != pair.Second).Take(1).Select(pair => $"{path}: using {pair.Second} belongs before {pair.First}");
    }

    /// <summary>Relative links of a page; <paramref name="exists"/> says whether a path below the root does.</summary>
    public static IEnumerable<string> DanglingLink(string path, string text, Func<string, bool> exists) =>
        Links().Matches(CodeFences().Replace(text, ""))
            .Select(match => match.Groups[1].Value.Split('#')[0])
            .Where(link => link.Length > 0 && !link.Contains(':', StringComparison.Ordinal))
            .Where(link => !exists(Path.Combine(Path.GetDirectoryName(path) ?? "", link)))
            .Select(link => $"{path}: link to {link} leads nowhere");

    [GeneratedRegex(@"(?<![\w./])/(?:home|Users|root|work|mnt)/[\w.-]+|\b[A-Z]:\\Users\\\w+")]
    private static partial Regex MachinePaths();

    [GeneratedRegex(@"^namespace ([\w.]+)", RegexOptions.Multiline)]
    private static partial Regex Namespaces();

    [GeneratedRegex(@"^using ([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Usings();

    [GeneratedRegex(@"\]\(<?([^)\s>]+)>?(?: ""[^""]*"")?\)")]
    private static partial Regex Links();

    [GeneratedRegex(@"^```.*?^```|`[^`\n]*`", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex CodeFences();
}
