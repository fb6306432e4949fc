using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Replication;

/// <summary>Everything the world tells a replica node.</summary>
internal abstract record ReplicaInput
{
    private ReplicaInput()
    {
    }

    /// <summary>
    /// The topology, or this node's place in it, is another. The first one after a start must be what the node knew before it: an
    /// epoch that is in it is never begun by this process.
    /// </summary>
    /// <param name="Cluster">The cluster this node is in.</param>
    /// <param name="Shard">Its shard; null: in none.</param>
    /// <param name="Wanted">The mode that the topology's setting asks for.</param>
    /// <param name="Version">The topology's version; a lower one than before is ignored unless the cluster is another.</param>
    public sealed record ShardChanged(ClusterId Cluster, ShardView? Shard, ReplicationMode Wanted, ulong Version) : ReplicaInput;

    /// <summary>A member of this cluster said something.</summary>
    public sealed record Peer(NodeId From, ReplicaMessage Message) : ReplicaInput;

    /// <summary>The log grew, or more of it became durable: look at it in the next Tick.</summary>
    public sealed record Appended : ReplicaInput;

    /// <summary>The answer to <see cref="IReplicatedLog.Install"/>; if not ok, log and state are what they were, or
    /// both empty if they were on no disk.</summary>
    public sealed record Installed(ulong Transfer, bool Ok) : ReplicaInput;

    /// <summary>A connection to this node was refused or could not be made.</summary>
    public sealed record Unreachable(NodeId Node) : ReplicaInput;

    /// <summary>The proposal was refused for certain: it has not taken effect and never will. Never said of an unknown outcome.</summary>
    public sealed record ProposalRefused(ulong Token, string Error) : ReplicaInput;

    /// <summary>CLUSTER FAILOVER: hand this shard over to a member; on a replica, to itself, through its primary. Answered by <see cref="ReplicaEffect.HandOverDone"/>.</summary>
    public sealed record HandOverAsked(ulong Token, NodeId To) : ReplicaInput;

    /// <summary>This node holds a valid lease in this epoch.</summary>
    internal sealed record Leased(ulong Epoch) : ReplicaInput;

    /// <summary>A client waits for a number of copies, which may be more than a quorum.</summary>
    internal sealed record CopiesAwaited : ReplicaInput
    {
        /// <summary>For how long every replica then gets every batch.</summary>
        public static readonly TimeSpan Duration = TimeSpan.FromSeconds(1);
    }

    /// <summary>A reply waits for the answer to a later heartbeat. Repeat it after each tick while it does.</summary>
    internal sealed record HeartbeatAwaited : ReplicaInput
    {
        public static HeartbeatAwaited Instance { get; } = new();
    }

    /// <summary>A setting changed.</summary>
    public sealed record Settings(AckKind Ack) : ReplicaInput
    {
        internal static Settings Of(Topology topology) =>
            new(topology.SettingOf(PortableSettings.AckKey) == "durable" ? AckKind.Durable : AckKind.Received);
    }
}
