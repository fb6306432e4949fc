using Trefoil.ControlPlane;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Sharding;

namespace Trefoil.Node.Drivers.Replicas;

/// <summary>What the replica driver asks of the rest of the node; called within its rounds, one thread at a time, so none of it may block.</summary>
internal sealed record ReplicaCallbacks : IServedKeys
{
    /// <summary>This node's shard is another, or has changed; null: in none. Before the core is told.</summary>
    public required Action<ShardView?> Viewed { get; init; }

    /// <inheritdoc cref="IServedKeys.AckChanged"/>
    public required Action<AckKind> AckChanged { get; init; }

    /// <summary>After every round: where the core stands, and when, on <see cref="ReplicaDriver.Now"/>'s clock.</summary>
    public required Action<ReplicaStatus, TimeSpan> Reported { get; init; }

    /// <summary>Replies up to this LSN may leave; <see cref="ulong.MaxValue"/>: all.</summary>
    public required Action<ulong> Acked { get; init; }

    /// <summary>After a round, outside its lock, and so on several threads at once.</summary>
    public required Action RoundEnded { get; init; }

    /// <summary>Replies made before this timestamp of the driver's clock are fresh; the maximum: all.</summary>
    public required Action<long> Promised { get; init; }

    /// <inheritdoc cref="IServedKeys.AwaitsConfirmation"/>
    public required Func<bool> IsUnconfirmed { get; init; }

    /// <inheritdoc cref="IServedKeys.PartnersChanged"/>
    public required Action<IReadOnlyList<NodeId>> PartnersChanged { get; init; }

    /// <summary>The replies made so far may leave even after <see cref="Deposed"/>.</summary>
    public required Action Drained { get; init; }

    /// <summary>Commands may run, in this epoch.</summary>
    public required Action<ulong> Opened { get; init; }

    /// <summary>No command may begin any more; those that run may end, and answer.</summary>
    public required Action Closed { get; init; }

    /// <summary>As <see cref="Closed"/>, for a hand-over: returns once every command that runs has ended.</summary>
    public required Action Paused { get; init; }

    /// <summary>Another node may be about to serve: what was not answered yet never is.</summary>
    public required Action Deposed { get; init; }

    /// <summary>Proposes a change of the topology; completes with its outcome.</summary>
    public required Func<Func<RequestId, TopologyCommand>, Task<CommandResult>> Propose { get; init; }

    /// <summary>To the control plane.</summary>
    public required Action<ControlInput> Control { get; init; }

    /// <summary>An event for the log.</summary>
    public required Action<ReplicaEvent, string> Note { get; init; }

    /// <summary>This copy can follow no further, or its disk failed: the process must end.</summary>
    public required Action<string> Fatal { get; init; }

    bool IServedKeys.AwaitsConfirmation => IsUnconfirmed();

    void IServedKeys.ShardChanged(ShardView? shard) => Viewed(shard);

    void IServedKeys.AckChanged(AckKind ack) => AckChanged(ack);

    void IServedKeys.Open(ulong epoch) => Opened(epoch);

    void IServedKeys.Close() => Closed();

    void IServedKeys.Pause() => Paused();

    void IServedKeys.Drain() => Drained();

    void IServedKeys.Depose() => Deposed();

    void IServedKeys.Acked(ulong lsn) => Acked(lsn);

    void IServedKeys.Promised(long until) => Promised(until);

    void IServedKeys.PartnersChanged(IReadOnlyList<NodeId> replicas) => PartnersChanged(replicas);

    void IServedKeys.Reported(ReplicaStatus status, TimeSpan now) => Reported(status, now);
}
