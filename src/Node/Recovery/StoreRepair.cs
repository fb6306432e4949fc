using Microsoft.Extensions.Logging;
using Trefoil.ControlPlane;
using Trefoil.KeyValue.Cluster;
using Trefoil.Node.Cluster;
using Trefoil.Node.Lifetime;
using Trefoil.Sharding;

namespace Trefoil.Node.Recovery;

/// <summary>Replaces a damaged store with an empty one, which replication then fills.</summary>
/// <remarks>An empty store must never count as a copy. The node therefore runs only its control plane until the cluster
/// drops it from the replica set or its ranges, which happens only while another copy is up.</remarks>
internal sealed class StoreRepair(ModelStore store, string dataDir, ILogger log, TimeProvider time)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);

    /// <summary>What to do about damage that cannot be repaired from other nodes.</summary>
    public static string Advice(ModelStore store) =>
        $"No other node is known to be up with all of these {store.Name}, so this may be the only copy: keep it. "
        + "If other nodes have them, start those and then this node. To start without them, move "
        + $"{store.Directories} out of the data directory; the other data models are not affected.";

    /// <summary>Returns null once the store is set aside; otherwise no data has been touched.</summary>
    public async Task<StartFailure?> RunAsync(ControlHosting hosting, CancellationToken cancellation)
    {
        if (!store.HasCopies(hosting.Stored, hosting.Source.Self))
        {
            return StartFailure.Failed(Advice(store));
        }

        NodeLog.StoreRepairing(log, store.Name);
        var refused = hosting.Start(takesLeases: static () => false);
        if ((refused ?? await AwaitReleaseAsync(hosting, cancellation)) is { } failure)
        {
            return failure;
        }

        NodeLog.StoreSetAside(log, store.Name, store.SetAside(dataDir, time.GetUtcNow()));
        return null;
    }

    private async Task<StartFailure?> AwaitReleaseAsync(ControlHosting hosting, CancellationToken cancellation)
    {
        if (store.Kind is { } kind)
        {
            hosting.Control.Post(new ControlInput.KeepsRanges(kind, Keeps: false));
        }

        // The stored topology may be stale. It is current once this node has committed a command of its own.
        var (source, began, isCurrent) = (hosting.Source, time.GetTimestamp(), false);
        while (!isCurrent || !store.IsReleased(source.Topology, source.Self))
        {
            if (time.GetElapsedTime(began) > Patience)
            {
                return StartFailure.Failed(Advice(store));
            }

            await Task.Delay(Poll, time, cancellation);
            isCurrent = isCurrent || (source.Topology.Find(source.Self) is { } self && await source.ProposeAsync(
                id => new TopologyCommand.UpdateNode(id, self.Id, source.Endpoints, self.Zone),
                cancellation) is CommandResult.Done);
            if (isCurrent && PairToLeave(source) is { } shard)
            {
                await source.ProposeAsync(
                    id => new TopologyCommand.ChangeReplicaSet(id, shard.Id, shard.ConfigVersion, [shard.Primary], shard.Mode),
                    cancellation);
            }
        }

        return null;
    }

    /// <summary>A primary never drops its only replica, so that one leaves the set itself while the primary is up.</summary>
    private ShardRecord? PairToLeave(ConsensusClusterSource source)
    {
        var (topology, member) = (source.Topology, store.MemberOn(source.Self));
        if (store.Kind is not null || topology.ShardOf(member) is not { IsElecting: false } shard)
        {
            return null;
        }

        var isOnlyReplica = shard.Primary != member && topology.MembersOf(shard).Count() == 2;
        var isHeld = shard.ReplicaSet.Contains(member) && topology.MinCopies(shard) > 1;
        return isOnlyReplica && isHeld && source.LivenessOf(shard.Primary) == NodeLiveness.Alive ? shard : null;
    }
}
