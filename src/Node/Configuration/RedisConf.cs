using Trefoil.KeyValue.Server.Admin;

namespace Trefoil.Node.Configuration;

/// <summary>Translates a redis.conf or valkey.conf into node settings, and reports what does not apply.</summary>
internal sealed class RedisConf
{
    private readonly string _path;
    private readonly List<string> _problems;
    private readonly List<RedisDirective> _directives;
    private readonly List<RedisDirective> _security = [];
    private readonly List<string> _unused = [];
    private readonly List<string> _notes = [];

    public RedisConf(string path, string text, bool isManaged, List<string> problems)
    {
        (_path, _problems, _directives) = (path, problems, RedisDirective.Read(path, text, problems));
        foreach (var directive in _directives)
        {
            if (directive.Value.Contains('\uFFFD', StringComparison.Ordinal))
            {
                problems.Add($"{directive.Place}: the value of {directive.Name} is not UTF-8. Save the file as UTF-8");
            }
            else if (!TranslateAddress(directive) && !TranslateOther(directive, isManaged))
            {
                TranslateByName(directive);
            }
        }

        NoteDataFiles();
    }

    /// <summary>Keys and values in flag syntax, each with its location. Later entries win.</summary>
    public List<(string Key, string Value, string Place)> Settings { get; } = [];

    /// <summary>Messages for the log. They contain no value that may be secret.</summary>
    public IReadOnlyList<string> Notes => _unused.Count == 0 ? _notes
        : [.. _notes, $"{_path}: these directives do not apply to Trefoil: {string.Join(", ", _unused.Distinct())}"];

    /// <summary>Reasons to refuse startup. The configuration must already include flags and variables.</summary>
    public IEnumerable<string> SecurityProblems(NodeConfig config) => RedisConfSecurity.Problems(_security, config, _path);

    private RedisDirective? Last(string name) => _directives.FindLast(directive => directive.Name == name);

    private void Set(RedisDirective directive, string key, string value) => Settings.Add((key, value, directive.Place));

    private void Note(RedisDirective directive, string text) => _notes.Add($"{directive.Place}: {text}");

    private bool TranslateAddress(RedisDirective directive)
    {
        switch (directive.Name)
        {
            case "bind" or "port" when directive != Last(directive.Name):
                break;
            case "bind":
                // Binding only one of the addresses never exposes more than the file allows.
                var addresses = directive.Arguments.Select(address => address.TrimStart('-'))
                    .Select(address => address switch { "*" => "0.0.0.0", "::*" => "::", "localhost" => "127.0.0.1", _ => address })
                    .OrderBy(address => NodeConfig.IsLoopback(address) == true).ToList();
                Set(directive, "bind", addresses[0]);
                if (addresses.Count > 1)
                {
                    Note(directive, $"a node binds one address: {addresses[0]}");
                }

                break;
            case "port" when Last("tls-port") is { Value: not "0" }:
                if (!directive.Is("0"))
                {
                    Note(directive, "port is not opened: a node has one port for Redis clients, which is tls-port");
                }

                break;
            case "port" when directive.Is("0"):
                _problems.Add($"{directive.Place}: port 0 turns TCP off, and Trefoil has no Unix socket. Choose a port");
                break;
            case "port":
                Set(directive, "resp_port", directive.Value);
                break;
            case "tls-port":
                _security.Add(directive);
                if (directive == Last("tls-port") && !directive.Is("0"))
                {
                    Set(directive, "resp_port", directive.Value);
                }

                break;
            default:
                return false;
        }

        return true;
    }

    private bool TranslateOther(RedisDirective directive, bool isManaged)
    {
        var value = directive.Value.ToLowerInvariant();
        switch (directive.Name)
        {
            case "dir":
                // Beside Redis' files, so that both servers can run until the cut-over.
                Set(directive, "data_dir", Path.Combine(directive.Value, new NodeConfig().DataDir));
                break;
            case "save" or "client-output-buffer-limit" when directive == Last(directive.Name):
                // These directives accumulate, and an empty one resets the list.
                Set(directive, directive.Name.Replace('-', '_'), string.Join(' ', _directives
                    .Where(each => each.Name == directive.Name).Select(each => each.Value)
                    .Reverse().TakeWhile(each => each.Length > 0).Reverse()));
                break;
            case "appendonly" when value == "no":
            case "appendfsync" when value is "everysec" or "no":
                Note(directive, $"'{directive.Name} {value}' is ignored: only replication_ack gives up durability");
                break;
            case "loglevel" when value is "debug" or "verbose" or "notice" or "warning" or "nothing":
                Set(directive, "log_level", value switch { "debug" => value, "warning" => "warn", "nothing" => "error", _ => "info" });
                break;
            case "enable-debug-command" when value == "local":
                Set(directive, "enable_debug_command", "false");
                Note(directive, "enable-debug-command local counts as no");
                break;
            case "cluster-enabled" when value is "yes" or "no" && isManaged:
                Set(directive, "sharded", value);
                break;
            case "replicaof" or "slaveof" when value is not ("no one" or ""):
                _problems.Add($"{directive.Place}: a node cannot replicate from Redis, and would take writes. Remove this "
                    + "line. Nodes find each other by seeds, and 'trefoil kv import redis://... --follow' follows a Redis server");
                break;
            case "availability-zone":
                Set(directive, "zone", directive.Value);
                break;
            case "log-format" when value is "legacy" or "logfmt":
                _unused.Add(directive.Name);
                break;
            case "save" or "client-output-buffer-limit":
            case "databases" when value == "16" && isManaged && Last("cluster-enabled")?.Is("yes") != true:
                break;
            default:
                return false;
        }

        return true;
    }

    /// <summary>Most directives use their CONFIG name, so the file can hold Trefoil's own settings too.</summary>
    private void TranslateByName(RedisDirective directive)
    {
        var name = ConfigTable.Find(directive.Name)?.Key ?? directive.Name.Replace('-', '_');
        if (ConfigKeys.Find(name) is not { } key)
        {
            if (RedisConfSecurity.Covers(directive.Name))
            {
                _security.Add(directive);
            }
            else if (!directive.IsAlwaysSo)
            {
                _unused.Add(directive.Name);
            }
        }
        else if (key.IsSecret && directive.Arguments.Length > 1)
        {
            _problems.Add($"{directive.Place}: {directive.Name} takes one value. Quote it, and put comments on their own line");
        }
        else
        {
            Set(directive, key.Name, key switch
            {
                ConfigKey.Addresses => string.Join(',', directive.Arguments),
                ConfigKey.Automatic when directive.Is("yes") || directive.Is("no") => directive.Is("yes") ? "true" : "false",
                _ => directive.Value,
            });
        }
    }

    /// <summary>Warns a user who expects Redis' data files to be loaded and would find an empty server.</summary>
    private void NoteDataFiles()
    {
        var dump = Path.Combine(Last("dir")?.Value ?? "", Last("dbfilename")?.Value ?? "dump.rdb");
        if (File.Exists(dump))
        {
            _notes.Add($"{_path}: a node does not load Redis' files. To load the keys once, run 'trefoil kv import {dump}'");
        }
    }
}
