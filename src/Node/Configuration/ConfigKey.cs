using Trefoil.KeyValue.Server.Admin;
using Trefoil.Primitives;
using Trefoil.Storage.Files;

namespace Trefoil.Node.Configuration;

/// <summary>A configuration key. Its TOML name maps to the variable <c>TREFOIL_NAME</c> and the flag
/// <c>--name-with-dashes</c>.</summary>
internal abstract record ConfigKey(string Name, string Summary)
{
    /// <summary>The flag, such as <c>--resp-port</c>.</summary>
    public string Flag => "--" + Name.Replace('_', '-');

    /// <summary>The environment variable, such as <c>TREFOIL_RESP_PORT</c>.</summary>
    public string Variable => "TREFOIL_" + Name.ToUpperInvariant();

    /// <summary>The value's format, for help texts.</summary>
    public abstract string Form { get; }

    /// <summary>The default value, as a user would write it.</summary>
    public abstract string Default { get; }

    /// <summary>Sets the key from a flag's or variable's text. Returns null and the problem if it is invalid.</summary>
    public abstract NodeConfig? Set(NodeConfig config, string text, out string problem);

    internal virtual SettingType Type => SettingType.AnyText;

    /// <summary>The engine's CONFIG parameter for this key; null if it has none.</summary>
    internal ConfigParameter? Parameter => ConfigTable.All.FirstOrDefault(parameter => parameter.Key == Name);

    /// <summary>The name in CONFIG GET and CONFIG SET.</summary>
    internal string ParameterName => Parameter?.Name ?? Name.Replace('_', '-');

    internal bool IsClusterWide => Parameter?.ClusterKey is not null;

    internal bool IsBoolean => Type.Kind == SettingKind.Boolean;

    /// <summary>True if TOML takes the value as a string.</summary>
    internal bool IsQuoted => this is not Addresses && Type.Kind is SettingKind.Text or SettingKind.Size;

    internal bool IsSecret => Name is "secret" or "accepted_secrets" or "requirepass" or "primaryauth" or "password"
        or "otlp_headers";

    /// <summary>The value as CONFIG GET shows it.</summary>
    internal virtual string ValueIn(NodeConfig config) => Default;

    /// <summary>The value as human-readable TOML, with secrets redacted.</summary>
    internal string Show(NodeConfig config) => (ValueIn(config), this) switch
    {
        ({ Length: > 0 }, { IsSecret: true }) => "(redacted)",
        (("yes" or "no") and var value, { IsBoolean: true } or Automatic) => value == "yes" ? "true" : "false",
        (var value, Addresses) => $"[{string.Join(", ", SplitList(value).Select(TomlText.Quote))}]",
        (var value, { Type.Kind: SettingKind.Size }) when MemoryText.TryParse(value) is { } bytes =>
            TomlText.Quote(MemoryText.Show(bytes)),
        (var value, _) => IsQuoted ? TomlText.Quote(value) : value,
    };

    internal static string[] SplitList(string text) =>
        text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    /// <summary>The normalized value; null and the problem if <see cref="Type"/> refuses it.</summary>
    private protected string? Parse(string text, out string problem)
    {
        var value = IsBoolean && bool.TryParse(text, out var flag) ? SettingType.Format(flag)
            : Type.Kind == SettingKind.Size && MemoryText.TryParseTyped(text) is { } bytes ? SettingType.Format(bytes)
            : text;
        problem = Type.Check(value) is null ? "" : $"{Name} must be {Type.Expected}, not '{text}'";
        return problem.Length == 0 ? Type.Normalize(value) : null;
    }

