using Trefoil.KeyValue.Commands.Server;
using Trefoil.Sharding;
using static Trefoil.Sharding.PlacementSettings;

namespace Trefoil.KeyValue.Commands.Cluster;

/// <summary>The operator's inputs to automatic placement: its CONFIG parameters and TREFOIL.DRAIN.</summary>
internal static class PlacementCommands
{
    public static IEnumerable<ConfigParameter> Parameters =>
    [
        Translated(
            Gated(ReplicationSettings.ForAll(Key, Key, topology => topology.IsManaged() ? Auto : Manual, Auto, Manual)),
            (topology, value) => value != Auto ? Manual : topology.IsManaged() ? topology.SettingOf(Key)! : Converting),
        Translated(
            ReplicationSettings.ForAll(
                ShardedKey, ShardedKey, topology => topology.SettingOf(ShardedKey) is null ? "no" : "yes", "yes", "no"),
            (_, value) => value == "yes" ? "true" : ""),
    ];

    /// <summary>TREFOIL.DRAIN node-id [CANCEL | LEAVE].</summary>
    public static void Drain(CommandContext context)
    {
        var (topology, cancels) = (context.Cluster.Topology, context.Count == 3 && context.Is(2, "CANCEL"u8));
        var leaves = context.Count == 3 && context.Is(2, "LEAVE"u8);
        if (context.Count > 2 && !cancels && !leaves)
        {
            context.SyntaxError();
        }
        else if (FeatureLevel.Of(topology) < FeatureLevel.NodeLifecycle)
        {
            context.Reply.Error("ERR Draining needs feature level 2. Run 'trefoil cluster upgrade' first"u8);
        }
        else if (ClusterCommands.Member(context, 1) is { } node)
        {
            if (!cancels && topology.Nodes.All(other => other.Id == node.Id || topology.IsDraining(other.Id)))
            {
                context.Reply.Error("ERR No other node could take its data. Add a node first"u8);
                return;
            }

            var value = cancels ? "" : leaves ? Departures.Leaving : "true";
            ClusterChanges.Propose(context, id => new TopologyCommand.SetSetting(id, DrainPrefix + node.Id, value));
        }
    }

    /// <summary>A node below this level would ignore automatic placement and acknowledge writes on one copy.</summary>
    private static ConfigParameter Gated(ConfigParameter placement) => placement with
    {
        Check = (server, word) => word.Equals(Auto, StringComparison.OrdinalIgnoreCase)
            && FeatureLevel.Of(server.Cluster.Topology) < FeatureLevel.ManagedPlacement
                ? $"automatic placement needs feature level {FeatureLevel.ManagedPlacement}. "
                    + "Run 'trefoil cluster upgrade' first"
                : placement.Check(server, word),
    };

    /// <summary>A parameter whose stored value differs from the word that CONFIG SET takes.</summary>
    private static ConfigParameter Translated(ConfigParameter plain, Func<Topology, string, string> stored) =>
        plain with
        {
            Commit = (server, word) => plain.Commit!(server, stored(server.Cluster.Topology, word.ToLowerInvariant())),
        };
}
