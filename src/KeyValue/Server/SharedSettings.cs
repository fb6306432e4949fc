using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Trefoil.KeyValue.Server.Admin;
using Trefoil.Sharding;
using Trefoil.Storage.Files;

namespace Trefoil.KeyValue.Server;

/// <summary>Makes what CONFIG SET changes in a standalone cluster hold for all its members.</summary>
/// <remarks>The topology has each such value under <c>config.NAME</c>, after a version number. So the same value can be
/// set anew, and a node can tell whether its own <see cref="RewrittenSettings"/> are newer.</remarks>
internal sealed class SharedSettings(KeyValueServer server)
{
    private const string Prefix = PortableSettings.SharedPrefix;

    private readonly Dictionary<string, string> _applied = [];
    private readonly ConcurrentDictionary<string, string> _own = [];
    private readonly ConcurrentDictionary<string, string> _unshared = [];
    private volatile IReadOnlyList<Setting>? _seen;
    private Dictionary<string, string>? _atStart;
    private Task _sharing = Task.CompletedTask;

    /// <summary>The version of the topology at which each rewritten setting was stored.</summary>
    public Dictionary<string, ulong> RewrittenAt { get; } = [];

    public bool IsBehind => !ReferenceEquals(_seen, server.Cluster.Topology.Settings);

    /// <summary>The values that should be the same on all nodes, apart from defaults. Any thread.</summary>
    public IEnumerable<KeyValuePair<string, string>> Reported =>
        CanShare ? _own.Where(setting => setting.Value != ConfigTable.Find(setting.Key)!.Default) : [];

    /// <summary>What CONFIG REWRITE stores beside the settings; 0 while the cluster shares none.</summary>
    public ulong Version =>
        server.Cluster.Topology is var topology && topology.Settings.Any(IsShared) ? topology.Version : 0;

    /// <summary>A lone node keeps Redis' rule that a restart undoes CONFIG SET.</summary>
    private bool CanShare => server.Cluster.Topology.Machines.Count > 1 && server.Member.View.IsStandalone;

    /// <summary>The cluster's or the rewritten value, for use before the server exists; null if there is neither.</summary>
    public static string? ValueAtStart(Topology topology, IDisk disk, string name)
    {
        var rewritten = RewrittenSettings.ValueOf(disk, name);
        var (version, value) = Parse(topology.SettingOf(Prefix + name));
        return rewritten is not null && RewrittenSettings.VersionOf(disk) >= version ? rewritten : value;
    }

    public static bool IsShared(Setting setting) => setting.Key.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>The parameter's value in a stored one; null if that is malformed.</summary>
    public static string? ValueOf(string? stored) => Parse(stored).Value;

    /// <summary>What this cluster stores for a setting of another one; null if it cannot take it. Any thread.</summary>
    public string? Adopt(Setting foreign, out string problem)
    {
        var (name, value) = (foreign.Key[Prefix.Length..], ValueOf(foreign.Value));
        problem = ConfigTable.Find(name) is not { } parameter || ConfigTable.SharedNameOf(parameter) != name
                ? "this release does not share it"
            : value is null ? "it is malformed"
            : parameter.Type.Check(value) ?? "";
        var own = server.Cluster.Topology.SettingOf(foreign.Key);
        return problem.Length > 0 ? null : ValueOf(own) == value ? own : Stamped(value!);
    }

    /// <summary>Call it after a parameter was set on this node, in whichever way.</summary>
    public void Note(ConfigParameter parameter)
    {
        if (ConfigTable.SharedNameOf(parameter) is { } name)
        {
            _own[name] = server.Settings.Asked.GetValueOrDefault(name) ?? parameter.Get(server);
            _unshared.TryRemove(name, out _);
        }
    }

    /// <summary>Shares this node's values of these parameters: now, or once the node is in a cluster that can.</summary>
    /// <returns>Null, or why the cluster has not taken one of them.</returns>
    public Task<string?> ShareAsync(IEnumerable<ConfigParameter> parameters)
    {
        if (CanShare)
        {
            return CommitAsync(ValuesOf(parameters));
        }

        ShareSoon(parameters);
        return Task.FromResult<string?>(null);
    }

    /// <summary>Shares values that this node has yet to set. Returns null, or why the cluster has not taken one.</summary>
    public Task<string?> ShareAheadAsync(IEnumerable<(ConfigParameter Parameter, string Value)> changes) => CommitAsync(
    [
        .. from change in changes
           let name = ConfigTable.SharedNameOf(change.Parameter)
           where name is not null && CanShare
           select KeyValuePair.Create(name, change.Value),
    ]);