    /// <summary>A string, optionally restricted to certain values.</summary>
    public sealed record Text(
        string Name, string Summary, Func<NodeConfig, string> Get, Func<NodeConfig, string, NodeConfig> With, params string[] Choices)
        : ConfigKey(Name, Summary)
    {
        /// <summary>Returns what is wrong with a value, as a sentence; null if it is valid.</summary>
        public Func<string, string?> Check { get; init; } = static _ => null;

        /// <summary>It names a file or a directory; empty means none, unless it has a default.</summary>
        private bool IsPath =>
            Name.EndsWith("_dir", StringComparison.Ordinal) || Name.EndsWith("_file", StringComparison.Ordinal);

        public override string Form => Choices.Length > 0 ? string.Join('|', Choices) : "text";

        public override string Default => Show(new NodeConfig());

        internal override string ValueIn(NodeConfig config) => Get(config);

        public override NodeConfig? Set(NodeConfig config, string text, out string problem)
        {
            text = Array.Find(Choices, choice => choice.Equals(text, StringComparison.OrdinalIgnoreCase)) ?? text;
            problem = Choices.Length > 0 && !Choices.Contains(text)
                ? $"{Name} must be one of {string.Join(", ", Choices)}, not '{text}'"
                : PathProblem(text) ?? Check(text) ?? "";
            return problem.Length == 0 ? With(config, IsPath ? TypedPath.Expand(text) : text) : null;
        }

        private string? PathProblem(string text) =>
            IsPath && (text.Length > 0 || Get(new NodeConfig()).Length > 0) && TypedPath.Problem(text) is { } problem
                ? $"{Name} cannot be used: {problem}"
                : null;
    }

    /// <summary>An integer in a range.</summary>
    public sealed record Number(
        string Name, string Summary, int Min, int Max, Func<NodeConfig, int> Get, Func<NodeConfig, int, NodeConfig> With)
        : ConfigKey(Name, Summary)
    {
        public override string Form => Type.Form;

        public override string Default => Show(new NodeConfig());

        internal override SettingType Type => SettingType.Whole(Min, Max);

        internal override string ValueIn(NodeConfig config) => SettingType.Format(Get(config));

        public override NodeConfig? Set(NodeConfig config, string text, out string problem) =>
            Parse(text, out problem) is { } value ? With(config, (int)SettingType.ToNumber(value)) : null;
    }

    /// <summary>true or false.</summary>
    public sealed record Flagged(
        string Name, string Summary, Func<NodeConfig, bool> Get, Func<NodeConfig, bool, NodeConfig> With)
        : ConfigKey(Name, Summary)
    {
        public override string Form => Type.Form;

        public override string Default => Show(new NodeConfig());

        internal override SettingType Type => SettingType.YesNo;

        internal override string ValueIn(NodeConfig config) => SettingType.Format(Get(config));

        public override NodeConfig? Set(NodeConfig config, string text, out string problem) =>
            Parse(text, out problem) is { } value ? With(config, value == "yes") : null;
    }

    /// <summary>true, false, or auto, which depends on what is installed.</summary>
    public sealed record Automatic(
        string Name, string Summary, Func<NodeConfig, bool?> Get, Func<NodeConfig, bool?, NodeConfig> With)
        : ConfigKey(Name, Summary)
    {
        public override string Form => "true|false|auto";

        public override string Default => Show(new NodeConfig());

        internal override string ValueIn(NodeConfig config) => Get(config) is { } on ? SettingType.Format(on) : "auto";

        public override NodeConfig? Set(NodeConfig config, string text, out string problem)
        {
            var word = text.ToLowerInvariant();
            problem = word is "true" or "false" or "auto" ? "" : $"{Name} must be true, false or auto, not '{text}'";
            return problem.Length == 0 ? With(config, word == "auto" ? null : word == "true") : null;
        }
    }

    /// <summary>A list of addresses: a string array in TOML, comma-separated elsewhere.</summary>
    public sealed record Addresses(
        string Name, string Summary, Func<NodeConfig, IReadOnlyList<HostPort>> Get,
        Func<NodeConfig, IReadOnlyList<HostPort>, NodeConfig> With) : ConfigKey(Name, Summary)
    {
        private const string RedisScheme = "redis://";

        public override string Form => "host:port,...";

        public override string Default => "[]";

        internal override string ValueIn(NodeConfig config) => string.Join(',', Get(config));

        public override NodeConfig? Set(NodeConfig config, string text, out string problem)
        {
            var addresses = new List<HostPort>();
            foreach (var part in SplitList(text))
            {
                var bare = part.StartsWith(RedisScheme, StringComparison.OrdinalIgnoreCase) ? part[RedisScheme.Length..] : part;
                if (TypedAddress.Parse(bare, new NodeConfig().RespPort) is not { } address)
                {
                    problem = $"{Name} must hold addresses like 127.0.0.1:6379, not '{part}'";
                    return null;
                }

                addresses.Add(address);
            }

            problem = "";
            return With(config, addresses);
        }
    }
}
