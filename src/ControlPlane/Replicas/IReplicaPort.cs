using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane.Replicas;

/// <summary>The clock and the I/O of a <see cref="ReplicaRound"/>. No call may block.</summary>
internal interface IReplicaPort
{
    /// <summary>Monotonic time, on the core's scale.</summary>
    TimeSpan Now { get; }

    /// <summary>Converts a finite time of <see cref="Now"/> to a timestamp of the lease clock.</summary>
    long TimestampOf(TimeSpan time);

    /// <summary>Sends a message, which may be lost. Its bytes are valid only during the call.</summary>
    void Send(MemberRoute route, ReplicaMessage message);

    /// <summary>Passes an input to this node's control core.</summary>
    void Control(ControlInput input);

    /// <summary>Proposes a command. If its result translates to an input, a later round must get that.</summary>
    void Propose(Func<RequestId, TopologyCommand> build, Func<CommandResult, ReplicaInput?> translate);

    /// <summary>Answers a <see cref="ReplicaInput.HandOverAsked"/>.</summary>
    void HandedOver(ulong token, string? error);

    void Note(ReplicaEvent what, string detail);

    /// <summary>This copy can follow no further, so the process must end.</summary>
    void Fatal(string reason);

    /// <summary>Sees each input before the core does. The simulator plants bugs here; null drops the input.</summary>
    ReplicaInput? Inspect(ReplicaInput input) => input;

    /// <summary>Sees each list of effects before it is performed. The simulator plants bugs here.</summary>
    void Inspect(List<ReplicaEffect> effects)
    {
    }
}

/// <summary>The two ends of a message between key members.</summary>
/// <param name="Cluster">The sender's cluster.</param>
/// <param name="From">The sending member.</param>
/// <param name="To">The receiving member.</param>
/// <param name="Address">The control address of the receiver's node.</param>
/// <param name="Hosted">The receiver if its node hosts it; none if it is the node itself.</param>
internal readonly record struct MemberRoute(ClusterId Cluster, NodeId From, NodeId To, HostPort Address, NodeId Hosted)
{
    /// <summary>Null if the topology does not list the receiver.</summary>
    public static MemberRoute? In(Topology topology, NodeId from, NodeId to) =>
        MemberDirectory.RouteTo(topology, to) is var (address, hosted)
            ? new(topology.ClusterId, from, to, address, hosted)
            : null;
}
