using Trefoil.ControlPlane;
using Trefoil.Drivers.Control;
using Trefoil.KeyValue.Cluster;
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

    /// <summary>Asks this primary to hand its shard to a replica; completes when that is done or refused.</summary>
    public Func<NodeId, Task>? HandOverShard { get; set; }

    /// <summary>Whether this node follows a primary that has acknowledged writes.</summary>
    public Func<bool> FollowsServingPrimary { get; set; } = static () => true;

    /// <summary>
    /// The shard goes first, and its new primary gets time to serve. It needs a lease for that, which a change of the
    /// Raft leader would delay.
    /// </summary>
    public async Task RunAsync()
    {
        var began = time.GetTimestamp();
        var topology = source.Topology;
        var replicas = topology.ShardOf(source.Self)?.ReplicaSet ?? [];
        foreach (var replica in replicas.OrderBy(node => PrimaryPreference.RankOf(topology, node)))
        {
            if (IsPrimary && IsOtherAndUp(replica) && HandOverShard?.Invoke(replica) is { } asked)
            {
                await UntilAsync(began, Patience, () => asked.IsCompleted || !IsOtherAndUp(replica));
                await UntilAsync(time.GetTimestamp(), SuccessorPatience, () => IsPrimary || FollowsServingPrimary());
            }
        }

        if (control.Status.Leader == source.Self && control.Post(new ControlInput.StepDown()))
        {
            await UntilAsync(time.GetTimestamp(), Patience, () => control.Status is var status
                && (IsOtherAndUp(status.Leader) || !status.Voters.Any(IsOtherAndUp)));
        }
    }

    private bool IsPrimary => source.Topology is var topology
        && topology.ShardOf(source.Self) is { IsElecting: false } shard && shard.Primary == source.Self
        && topology.HoldsKeys(shard) && source.HasMajority;

    private bool IsOtherAndUp(NodeId node) => node != source.Self && source.LivenessOf(node) == NodeLiveness.Alive;

    private async Task UntilAsync(long began, TimeSpan patience, Func<bool> isOver)
    {
        while (!isOver() && source.HasMajority && time.GetElapsedTime(began) < patience)
        {
            await Task.Delay(Poll, time);
        }
    }
}
