using Trefoil.KeyValue.Server.Admin;
using Trefoil.Primitives;
using Trefoil.Security;

namespace Trefoil.Node.Configuration;

/// <summary>Merges the configuration sources. Flags override the environment, which overrides the file.</summary>
internal static class ConfigLoader
{
    /// <summary>Returns the configuration, or null and every problem, each with its source and location.</summary>
    /// <param name="path">The TOML file, or a node's redis.conf; null for none.</param>
    /// <param name="environment">Environment variables. An unknown <c>TREFOIL_</c> variable is an error.</param>
    /// <param name="flags">Key names with their command-line text.</param>
    /// <param name="problems">One line per problem.</param>
    /// <param name="keys">The valid keys; null for those of a node.</param>
    public static NodeConfig? Load(
        string? path,
        IReadOnlyDictionary<string, string> environment,
        IReadOnlyList<KeyValuePair<string, string>> flags,
        out IReadOnlyList<string> problems,
        IReadOnlyList<ConfigKey>? keys = null) =>
        LoadOver(new NodeConfig(), path, environment, flags, out problems, keys ?? ConfigKeys.All);

    /// <summary>As <see cref="Load"/>, starting from other defaults.</summary>
    internal static NodeConfig? LoadOver(
        NodeConfig config,
        string? path,
        IReadOnlyDictionary<string, string> environment,
        IReadOnlyList<KeyValuePair<string, string>> flags,
        out IReadOnlyList<string> problems,
        IReadOnlyList<ConfigKey> keys) =>
        LoadValid(config, path, environment, flags, out problems, keys) is var read && problems.Count == 0 ? read : null;

    /// <summary>As <see cref="LoadOver"/>, but returns the valid settings even if others have problems.</summary>
    internal static NodeConfig LoadValid(
        NodeConfig config,
        string? path,
        IReadOnlyDictionary<string, string> environment,
        IReadOnlyList<KeyValuePair<string, string>> flags,
        out IReadOnlyList<string> problems,
        IReadOnlyList<ConfigKey> keys)
    {
        var found = new List<string>();
        RedisConf? redis = null;
        if (path is not null && TextOf(path, found) is { } content)
        {
            redis = keys == ConfigKeys.All && RedisDirective.IsRedisConf(path, content)
                ? new RedisConf(path, content, config.IsManaged, found)
                : null;
            config = redis is null ? ReadToml(config, path, content, found, keys) : redis.Settings.Aggregate(
                config with { Notes = redis.Notes }, (sum, each) => Set(sum, each.Key, each.Value, each.Place, found, keys));
        }

        foreach (var (name, text) in environment.OrderBy(pair => pair.Key, StringComparer.Ordinal))
        {
            if (!ServiceVariables.Contains(environment, name, text))
            {
                config = ReadVariable(config, name, text, found, keys);
            }
        }

        foreach (var (name, text) in flags)
        {
            config = Set(config, name, text, $"command line {Find(keys, name)?.Flag}".TrimEnd(), found, keys);
        }

        if (config.Limits.Problem is { } problem)
        {
            found.Add(config.Places.Locate(problem));
        }

        found.AddRange(redis?.SecurityProblems(config) ?? []);
        problems = found;
        return config;
    }

    private static string? TextOf(string path, List<string> problems)
    {
        try
        {
            return TextFile.ReadAllText(path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            problems.Add($"{path}: cannot be read: {error.Message}");
            return null;
        }
    }

    private static NodeConfig ReadToml(
        NodeConfig config, string path, string text, List<string> problems, IReadOnlyList<ConfigKey> keys)
    {
        if (TomlTable.Parse(text) is not TomlResult.Parsed { Root: var root })
        {
            // The parser's message may quote the value.
            var error = ((TomlResult.Failed)TomlTable.Parse(text)).Error;
            var line = text.Split('\n').ElementAtOrDefault(error.At.Line - 1) ?? "";
            problems.Add(Find(keys, line.Split('=')[0].Trim()) is { IsSecret: true } secret
                && !error.Message.StartsWith(TomlSyntax.Unexpected, StringComparison.Ordinal)
                ? $"{path}: {error.At}: {secret.Name} must be set once, to a quoted string"
                : $"{path}: {error}");
            return config;
        }

        foreach (var entry in root.Entries)
        {
            if (Find(keys, entry.Key) is not { } key)
            {
                problems.Add($"{path}: {new TomlError(entry.At, NearestKey.Explain(entry.Key, keys.Select(known => known.Name)))}");
            }
            else if (TextOf(key, entry.Value) is { } value)
            {
                config = Set(config, key.Name, value, $"{path}: {entry.Value.At}", problems, keys);
            }
            else
            {
                problems.Add($"{path}: {entry.Value.At}: {key.Name} must be {key.Form}, not {entry.Value.Kind}");
            }
        }

        return config;
    }

    /// <summary>The value in flag syntax, if its TOML type fits the key.</summary>
    private static string? TextOf(ConfigKey key, TomlValue value) => (key, value) switch
    {
        ({ IsQuoted: true }, TomlValue.Text text) => text.Value,
        ({ Type.Kind: SettingKind.Integer or SettingKind.Size }, TomlValue.Integer number) =>
            SettingType.Format(number.Value),
        ({ IsBoolean: true } or ConfigKey.Automatic, TomlValue.Boolean flag) => flag.Value ? "true" : "false",
        (ConfigKey.Addresses, TomlValue.Array array) when array.Items.All(item => item is TomlValue.Text) =>
            string.Join(',', array.Items.Select(item => ((TomlValue.Text)item).Value)),
        _ => null,
    };

    private static NodeConfig ReadVariable(NodeConfig config, string name, string text, List<string> problems, IReadOnlyList<ConfigKey> keys)
    {
        const string Prefix = "TREFOIL_";
        if (!name.StartsWith(Prefix, StringComparison.Ordinal))
        {
            return config;
        }

        return keys.FirstOrDefault(key => key.Variable == name) is { } found
            ? Set(config, found.Name, text, $"environment variable {name}", problems, keys)
            : Unknown();

        NodeConfig Unknown()
        {
            problems.Add($"environment: {NearestKey.Explain(name, keys.Select(key => key.Variable))}");
            return config;
        }
    }

    private static NodeConfig Set(NodeConfig config, string name, string text, string source, List<string> problems, IReadOnlyList<ConfigKey> keys)
    {
        if (Find(keys, name) is not { } key)
        {
            problems.Add($"{source}: {NearestKey.Explain(name, keys.Select(known => known.Name))}");
            return config;
        }

        if (key.Set(config, text, out var problem) is { } changed)
        {
            return changed with { Places = config.Places.With(name, source) };
        }

        problems.Add($"{source}: {problem}{(key.IsSecret ? "" : LookAlikes.Note(text))}");
        return config;
    }

    private static ConfigKey? Find(IReadOnlyList<ConfigKey> keys, string name) => keys.FirstOrDefault(key => key.Name == name);
}
