using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Cluster.Sessions;
using Trefoil.Cli.Output;
using Trefoil.Sharding;

namespace Trefoil.Cli.Cluster.Verbs;

/// <summary>Replaces the weak defaults that an older release stored in a cluster, unless an operator chose them.</summary>
internal static class UpgradeDefaults
{
    public static async Task<CliFailure?> AdoptAsync(
        ClusterSession session, ClusterView view, CancellationToken cancellation)
    {
        if (view.Topology is not { } topology)
        {
            return null; // A static cluster stores no settings.
        }

        var chosen = view.Members.SelectMany(member => member.ChosenSettings).ToHashSet();
        if (topology.IsManaged())
        {
            chosen.Add(ShardRules.ModeSetting); // Its default has always been quorum.
        }

        (string Key, string Weak, string Default)[] settings =
            [(ShardRules.ModeSetting, "asynchronous", "quorum"), (PortableSettings.AckKey, "received", "durable")];
        foreach (var (key, weak, value) in settings.Where(setting => topology.SettingOf(setting.Key) == setting.Weak))
        {
            if (chosen.Contains(key))
            {
                await session.SayAsync($"{key} stays {weak}, as an operator has chosen");
                continue;
            }

            var name = key.Replace('_', '-');
            await session.SayAsync($"{key} {weak} -> {value}, the default: CONFIG SET {name} {weak} undoes that");
            string[] command = ["CONFIG", "SET", name, value];
            if (!session.DryRun && await session.TellAsync(session.Seed, cancellation, command) is { } refused)
            {
                return refused;
            }
        }

        return null;
    }
}
