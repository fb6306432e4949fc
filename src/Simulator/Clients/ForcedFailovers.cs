using Trefoil.Sharding;
using Trefoil.Simulator.Nodes;

namespace Trefoil.Simulator.Clients;

/// <summary>An operator that ends an election stuck on a lost member, as the cluster check advises.</summary>
internal sealed class ForcedFailovers(Simulation world)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    public void Start() => world.Queue.At(world.Now + Interval, () =>
    {
        foreach (var node in world.Members.Where(node => node.Up && node.Replica.Core.Status().IsIncomplete))
        {
            if (node.Replica.Shard is { IsElecting: true, IsForced: false } shard && Survivor(node, shard) is { } winner)
            {
                world.Workload.Propose(node.Node, "BeginElection", id => new TopologyCommand.BeginElection(
                    id, shard.Id, shard.Epoch, winner.Id, IsForced: true));
            }
        }

        Start();
    });

    /// <summary>The member with the longest log, if some of the replica set is up and the rest is gone.</summary>
    private SimulatedMember? Survivor(SimulatedMember asker, ShardRecord shard)
    {
        var members = world.Members.Where(node => !node.Node.Gone && shard.ReplicaSet.Contains(node.Id)
            && node.Node.Identity.Cluster == asker.Node.Identity.Cluster).ToList();
        return members.Count == shard.ReplicaSet.Count || !members.TrueForAll(node => node.Up) ? null
            : members.Select(node => (Node: node, Status: node.Replica.Core.Status())).Where(each => each.Status.Consistent)
                .OrderByDescending(each => (each.Status.LastEpoch, each.Status.LastLsn)).FirstOrDefault().Node;
    }
}
