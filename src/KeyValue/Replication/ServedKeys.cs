using Trefoil.KeyValue.Cluster;
using Trefoil.Primitives;
using Trefoil.Replication;

namespace Trefoil.KeyValue.Replication;

/// <summary>Applies replication's decisions to a member's gate and WAL, in a node and in the simulator.</summary>
internal sealed class ServedKeys(ServingGate gate, KeyReplica log, ReplicationView view) : IServedKeys
{
    public bool AwaitsConfirmation => gate.AwaitsConfirmation;

    public void ShardChanged(ShardView? shard) => log.HasPeers = shard is { Members.Count: > 1 };

    /// <summary>If only durable copies count, the timer of <c>everysec</c> would delay every reply.</summary>
    public void AckChanged(AckKind ack) => log.SyncsAtOnce = ack == AckKind.Durable;

    public void Open(ulong epoch) => gate.Open(epoch);

    public void Close() => gate.Close();

    public void Pause() => log.Pause();

    public void Drain() => gate.Drain();

    public void Depose() => gate.Depose();

    public void Acked(ulong lsn) => log.Log.SetAcked(lsn);

    /// <summary>Must follow each round, outside its lock: starts the sync and sends the replies that it allowed.</summary>
    public void RoundEnded() => log.Log.EndRound();

    public void Promised(long until)
    {
        if (gate.PromisedByReplicas(until))
        {
            log.Log.ReviewReplies();
        }
    }

    public void PartnersChanged(IReadOnlyList<NodeId> replicas) => gate.Partners = replicas;

    public void Reported(ReplicaStatus status, TimeSpan now) => view.Publish(status, now);

    /// <summary>Takes a lease, on any thread. Returns the input that tells the core, if it needs to know.</summary>
    /// <remarks>The leader's promise ends at <paramref name="promised"/>, and the lease at <paramref name="until"/>.</remarks>
    public ReplicaInput? TakeLease(ulong epoch, long promised, long until, ReplicaStatus status)
    {
        gate.PromisedByLeader(promised);
        gate.Lease(until);
        return gate.HoldsLease && status.NeedsLease(epoch) ? new ReplicaInput.Leased(epoch) : null;
    }
}
