using System.Collections;
using System.CommandLine;
using Trefoil.Cli.Help;
using Trefoil.Cli.Output;
using Trefoil.Node.Configuration;

namespace Trefoil.Cli.Serve;

/// <summary>Exposes configuration keys as a command's flags, along with the file that can also set them.</summary>
internal sealed class ConfigFlags
{
    /// <summary>The settings that <c>--help</c> shows.</summary>
    private static readonly string[] Common =
    [
        "data_dir", "log_level", "bind", "resp_port", "api_port", "gateway_port", "line_protocol_port", "announce_host",
        "seeds", "secret", "zone", "shards", "sharded", "insecure", "requirepass_file", "password", "certs_dir", "maxmemory",
        "sentinel_port",
    ];

    private readonly IReadOnlyList<ConfigKey> _keys;
    private readonly NodeConfig _defaults;
    private readonly List<Option<string?>> _flags;
    private readonly Option<string?> _file;

    public ConfigFlags(Command command, IReadOnlyList<ConfigKey> keys, NodeConfig? defaults = null)
    {
        (_keys, _defaults) = (keys, defaults ?? new NodeConfig());
        _file = new Option<string?>("--config")
        {
            Description = $"TOML configuration file{(keys == ConfigKeys.All ? ", or a redis.conf" : "")}. "
                + "TREFOIL_<KEY> variables override it, and flags override both."
                + (keys.Any(key => key.IsClusterWide)
                    ? " Cluster-wide settings are initial values for a new cluster; change them later with CONFIG SET."
                    : ""),
            HelpName = "FILE",
        };
        _flags = [.. keys.Select(FlagOf)];
        command.Options.Add(_file);
        _flags.ForEach(command.Options.Add);
    }

    /// <summary>Runs a server with the merged file, environment and flag settings, or reports their errors.</summary>
    public async Task<CliFailure?> RunAsync(
        ParseResult parsed, Func<NodeConfig, Task<CliFailure?>> run, CancellationToken cancellation)
    {
        var given = _keys.Zip(_flags)
            .Where(pair => parsed.GetResult(pair.Second) is not null)
            .Select(pair => KeyValuePair.Create(pair.First.Name, parsed.GetValue(pair.Second) ?? "true"))
            .ToList();
        var config = ConfigLoader.LoadValid(_defaults, parsed.GetValue(_file), Environments(), given, out var problems, _keys);
        var isJson = config.LogFormat == JsonLog.Format;
        var failure = problems.Count > 0
            ? CliFailure.Usage(string.Join(isJson ? "\n" : "\ntrefoil: ", problems))
            : await ServeRun.UntilSignalAsync(() => run(config), cancellation);
        return failure is not null && isJson ? JsonLog.Report(failure, parsed.InvocationConfiguration.Output) : failure;
    }

    /// <summary>A boolean flag without a value means true.</summary>
    private Option<string?> FlagOf(ConfigKey key)
    {
        var flag = Common.Contains(key.Name) ? new Option<string?>(key.Flag) : new AdvancedOption(key.Flag);
        flag.Description =
            $"{key.Summary} [{(key.IsClusterWide ? "cluster-wide, " : "")}default: {key.Show(_defaults)}]";
        (flag.HelpName, flag.Arity) = (key.Form, key.IsBoolean ? ArgumentArity.ZeroOrOne : ArgumentArity.ExactlyOne);
        return flag;
    }

    public static Dictionary<string, string> Environments() => Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
        .ToDictionary(e => (string)e.Key, e => (string?)e.Value ?? "", StringComparer.Ordinal);
}
