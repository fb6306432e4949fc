using Trefoil.KeyValue.Commands;
using Trefoil.Sharding;
using static Trefoil.Sharding.PlacementSettings;

namespace Trefoil.KeyValue.Handlers.Cluster;

/// <summary>The operator's input to automatic placement: TREFOIL.DRAIN.</summary>
internal static class PlacementCommands
{
    /// <summary>TREFOIL.DRAIN node-id [CANCEL | LEAVE].</summary>
    public static void Drain(CommandContext context)
    {
        var (topology, cancels) = (context.Cluster.Topology, context.Count == 3 && context.Is(2, "CANCEL"u8));
        var leaves = context.Count == 3 && context.Is(2, "LEAVE"u8);
        if (context.Count > 2 && !cancels && !leaves)
        {
            context.SyntaxError();
        }
        else if (ClusterCommands.Member(context, 1) is { } member)
        {
            var node = topology.MachineOf(member);
            if (!cancels && topology.Machines.All(other => other.Id == node.Id || topology.IsDraining(other.Id)))
            {
                context.Reply.Error("ERR No other node could take its data. Add a node first"u8);
                return;
            }

            var value = cancels ? "" : leaves ? Departures.Leaving : "true";
            ClusterChanges.Propose(context, id => new TopologyCommand.SetSetting(id, DrainPrefix + node.Id, value));
        }
    }
}
