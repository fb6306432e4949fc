using Trefoil.Primitives;

namespace Trefoil.Replication.Quorums;

/// <summary>Why a write, or one owner's part in it, failed. Callers tell the cases apart.</summary>
internal abstract record ReplicationError
{
    private ReplicationError()
    {
    }

    /// <summary>In words, for people.</summary>
    public abstract string Message { get; }

    /// <summary>True if the same may go well later: then a hint is worth keeping.</summary>
    public virtual bool IsTransient => false;

    /// <summary>Two nodes were told different things about their cluster.</summary>
    public sealed record Configuration(string What) : ReplicationError
    {
        /// <inheritdoc/>
        public override string Message => What;
    }

    /// <summary>The map names an owner that it does not describe.</summary>
    public sealed record NodeNotFound(NodeId Node) : ReplicationError
    {
        /// <inheritdoc/>
        public override string Message => $"node {Node} is not in the cluster's map";
    }

    /// <summary>A node was asked for a shard that it does not keep.</summary>
    public sealed record ShardNotFound(int Shard) : ReplicationError
    {
        /// <inheritdoc/>
        public override string Message => $"shard {Shard} is not here";
    }

    /// <summary>The owner was reached and did not take it.</summary>
    public sealed record ReplicationFailed(string Reason) : ReplicationError
    {
        /// <inheritdoc/>
        public override string Message => Reason;

        /// <inheritdoc/>
        public override bool IsTransient => true;
    }

    /// <summary>Fewer copies were made in time than were asked for. Those that were stay, and the others may follow: send it again.</summary>
    /// <param name="Got">Copies that are durable.</param>
    /// <param name="Needed">Copies that were asked for.</param>
    public sealed record QuorumNotReached(int Got, int Needed) : ReplicationError
    {
        /// <inheritdoc/>
        public override string Message => $"QuorumNotReached {{got: {Got}, needed: {Needed}}}";

        /// <inheritdoc/>
        public override bool IsTransient => true;
    }

    /// <summary>The owner could not be reached, or did not answer in time: whether it has the write is unknown.</summary>
    public sealed record Network(string What) : ReplicationError
    {
        /// <inheritdoc/>
        public override string Message => What;

        /// <inheritdoc/>
        public override bool IsTransient => true;
    }

    /// <summary>The owner could not read what it was sent.</summary>
    public sealed record Serialization(string What) : ReplicationError
    {
        /// <inheritdoc/>
        public override string Message => What;
    }
}
