using Trefoil.Primitives;

namespace Trefoil.Replication;

/// <summary>The keys that a member serves, as replication controls them. No call may block for long.</summary>
internal interface IServedKeys
{
    /// <summary>A reply waits until a quorum has answered a later heartbeat.</summary>
    bool AwaitsConfirmation { get; }

    /// <summary>The member's shard has changed; null if it is in none. Called before the core is told.</summary>
    void ShardChanged(ShardView? shard);

    /// <summary>The kind of copy that counts has changed. Called before the core is told.</summary>
    void AckChanged(AckKind ack);

    /// <summary>Commands may run, in this epoch.</summary>
    void Open(ulong epoch);

    /// <summary>No further command may begin.</summary>
    void Close();

    /// <summary>As <see cref="Close"/>, but returns only when every running command has ended.</summary>
    void Pause();

    /// <summary>The replies made so far may leave even after <see cref="Depose"/>.</summary>
    void Drain();

    /// <summary>Another member may be about to serve, so replies that have not left never will.</summary>
    void Depose();

    /// <summary>Replies up to this LSN may leave; all for <see cref="ulong.MaxValue"/>.</summary>
    void Acked(ulong lsn);

    /// <summary>Replies made before this timestamp of the lease clock are fresh.</summary>
    void Promised(long until);

    /// <inheritdoc cref="ReplicaEffect.Partners"/>
    void PartnersChanged(IReadOnlyList<NodeId> replicas);

    /// <summary>Called after every round.</summary>
    void Reported(ReplicaStatus status, TimeSpan now);
}
