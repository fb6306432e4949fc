using System.CommandLine;
using System.Reflection;
using System.Text.RegularExpressions;
using Trefoil.Claims;
using Trefoil.Cli;
using Trefoil.Cli.Mcp;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Server.Admin;
using Trefoil.Node.Configuration;
using Trefoil.Unit.Testing;

namespace Trefoil.Unit.Compatibility;

/// <summary>The names that this build offers to programs, in the terms of documented-names.txt.</summary>
internal static class OfferedNames
{
    private const string Quoted = "`([^`]+)`";

    /// <summary>A member or a parameter that is declared, in Python or TypeScript.</summary>
    private const string Declared = @"(?<![.\w])(\w+)\??[(:]";

    public static IEnumerable<string> All() =>
    [
        .. Verbs(CommandLine.Root(), "verb trefoil"),
        .. Of("setting node", ConfigKeys.All.Select(key => key.Name)),
        .. Of("setting gateway", ConfigKeys.OfGateway.Select(key => key.Name)),
        .. Of("config", ConfigTable.All.Select(row => row.Name)),
        .. Of("config", ConfigKeys.All.Select(key => key.ParameterName)),
        .. RedisCommands(),
        .. Routes(),
        .. Rows("metrics").SelectMany(row => Of($"metric {row[0].Trim('`')}", Find(Quoted, row[2]))),
        .. Of("instrument", Find("\"(trefoil[.][a-z.]+)\"", Sources("src/Hosting/Services", "*.cs"))),
        .. Of("finding", Rows("findings").SelectMany(row => Find(Quoted, row[0]))),
        .. Of("mcp", McpTools()),
        .. Of("aspire", Find(@"public static \S+ (\w+)\(", Sources("src/Aspire.Hosting", "*.cs"))),
        .. PublicTypes(),
        .. Exports("python", "clients/python/trefoil_claims", "__init__.py"),
        .. Exports("typescript", "clients/typescript/src", "index.ts"),
    ];

    /// <summary>An entry for the owner, and one for each of its names.</summary>
    public static IEnumerable<string> Of(string owner, IEnumerable<string> names) =>
        names.Select(name => $"{owner}: {name}").Prepend(owner);

    private static IEnumerable<string> Verbs(Command verb, string path) =>
    [
        .. Of(path, verb.Options.SelectMany(option => option.Aliases.Append(option.Name))),
        .. verb.Subcommands.SelectMany(child => Verbs(child, $"{path} {child.Name}")),
    ];

    private static IEnumerable<string> RedisCommands() =>
        CommandTable.Served().All.Where(spec => spec.Handler is not null)
            .Select(spec => spec.Name.ToUpperInvariant().Split('|'))
            .SelectMany(words => Of(string.Join(' ', ["redis", .. words[..^1]]), [words[^1]]));

    private static IEnumerable<string> Routes() => Rows("routes").SelectMany(row => row[0].Trim('`') switch
    {
        ['/', ..] path => Of($"route {path}", row[1].Split(", ")),
        var route when route.Contains(' ', StringComparison.Ordinal) => Of($"route {route}", Find(Quoted, row[2])),
        var code => Of("error", [code]),
    });

    private static List<string> McpTools()
    {
        using var client = new ClaimClient(["127.0.0.1"]);
        return [.. new ClaimTools(client).All.Select(tool => tool.Describe().Name)];
    }

    private static IEnumerable<string> PublicTypes() =>
        from file in Directory.GetFiles(AppContext.BaseDirectory, "Trefoil.*.dll")
        from type in Assembly.Load(Path.GetFileNameWithoutExtension(file)).GetExportedTypes()
        let members = type.GetMembers().Select(member => member is ConstructorInfo ? "new" : member.Name)
        from name in Of($"dotnet {type.FullName}", members)
        select name;

    /// <summary>Reads a client's sources. A declaration ends where the next line begins without an indent.</summary>
    private static IEnumerable<string> Exports(string language, string folder, string index)
    {
        var exported = Find(@"(\w+)", Sources(folder, index)).ToHashSet();
        return from declaration in Regex.Split(Sources(folder, $"*{Path.GetExtension(index)}"), @"\n(?=\S)")
               from type in Find(@"^(?:export )?(?:class|interface|type|function) (\w+)", declaration)
               where exported.Contains(type)
               from name in Of($"{language} {type}", Find(Declared, declaration))
               select name;
    }

    /// <summary>The cells of a reference page, which other tests generate from the code.</summary>
    private static IEnumerable<string[]> Rows(string page) =>
        File.ReadLines(Repository.PathOf($"docs/reference/{page}.md"))
            .Where(line => line.StartsWith("| `", StringComparison.Ordinal))
            .Select(line => line.Split('|', StringSplitOptions.TrimEntries)[1..]);

    private static string Sources(string folder, string pattern) =>
        string.Join('\n', Directory.GetFiles(Repository.PathOf(folder), pattern).Select(File.ReadAllText));

    private static IEnumerable<string> Find(string pattern, string text) =>
        Regex.Matches(text, pattern).Select(match => match.Groups[1].Value);
}
