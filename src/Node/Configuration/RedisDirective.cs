using System.Text;
using Trefoil.KeyValue.Server.Admin;
using Trefoil.Security;
using Trefoil.Wire.Resp;

namespace Trefoil.Node.Configuration;

/// <summary>One line of a redis.conf, with its name in lower case and its arguments unquoted.</summary>
/// <remarks>Arguments may be secret. <c>Place</c> is the file and line, for messages.</remarks>
internal sealed record RedisDirective(string Name, string[] Arguments, string Place)
{
    /// <summary>Also ends an include cycle.</summary>
    private const int MaxFiles = 64;

    public string Value => string.Join(' ', Arguments);

    /// <summary>True if the directive sets an immutable parameter to the value that it already has.</summary>
    public bool IsAlwaysSo => ConfigTable.Find(Name) is { IsImmutable: true } parameter && Is(parameter.Default);

    public bool Is(string value) => Value.Equals(value, StringComparison.OrdinalIgnoreCase);

    /// <summary>Decides by the first directive, not the file name: a TOML file may have any name.</summary>
    public static bool IsRedisConf(string path, string text) =>
        !path.EndsWith(".toml", StringComparison.OrdinalIgnoreCase)
        && Lines(text).FirstOrDefault().Text?.Split([' ', '\t'], 2, StringSplitOptions.TrimEntries)
            is [[not '[', ..] name, [not '=', ..]]
        && !name.Contains('=', StringComparison.Ordinal);

    /// <summary>The directives in order, with each <c>include</c> expanded in place.</summary>
    public static List<RedisDirective> Read(string path, string text, List<string> problems)
    {
        var (directives, files) = (new List<RedisDirective>(), 1);
        Add(path, text);
        return directives;

        void Add(string file, string content)
        {
            foreach (var (number, line) in Lines(content))
            {
                var place = $"{file}: line {number}";
                switch (Split(line))
                {
                    case [_]:
                        problems.Add($"{place}: a directive needs a value. Write \"\" for an empty one");
                        break;
                    case [_, "=", _, ..] or [_, _, "=", ..]:
                        problems.Add($"{place}: this is TOML, but the file begins like a redis.conf. Use one form only");
                        break;
                    case [var name, var pattern] when name.Equals("include", StringComparison.OrdinalIgnoreCase):
                        Include(pattern, Path.GetDirectoryName(Path.GetFullPath(file))!, place);
                        break;
                    case [var name, .. var arguments]:
                        directives.Add(new(name.ToLowerInvariant(), arguments, place));
                        break;
                    default:
                        problems.Add($"{place}: a quote is not closed or not followed by a space, or the line is too long");
                        break;
                }
            }
        }

        void Include(string pattern, string beside, string place)
        {
            try
            {
                foreach (var file in Matches(pattern, beside))
                {
                    if (++files > MaxFiles)
                    {
                        problems.Add($"{place}: more than {MaxFiles} files are included. Does one include itself?");
                        return;
                    }

                    Add(file, TextFile.ReadAllText(file));
                }
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
            {
                problems.Add($"{place}: include cannot be read: {error.Message}");
            }
        }
    }

    /// <summary>Looks in the working directory, as Redis does, and then beside the including file.</summary>
    private static string[] Matches(string pattern, string beside)
    {
        var found = Find(Path.GetFullPath(pattern)) is [_, ..] here ? here : Find(Path.GetFullPath(pattern, beside));
        return found.Length > 0 || Path.GetFileName(pattern).AsSpan().ContainsAny('*', '?') ? found : [pattern];

        static string[] Find(string path) => Path.GetDirectoryName(path) is { } folder && Directory.Exists(folder)
            ? [.. Directory.GetFiles(folder, Path.GetFileName(path)).Order(StringComparer.Ordinal)]
            : [];
    }

    private static IEnumerable<(int Number, string Text)> Lines(string text) => text.Replace("\r\n", "\n", StringComparison.Ordinal)
        .Split('\n', '\r').Select((line, index) => (index + 1, line.Trim(' ', '\t', '\uFEFF')))
        .Where(line => line.Item2 is [not '#', ..]);

    /// <summary>The quoting rules are those of inline commands. The space keeps "*1" from being RESP.</summary>
    private static string[]? Split(string line)
    {
        var parser = new CommandParser();
        return line.Contains('\0', StringComparison.Ordinal)
            || parser.Read(Encoding.UTF8.GetBytes($" {line}\n"), out _) != ParseStatus.Command
            ? null
            : [.. parser.Ranges.Take(parser.Count).Select(word => Encoding.UTF8.GetString(parser.Line!, word.Start, word.Length))];
    }
}
