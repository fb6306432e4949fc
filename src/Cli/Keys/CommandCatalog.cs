using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.Cli.Keys;

/// <summary>The server's COMMAND DOCS, for completion, argument hints and help.</summary>
internal sealed class CommandCatalog
{
    private const string Keys = """
        help COMMAND   syntax of a command; help @GROUP lists a group
        Tab            complete a command
        Up, Down       earlier lines that begin with what is typed; Ctrl-R searches them
        Ctrl-C         clear the line, or stop SUBSCRIBE, MONITOR or a blocking command
        clear          clear the screen; quit or Ctrl-D leaves

        """;

    private readonly SortedDictionary<string, Entry> _entries = new(StringComparer.Ordinal); // "set", "client kill"

    /// <summary>Empty for an error reply.</summary>
    public CommandCatalog(RespReply docs) => Add(docs);

    public bool IsEmpty => _entries.Count == 0;

    /// <summary>Lower-case completions for the last word of <paramref name="line"/>.</summary>
    public IReadOnlyList<string> Complete(string line)
    {
        var typed = string.Join(' ', Words(line + "|"))[..^1];
        var isHelp = typed.StartsWith("help ", StringComparison.Ordinal);
        typed = isHelp ? typed["help ".Length..] : typed;
        var start = typed.LastIndexOf(' ') + 1;
        return [.. _entries.Keys.Concat(isHelp ? Groups() : ["help", "clear", "exit"])
            .Where(name => name.StartsWith(typed, StringComparison.Ordinal) && name.IndexOf(' ', start) < 0)
            .Select(name => name[start..]).Order(StringComparer.Ordinal)];
    }

    /// <summary>The arguments that may follow the line, with a leading space if one is needed.</summary>
    public string Hint(string line)
    {
        var words = CommandWords.Split(System.Text.Encoding.UTF8.GetBytes(line)) is { } command
            ? command.Arguments.Select((_, index) => command.Word(index)).ToArray()
            : [];
        var named = _entries.ContainsKey(string.Join(' ', words.Take(2))) ? Math.Min(2, words.Length) : 1;
        if (!_entries.TryGetValue(string.Join(' ', words.Take(named)), out var entry))
        {
            return "";
        }

        // After the first optional argument, position is ambiguous: only a keyword identifies an argument.
        var known = Math.Min(
            words.Length - named, entry.Arguments.TakeWhile(argument => argument is not ['[', ..]).Count());
        var given = words.Skip(named + known).Select(word => word.ToUpperInvariant()).ToList();
        var left = entry.Arguments.Skip(known)
            .Select(argument => (Text: argument, Words: argument.Split(' ', '[', ']', '|', '<', '>'))).ToList();
        var value = left.SelectMany(argument => argument.Words.SkipWhile(word => word != given.LastOrDefault()).Skip(1)
            .TakeWhile(word => word.Any(char.IsLower)));
        var rest = string.Join(' ', value.Concat(
            left.Where(argument => !argument.Words.Intersect(given).Any()).Select(argument => argument.Text)));
        return rest.Length == 0 || line.EndsWith(' ') ? rest : " " + rest;
    }

    public string Help(string topic)
    {
        var name = string.Join(' ', Words(topic));
        var found = _entries.Where(entry =>
            entry.Key == name || entry.Key.StartsWith(name + " ", StringComparison.Ordinal)
                || entry.Value.Group == name).ToList();
        var near = NearestKey.Of(name, _entries.Keys);
        return name.Length == 0 ? Keys + (IsEmpty ? "" : $"Groups: {string.Join(' ', Groups())}\n")
            : IsEmpty ? "The server gave no list of commands. It needs a login that may run COMMAND DOCS.\n"
            : found.Count == 0 ? $"No such command.{(near is null ? "" : $" Did you mean '{near}'?")}\n"
            : string.Concat(found.Select(entry =>
                $"{string.Join(' ', entry.Value.Arguments.Prepend(entry.Key.ToUpperInvariant()))}\n    {entry.Value.Summary}\n"));
    }

    private static string[] Words(string line) => line.ToLowerInvariant().Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private static RespReply? Field(RespReply map, string name) =>
        map.Items?.Chunk(2).FirstOrDefault(pair => pair[0].Text == name)?[^1];

    private static string Text(RespReply map, string name) => Screen.Safe(Field(map, name)?.Text ?? "");

    private static string[] Arguments(RespReply parent) => [.. (Field(parent, "arguments")?.Items ?? []).Select(Argument)];

    private static string Argument(RespReply argument)
    {
        var flags = (Field(argument, "flags")?.Items ?? []).Select(flag => flag.Text).ToList();
        var (token, choices) = (Text(argument, "token"), string.Join('|', Arguments(argument)));
        var value = Text(argument, "type") switch
        {
            "pure-token" => "",
            "block" => string.Join(' ', Arguments(argument)),
            "oneof" => flags.Contains("optional") && token.Length == 0 ? choices : $"<{choices}>",
            _ => Text(argument, "name"),
        };
        var text = $"{token} {value}".Trim();
        text += flags.Contains("multiple") ? $" [{(flags.Contains("multiple_token") ? text : value)} ...]" : "";
        return flags.Contains("optional") ? $"[{text}]" : text;
    }

    private IEnumerable<string> Groups() =>
        _entries.Values.Select(entry => entry.Group).Distinct().Order(StringComparer.Ordinal);

    private void Add(RespReply? docs)
    {
        foreach (var pair in (docs?.Items ?? []).Chunk(2))
        {
            var doc = pair[^1];
            _entries[Screen.Safe(pair[0].Text ?? "").Replace('|', ' ')] =
                new("@" + Text(doc, "group"), Text(doc, "summary"), Arguments(doc));
            Add(Field(doc, "subcommands"));
        }
    }

    private sealed record Entry(string Group, string Summary, string[] Arguments);
}
