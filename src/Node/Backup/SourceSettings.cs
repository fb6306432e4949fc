using System.Globalization;
using System.Text;
using Trefoil.KeyValue.Server;
using Trefoil.Node.Context;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Sharding;

namespace Trefoil.Node.Backup;

/// <summary>Gives a standby its source's users and cluster settings.</summary>
/// <remarks>A change that would end the follower's login is withheld, until the follower has another login or the
/// cluster becomes active.</remarks>
#pragma warning disable CA1001 // A semaphore whose wait handle is never used holds nothing.
internal sealed class SourceSettings(NodeContext node, KeyValueServer keys)
#pragma warning restore CA1001
{
    /// <summary>The cluster setting with the generation and the segment of the settings that were applied last.</summary>
    private const string OrderKey = "source_settings";

    private readonly SemaphoreSlim _turn = new(1);
    private readonly SettingsCalls _calls = new(node, keys);
    private (string Name, string Rules, string? Credential) _endsLogin;

    public MemoryCeiling Memory => new(keys, _calls);

    private AccessControl Access => node.Security.Access;

    private Topology Topology => node.Cluster.Topology;

    public void RequireRoles()
    {
        if (node.Kind.RoleRefusal is { } refusal)
        {
            throw BackupRefusal.Malformed(refusal);
        }
    }

    /// <summary>The request is the role's generation, the segment, and <see cref="PortableSettings"/>. Settings of an
    /// earlier segment than the last ones change nothing. The answer is the withheld user's name, if any.</summary>
    public async Task<ReadOnlyMemory<byte>> ApplyAsync(
        ReadOnlyMemory<byte> request, Caller caller, CancellationToken cancellation)
    {
        var (generation, segment, settings) = Parse(request.Span);
        RequireRoles();
        await _turn.WaitAsync(cancellation);
        try
        {
            RequireGeneration(generation);
            if (!IsOutdated(generation, segment))
            {
                var order = string.Create(CultureInfo.InvariantCulture, $"{generation} {segment}");
                await _calls.SetAsync(OrderKey, order, cancellation);
                await MirrorUsersAsync(settings.FindAll(UserSettings.IsUser), caller, cancellation);
                await MirrorAsync(settings.FindAll(setting => !UserSettings.IsUser(setting)), cancellation);
            }

            return Encoding.UTF8.GetBytes(UserSettings.WithheldIn(Topology)?.Name ?? "");
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Applies the withheld change, unless it would end the login of <paramref name="caller"/>.</summary>
    public async Task ReleaseWithheldAsync(Caller? caller, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation);
        try
        {
            if (UserSettings.WithheldIn(Topology) is var (name, rules) && !EndsLogin(caller, name, rules))
            {
                await StoreAsync(name, rules, cancellation);
                await _calls.SetAsync(UserSettings.WithheldKey, "", cancellation);
            }
        }
        finally
        {
            _turn.Release();
        }
    }

    private static (ulong Generation, ulong Segment, List<Setting> Settings) Parse(ReadOnlySpan<byte> request)
    {
        var reader = new ByteReader(request);
        var (generation, segment) = (reader.Varint(), reader.Varint());
        return !reader.Failed && PortableSettings.Decode(reader.Rest) is { } all && all.TrueForAll(PortableSettings.Contains)
            ? (generation, segment, all)
            : throw BackupRefusal.Malformed("the settings are malformed, or from a newer version");
    }

    private void RequireGeneration(ulong generation)
    {
        if (node.Role.Current.Generation is var current && current != generation)
        {
            throw current > generation ? BackupRefusal.Fenced() : BackupRefusal.Busy("this node's role is outdated");
        }
    }

    /// <summary>The follower asks every second, and the answer may take the hashing of a password.</summary>
    private bool EndsLogin(Caller? caller, string name, string rules)
    {
        var question = (name, rules, caller?.Credential);
        if (caller?.Name != name || (question != _endsLogin && Access.StaysAdmin(caller, Read(name, rules))))
        {
            return false;
        }

        _endsLogin = question;
        return true;
    }

    private bool IsOutdated(ulong generation, ulong segment) =>
        Topology.SettingOf(OrderKey)?.Split(' ') is [var lastGeneration, var lastSegment]
        && ulong.Parse(lastGeneration, CultureInfo.InvariantCulture) == generation
        && ulong.Parse(lastSegment, CultureInfo.InvariantCulture) > segment;

    private async Task MirrorAsync(List<Setting> wanted, CancellationToken cancellation)
    {
        var byKind = wanted.ToLookup(setting => setting.Key == PortableSettings.MemoryKey);
        await Memory.FollowAsync(byKind[true].Select(limit => limit.Value).FirstOrDefault(), cancellation);
        await _calls.RestoreAsync([.. byKind[false]], cancellation);
        foreach (var key in PortableSettings.ToReset(Topology, wanted))
        {
            await _calls.SetAsync(key, "", cancellation);
        }
    }

    private async Task MirrorUsersAsync(List<Setting> wanted, Caller caller, CancellationToken cancellation)
    {
        var removed = Topology.Settings.Where(UserSettings.IsUser).Select(setting => setting with { Value = "" });
        var changes = wanted.UnionBy(removed, setting => setting.Key)
            .Select(setting => (Name: setting.Key[UserSettings.Prefix.Length..], Rules: setting.Value))
            .Where(user => user.Rules != StoredRules(user.Name))
            .Select(user => (user.Name, user.Rules, User: Read(user.Name, user.Rules))).ToList();
        var withheld = changes.Find(change => change.Name == caller.Name && !Access.StaysAdmin(caller, change.User));
        if (withheld.Name is not null && !caller.IsProven && node.Role.Current.IsActive)
        {
            throw BackupRefusal.Malformed(
                "the source needs a login, and this cluster would show its data without one. Add an administrator "
                + "that the source has too, and pass its --user and --password-file");
        }

        // Removals come first, so that the number of users stays within its limit.
        var ordered = changes.Where(change => change != withheld).OrderBy(change => change.Rules != "");
        foreach (var (name, rules, _) in ordered)
        {
            await StoreAsync(name, rules, cancellation);
        }

        var held = withheld.Name is null ? "" : $"{withheld.Name} {withheld.Rules}";
        await _calls.SetAsync(UserSettings.WithheldKey, held, cancellation);
    }

    private string StoredRules(string name) => UserSettings.RulesOf(Topology.SettingOf(UserSettings.Prefix + name) ?? "");

    /// <summary>Null for no rules, which remove the user.</summary>
    private User? Read(string name, string rules)
    {
        if (rules.Length == 0)
        {
            return null;
        }

        var user = UserRules.Apply(new(name), rules.Split(' '), out var wrong);
        return (Access.EditProblem(name) ?? (user is null ? wrong : Access.CommandProblem(user))) is { } problem
            ? throw BackupRefusal.Malformed($"the source's user '{name}' cannot be stored: {problem}")
            : user;
    }

    private Task StoreAsync(string name, string rules, CancellationToken cancellation)
    {
        var key = UserSettings.Prefix + name;
        return _calls.SetAsync(
            key, rules.Length == 0 ? "" : UserSettings.ValueOf(Topology.SettingOf(key), rules), cancellation);
    }
}
