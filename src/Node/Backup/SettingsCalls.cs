using System.Text;
using Trefoil.Assertions.Service;
using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.Server.Admin;
using Trefoil.Node.Context;
using Trefoil.Security;
using Trefoil.Sharding;

namespace Trefoil.Node.Backup;

/// <summary>Serves the topology to a backup, and restores users, cluster settings and the restore mark.</summary>
internal sealed class SettingsCalls(NodeContext node, KeyValueServer keys)
{
    public void Register()
    {
        node.Backup.Reads["cluster/topology"] = (_, _) => Answer(node.Cluster.Topology.WithoutSchema().Encode());
        node.Backup.Reads["cluster/mark"] = (_, _) =>
            Answer(Encoding.UTF8.GetBytes(node.Cluster.Topology.SettingOf(PortableSettings.RestoreKey) ?? ""));
        node.Backup.Writes["cluster/settings"] = RestoreAsync;
    }

    public static BackupRefusal NotConfirmed(string key, CommandResult result) => new(
        ProblemCodes.NotAgreed,
        $"storing the setting {key} was not confirmed: {(result as CommandResult.Refused)?.Error ?? Refusals.OutcomeUnknown}");

    public static BackupRefusal Unrestorable(string key, string problem) =>
        BackupRefusal.Malformed($"the setting {key} cannot be restored: {problem}");

    public async Task RestoreAsync(List<Setting> settings, CancellationToken cancellation)
    {
        foreach (var setting in settings.OrderBy(OrderOf))
        {
            await node.Kind.RestoreAsync(setting, this, cancellation);
        }
    }

    /// <summary>Restores a user or a setting through Raft.</summary>
    public async Task ReplicateAsync(Setting setting, CancellationToken cancellation)
    {
        var (key, value) = setting;
        if (UserSettings.IsUser(setting))
        {
            await RestoreUserAsync(key[UserSettings.Prefix.Length..], value, cancellation);
        }
        else if (PortableSettings.Suits(node.Cluster.Topology, setting))
        {
            await SetAsync(key, SharedSettings.IsShared(setting) ? Restamped(setting) : value, cancellation);
        }
    }

    /// <summary>An empty value removes the setting.</summary>
    public async Task SetAsync(string key, string value, CancellationToken cancellation)
    {
        if ((node.Cluster.Topology.SettingOf(key) ?? "") == value)
        {
            return;
        }

        var parameter = ConfigTable.All.FirstOrDefault(parameter => parameter.ClusterKey == key);
        if (value.Length > 0 && parameter?.Check(keys, value) is { } problem)
        {
            throw Unrestorable(key, problem);
        }

        var result = await node.Cluster.ProposeAsync(id => new TopologyCommand.SetSetting(id, key, value), cancellation);
        if (result is not CommandResult.Done)
        {
            throw NotConfirmed(key, result);
        }
    }

    private static Task<ReadOnlyMemory<byte>> Answer(byte[] bytes) => Task.FromResult<ReadOnlyMemory<byte>>(bytes);

    private static bool IsRestorable(Setting setting) =>
        PortableSettings.Contains(setting) || setting.Key is PortableSettings.RestoreKey or PortableSettings.OriginKey;

    /// <summary>The default user may lock clients out, so it follows the others. The restore mark is last.</summary>
    private static int OrderOf(Setting setting) =>
        setting.Key == PortableSettings.RestoreKey ? 2 : setting.Key == UserSettings.Prefix + User.DefaultName ? 1 : 0;

    private async Task<ReadOnlyMemory<byte>> RestoreAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        if (PortableSettings.Decode(request.Span) is not { } settings || !settings.All(IsRestorable))
        {
            throw BackupRefusal.Malformed("the settings are malformed, or from a newer version");
        }

        await RestoreAsync(settings, cancellation);
        foreach (var mark in settings.Where(setting => setting.Key == PortableSettings.RestoreKey))
        {
            await node.Restore.AwaitAsync(isMarked: mark.Value.Length > 0, cancellation);
        }

        return node.Kind.UserRefusal is { } refusal && settings.Any(UserSettings.IsUser)
            ? throw BackupRefusal.Malformed(refusal)
            : default;
    }

    private string Restamped(Setting foreign) =>
        keys.Shared.Adopt(foreign, out var problem) ?? throw Unrestorable(foreign.Key, problem);

    private async Task RestoreUserAsync(string name, string rules, CancellationToken cancellation)
    {
        if (await node.Security.Access.EditAsync(name, _ => new(name), rules.Split(' '), cancellation) is { } problem)
        {
            var isTransient = !node.Cluster.AcceptsWrites || !node.Cluster.HasMajority;
            throw new BackupRefusal(
                isTransient ? ProblemCodes.NotAgreed : ProblemCodes.MalformedRequest,
                $"user '{name}' cannot be restored: {problem}");
        }
    }
}
