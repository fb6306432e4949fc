using Trefoil.Sharding;
using Trefoil.Simulator.Nodes;

namespace Trefoil.Simulator.Clients;

/// <summary>An operator who ends an election that waits for a member that is gone for good, as the cluster check advises.</summary>
internal sealed class ForcedFailovers(Simulation world)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    public void Start() => world.Queue.At(world.Now + Interval, () =>
    {
        foreach (var node in world.Nodes.Where(node => node.Up && node.Replica.Core.Status().IsIncomplete))
        {
            if (node.Replica.Shard is { IsElecting: true, IsForced: false } shard && Survivor(node, shard) is { } winner)
            {
                world.Workload.Propose(node, "BeginElection", id => new TopologyCommand.BeginElection(
                    id, shard.Id, shard.Epoch, winner.Identity.Node, IsForced: true));
            }
        }

        Start();
    });

    /// <summary>The longest log of the replica set, if some of its members are up and the others will never answer.</summary>
    private SimulatedNode? Survivor(SimulatedNode asker, ShardRecord shard)
    {
        var members = world.Nodes.Where(node => !node.Gone && shard.ReplicaSet.Contains(node.Identity.Node)
            && node.Identity.Cluster == asker.Identity.Cluster).ToList();
        return members.Count == shard.ReplicaSet.Count || !members.TrueForAll(node => node.Up) ? null
            : members.Select(node => (Node: node, Status: node.Replica.Core.Status())).Where(each => each.Status.Consistent)
                .OrderByDescending(each => (each.Status.LastEpoch, each.Status.LastLsn)).FirstOrDefault().Node;
    }
}
