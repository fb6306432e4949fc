using Trefoil.Primitives;
using Trefoil.Replication;

namespace Trefoil.Simulator.Nodes;

/// <summary>A decorator of served keys that forwards every call. Subclasses override the calls they intercept.</summary>
internal abstract class PassingKeys(IServedKeys keys) : IServedKeys
{
    public bool AwaitsConfirmation => keys.AwaitsConfirmation;

    public void ShardChanged(ShardView? shard) => keys.ShardChanged(shard);

    public void AckChanged(AckKind ack) => keys.AckChanged(ack);

    public virtual void Open(ulong epoch) => keys.Open(epoch);

    public void Close() => keys.Close();

    public void Pause() => keys.Pause();

    public void Drain() => keys.Drain();

    public void Depose() => keys.Depose();

    public virtual void Acked(ulong lsn) => keys.Acked(lsn);

    public virtual void Promised(long until) => keys.Promised(until);

    public void PartnersChanged(IReadOnlyList<NodeId> replicas) => keys.PartnersChanged(replicas);

    public virtual void Reported(ReplicaStatus status, TimeSpan now) => keys.Reported(status, now);
}
