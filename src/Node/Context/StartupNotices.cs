using Microsoft.Extensions.Logging;
using Trefoil.ControlPlane;
using Trefoil.Node.Cluster;
using Trefoil.Node.Configuration;
using Trefoil.Node.Lifetime;
using Trefoil.Sharding;

namespace Trefoil.Node.Context;

/// <summary>Logs when a node is ready, and what its operator must do if the cluster is not as configured.</summary>
internal static class StartupNotices
{
    public static void Watch(
        NodeConfig config, ConsensusClusterSource source, NodeStatus status, ILogger log, Action ready)
    {
        var (gate, isReady) = (new Lock(), false);
        var advised = new HashSet<string>();
        source.TopologyChanged += Look;
        Look();

        void Look()
        {
            lock (gate)
            {
                var topology = source.Topology;
                if (source.NotJoined is { } reason)
                {
                    if (topology.AwaitsRaise() && advised.Add(reason))
                    {
                        NodeLog.WaitingForCluster(log, reason);
                    }

                    return;
                }

                if (status.Refusal is { } refusal && advised.Add(refusal))
                {
                    NodeLog.NotServing(log, refusal);
                }

                if (Advice(config, topology) is { } advice && advised.Add(advice))
                {
                    NodeLog.PlacementAdvice(log, advice);
                }

                var lease = ClusterLease.MsIn(topology) ?? ClusterLease.DefaultMs;
                if (lease != config.LeaseMs && !topology.ClusterId.IsNone && advised.Add($"lease {lease}"))
                {
                    NodeLog.LeaseDiffers(log, config.LeaseMs, lease);
                }

                if (!isReady)
                {
                    isReady = true;
                    ready();
                }

                if (topology.Machines.Count > 1)
                {
                    source.TopologyChanged -= Look;
                }
            }
        }
    }

    internal static string? Advice(NodeConfig config, Topology topology) => (config.IsManaged, topology.IsManaged()) switch
    {
        _ when topology.ClusterId.IsNone => null,
        (false, false) when topology.AssignedSlots == 0 =>
            "no hash slots are assigned, so key commands fail with CLUSTERDOWN. Run 'trefoil cluster manage' to place "
            + "them automatically or 'trefoil cluster create' to do it by hand. 'trefoil start' needs neither",
        (true, false) =>
            "placement = auto applies to new clusters, and this one is manual. 'trefoil cluster manage' converts it",
        (true, true) when config.Shards.Length > 0
            && (!topology.PlacesByMachine() || topology.SettingOf(KeyMembers.ShardsKey) != config.Shards) =>
            $"shards = {config.Shards} applies to new clusters, and this one has another setting. "
            + $"'trefoil cluster manage --shards {config.Shards}' changes it",
        (true, true) when config.Sharded && !topology.IsSharded() =>
            $"sharded = true applies to new clusters, and this one {(topology.IsStandalone() ? "is standalone" : "has one shard")}. "
            + "'trefoil cluster manage --sharded' converts it",
        (_, true) when topology.WantedMode == ReplicationMode.Asynchronous =>
            "replication is asynchronous, so a failover can lose acknowledged keys. "
            + "CONFIG SET replication-mode quorum prevents that",
        _ => null,
    };
}
