using Trefoil.KeyValue.Settings;
using Trefoil.Sharding;
using static Trefoil.KeyValue.Server.Admin.SettingType;

namespace Trefoil.KeyValue.Server.Admin;

/// <summary>What setting a parameter does.</summary>
internal enum ParameterKind
{
    /// <summary>It takes effect.</summary>
    Effective,

    /// <summary>It reports a fixed value, and can be set only to that value.</summary>
    ReadOnly,

    /// <summary>It tunes something that Trefoil lacks: it is checked, stored and logged.</summary>
    Hint,

    /// <summary>It is the state of a running cluster, so it cannot be set at startup.</summary>
    State,
}

/// <summary>One row of <see cref="ConfigTable"/>. Values are text, as CONFIG GET shows them.</summary>
/// <remarks>A parameter with a <paramref name="Summary"/> (help text) is also a flag, a TOML key and a variable.
/// <paramref name="Apply"/> sets a normalized value on this node; null if read-only or cluster-wide.</remarks>
internal sealed record ConfigParameter(
    string Name, string? Summary, SettingType Type, string Default, Func<KeyValueServer, string> Get,
    Action<KeyValueServer, string>? Apply = null)
{
    /// <summary>The name in TOML.</summary>
    public string Key { get; init; } = Name.Replace('-', '_');

    /// <summary>Its other name in Redis or Valkey.</summary>
    public string? Alias { get; init; }

    /// <summary>The default with automatic placement, if it differs.</summary>
    public string? ManagedDefault { get; init; }

    /// <summary>The topology setting that holds a cluster-wide parameter; null for a local one.</summary>
    public string? ClusterKey { get; init; }

    /// <summary>For a local parameter, the topology key CONFIG SET also writes under automatic placement.</summary>
    public string? SharedKey { get; init; }

    /// <summary>What the topology stores for a value.</summary>
    public Func<Topology, string, string> Stored { get; init; } = (_, value) => value;

    /// <summary>Why a valid value is refused in the server's current state; null if it is not.</summary>
    public Func<KeyValueServer, string, string?> Conflict { get; init; } = (_, _) => null;

    /// <summary>Waits until a committed value has taken effect; the error reply if it has not.</summary>
    public Func<KeyValueServer, string, Task<string?>>? Outcome { get; init; }

    /// <summary>Release 0.1.0 accepted any value, so a bad one that it stored must not prevent startup.</summary>
    public bool WasUnchecked { get; init; }

    public bool IsState { get; init; }

    public ParameterKind Kind => IsImmutable ? ParameterKind.ReadOnly
        : IsHint ? ParameterKind.Hint
        : IsState ? ParameterKind.State
        : ParameterKind.Effective;

    /// <summary>Why it is read-only, a hint or a state, and what to use instead. Omits the final period.</summary>
    public string? Reason { get; init; }

    /// <summary>A rejected value must not be skipped, or the node would be less secure than configured.</summary>
    public bool ConcernsSecurity { get; init; }

    public bool IsImmutable => Apply is null && ClusterKey is null;

    private bool IsHint { get; init; }

    /// <summary>Whether CONFIG SET proposes the value to the cluster.</summary>
    public bool IsCommitted(KeyValueServer server) =>
        ClusterKey is not null || (SharedKey is not null && server.Cluster.Topology.IsManaged());

    /// <summary>Why CONFIG SET refuses a value; null if it does not.</summary>
    public string? Check(KeyValueServer server, string value) =>
        !IsImmutable ? Type.Check(value) ?? Conflict(server, Type.Normalize(value))
        : IsSame(Get(server), value) ? null
        : $"can't set immutable config. {Reason}";

    public void Set(KeyValueServer server, string value)
    {
        Apply!(server, Type.Normalize(value));
        server.Shared.Note(this);
    }

    public async ValueTask<CommandResult> CommitAsync(KeyValueServer server, string value)
    {
        var stored = Stored(server.Cluster.Topology, Type.Normalize(value));
        var result = await server.Cluster.ProposeAsync(
            request => new TopologyCommand.SetSetting(request, ClusterKey ?? SharedKey!, stored), CancellationToken.None);
        return result is CommandResult.Done && Outcome is not null && await Outcome(server, Type.Normalize(value)) is { } error
            ? new CommandResult.Refused(error)
            : result;
    }

    /// <summary>This parameter with an additional action after each change.</summary>
    public ConfigParameter Then(Action<KeyValueServer> effect) =>
        this with { Apply = Apply + ((server, _) => effect(server)) };

    public static ConfigParameter Fixed(string name, Func<KeyValueServer, string> get) => new(name, null, AnyText, "", get);

    /// <summary>A property of <see cref="ServerSettings"/>, whose initial value is the default.</summary>
    public static ConfigParameter Text(
        string name, string summary, SettingType type, Func<ServerSettings, string> get,
        Action<KeyValueServer, string> set) =>
        new(name, summary, type, get(new ServerSettings()), server => get(server.Settings), set);

    public static ConfigParameter Flag(
        string name, string summary, Func<ServerSettings, bool> get, Action<ServerSettings, bool> set) =>
        Text(name, summary, YesNo, s => Format(get(s)), (server, value) => set(server.Settings, value == "yes"));

    public static ConfigParameter Number(
        string name, string summary, SettingType type, Func<ServerSettings, long> get, Action<ServerSettings, long> set) =>
        Number(name, summary, type, server => server.Settings, get, set);

    public static ConfigParameter Number<T>(
        string name, string summary, SettingType type, Func<KeyValueServer, T> owner, Func<T, long> get,
        Action<T, long> set)
        where T : new() => new(
        name, summary, type, Format(get(new T())), server => Format(get(owner(server))),
        (server, value) => set(owner(server), ToNumber(value)));

    /// <summary>A parameter that CONFIG SET on any node commits for all of them.</summary>
    public static ConfigParameter ClusterWide(
        string key, string summary, SettingType type, string initial, Func<Topology, string>? get = null) => new(
        key.Replace('_', '-'), summary, type, initial,
        server => get?.Invoke(server.Cluster.Topology) ?? server.Cluster.Topology.SettingOf(key) ?? initial)
        {
            ClusterKey = key,
        };

    /// <summary>A local parameter that is published to other nodes.</summary>
    public static ConfigParameter Published(string name, string summary, SettingType type, string initial) => new(
        name, summary, type, initial, server => server.Member.Published.Own(name) ?? initial,
        (server, value) => server.Member.Published.Set(name, value));

    /// <summary>Accepted and shown but ignored, because tools set these and expect OK. Logged once.</summary>
    public static ConfigParameter Inert(string name, SettingType type, string initial, string? alias = null) => new(
        name, null, type, initial, server => server.Settings.Inert.GetValueOrDefault(name, initial),
        (server, value) =>
        {
            if (!server.Settings.Inert.ContainsKey(name))
            {
                server.Warn(HasNoEffect(name, ConfigTable.Find(name)!.Reason!));
            }

            server.Settings.Inert[name] = value;
        })
    {
        Alias = alias,
        IsHint = true,
    };

    /// <summary>The rows with this <see cref="Reason"/>.</summary>
    public static IEnumerable<ConfigParameter> Because(string reason, params ConfigParameter[] rows) =>
        rows.Select(row => row with { Reason = reason });

    public static string RestartWith(string key) => $"Restart the node with the setting {key}";

    public static string HasNoEffect(string name, string reason) =>
        $"'{name}' is stored but has no effect in Trefoil. {reason}";

    /// <summary>Words are compared case-insensitively, paths and other text exactly.</summary>
    private static bool IsSame(string current, string value) => current.Equals(
        value, current.All(char.IsAsciiLetter) ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal);
}
