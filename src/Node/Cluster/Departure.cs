using Trefoil.ControlPlane;
using Trefoil.KeyValue.Cluster;
using Trefoil.Node.Drivers.Control;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Node.Cluster;

/// <summary>Hands over a stopping node's roles, so that nobody waits for a lease or an election timeout.</summary>
internal sealed class Departure(ConsensusClusterSource source, ControlDriver control, TimeProvider time)
{
    /// <summary>For each role. After that the node stops anyway, and the usual failover follows.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan SuccessorPatience = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(10);

    /// <summary>
    /// The shards go first, and their new primaries get time to serve. They need a lease for that, which a change of
    /// the Raft leader would delay.
    /// </summary>
    public async Task RunAsync(IEnumerable<IShardRole> members)
    {
        await Task.WhenAll(members.Select(HandOverAsync));
        if (control.Status.Leader == source.Self && control.Post(new ControlInput.StepDown()))
        {
            await UntilAsync(time.GetTimestamp(), Patience, () => control.Status is var status
                && (IsOtherAndUp(status.Leader) || !status.Voters.Any(IsOtherAndUp)));
        }
    }

    /// <summary>A primary that was promoted a moment ago refuses a hand-over until it serves.</summary>
    private async Task HandOverAsync(IShardRole member)
    {
        var began = time.GetTimestamp();
        await AskReplicasAsync(member, began);
        while (CanHandOver(member.Id) && time.GetElapsedTime(began) < SuccessorPatience)
        {
            await Task.Delay(Poll, time);
            await AskReplicasAsync(member, began);
        }
    }

    private bool CanHandOver(NodeId member) =>
        IsPrimary(member) && source.Topology.ShardOf(member)?.ReplicaSet.Any(IsOtherAndUp) == true;

    private async Task AskReplicasAsync(IShardRole member, long began)
    {
        var topology = source.Topology;
        var replicas = topology.ShardOf(member.Id)?.ReplicaSet ?? [];
        foreach (var replica in replicas.OrderBy(node => PrimaryPreference.RankOf(topology, node)))
        {
            if (IsPrimary(member.Id) && IsOtherAndUp(replica))
            {
                var asked = member.HandOverToAsync(replica);
                await UntilAsync(began, Patience, () => asked.IsCompleted || !IsOtherAndUp(replica));
                await UntilAsync(
                    time.GetTimestamp(), SuccessorPatience, () => IsPrimary(member.Id) || member.FollowsServingPrimary);
            }
        }
    }

    private bool IsPrimary(NodeId member) => source.Topology is var topology
        && topology.ShardOf(member) is { IsElecting: false } shard && shard.Primary == member
        && topology.HoldsKeys(shard) && source.HasMajority;

    private bool IsOtherAndUp(NodeId node) =>
        source.Topology.MachineOf(node) != source.Self && source.LivenessOf(node) == NodeLiveness.Alive;

    private async Task UntilAsync(long began, TimeSpan patience, Func<bool> isOver)
    {
        while (!isOver() && source.HasMajority && time.GetElapsedTime(began) < patience)
        {
            await Task.Delay(Poll, time);
        }
    }
}