    /// <summary>Leaves the sharing of this node's values to <see cref="Tick"/>.</summary>
    public void ShareSoon(IEnumerable<ConfigParameter> parameters) =>
        ValuesOf(parameters).ForEach(setting => _unshared[setting.Key] = setting.Value);

    public void Tick()
    {
        var isDue = !_unshared.IsEmpty && _sharing.IsCompleted && CanShare;
        if (isDue && server.Cluster.Topology.SlotCountOf(server.Cluster.Self) > 0)
        {
            _sharing = CommitAsync([.. _unshared]);
        }
    }

    /// <summary>Applies the cluster's new values. Call it only while no other command runs.</summary>
    public void CatchUp()
    {
        var topology = server.Cluster.Topology;
        _seen = topology.Settings;
        _atStart ??= new(_own)
        {
            [KeyEventsSetting.Row.Name] = server.Settings.Asked.GetValueOrDefault(KeyEventsSetting.Row.Name, ""),
        };
        var isHosted = topology.MachineOf(server.Cluster.Self) != server.Cluster.Self;
        var news = topology.Settings.Where(IsShared)
            .Where(setting => _applied.GetValueOrDefault(setting.Key) != setting.Value);
        foreach (var (key, stored) in isHosted ? [] : news)
        {
            _applied[key] = stored;
            var name = key[Prefix.Length..];
            if (Parse(stored) is (var version, { } value) && version > RewrittenAt.GetValueOrDefault(name))
            {
                Apply(name, value);
            }
        }

        if (!isHosted && topology.SettingOf(PortableSettings.EventsKey) is { } events)
        {
            _applied[PortableSettings.EventsKey] = events;
        }

        foreach (var key in _applied.Keys.Where(key => topology.SettingOf(key) is null).ToList())
        {
            _applied.Remove(key);
            Reset(key == PortableSettings.EventsKey ? KeyEventsSetting.Row.Name : key[Prefix.Length..]);
        }
    }

    private static (ulong Version, string? Value) Parse(string? stored) =>
        stored?.Split(' ', 2) is [var number, var value]
        && ulong.TryParse(number, CultureInfo.InvariantCulture, out var version)
            ? (version, value)
            : default;

    private List<KeyValuePair<string, string>> ValuesOf(IEnumerable<ConfigParameter> parameters) =>
    [
        .. parameters.Select(ConfigTable.SharedNameOf).OfType<string>()
            .Select(name => KeyValuePair.Create(name, _own[name])),
    ];

    private string Stamped(string value) =>
        string.Create(CultureInfo.InvariantCulture, $"{server.Cluster.Topology.Version + 1} {value}");

    /// <summary>Returns to the value with which this node started, once the cluster no longer stores one.</summary>
    private void Reset(string name)
    {
        var value = _atStart!.GetValueOrDefault(name) ?? ConfigTable.Find(name)?.Default;
        if (value is not null && server.Configure(name, value) is null)
        {
            server.Member.Group.Share(server.Member, name, value);
        }
    }

    private void Apply(string name, string value)
    {
        var before = _own.GetValueOrDefault(name);
        if (server.Configure(name, value) is { } problem)
        {
            server.Warn($"the cluster's value of {name} is ignored: {problem}");
            return;
        }

        server.Member.Group.Share(server.Member, name, value);
        if (before is not null && before != value && before != ConfigTable.Find(name)!.Default)
        {
            server.Warn($"CONFIG SET has made {name} '{value}' for the whole cluster, which replaces '{before}' here");
        }
    }

    private async Task<string?> CommitAsync(List<KeyValuePair<string, string>> values)
    {
        foreach (var (name, value) in values)
        {
            var stored = Stamped(value);
            if (Encoding.UTF8.GetByteCount(stored) > TopologyCodec.MaxValueBytes)
            {
                _unshared.TryRemove(name, out _);
                return $"the value of {name} is too long";
            }

            var result = await server.Cluster.ProposeAsync(
                request => new TopologyCommand.SetSetting(request, Prefix + name, stored), CancellationToken.None);
            if (result is CommandResult.Refused refused)
            {
                return refused.Error;
            }

            _unshared.TryRemove(name, out _);
        }

        return null;
    }
}
