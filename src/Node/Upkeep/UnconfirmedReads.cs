using Trefoil.Node.Configuration;
using Trefoil.Sharding;

namespace Trefoil.Node.Upkeep;

/// <summary>Finds a <c>confirm_reads</c> that the cluster's own settings leave without effect.</summary>
internal static class UnconfirmedReads
{
    /// <summary>Null if reads are confirmed or need not be: no other node can take over from a lone one.</summary>
    public static string? Why(NodeConfig config, Topology topology)
    {
        if (!config.ConfirmReads || topology.Machines.Count < 2)
        {
            return null;
        }

        var cause =
            topology.WantedMode == ReplicationMode.Asynchronous ? "keys are replicated asynchronously"
            : FeatureLevel.Of(topology) < FeatureLevel.Promises ? $"the feature level is below {FeatureLevel.Promises}"
            : null;
        return cause is null ? null
            : $"confirm_reads has no effect while {cause}, so a paused primary can serve stale reads";
    }
}
