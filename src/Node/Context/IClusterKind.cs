using Trefoil.ControlPlane;
using Trefoil.Node.Backup;
using Trefoil.Node.Drivers.Peers;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Sharding;

namespace Trefoil.Node.Context;

/// <summary>What a node does differently with Raft and with a cluster file. Any thread, once it has started.</summary>
internal interface IClusterKind
{
    /// <summary>Why requests for claims and points are refused; null if they are served.</summary>
    string? Refusal { get; }

    /// <summary>Why the cluster cannot be a standby; null if it can.</summary>
    string? RoleRefusal { get; }

    /// <summary>What a restore is told if its users are not taken; null if they are.</summary>
    string? UserRefusal { get; }

    /// <summary>The nodes that see a restore mark which this node stores.</summary>
    IEnumerable<NodeRecord> MarkedMachines { get; }

    /// <summary>Whether the node was told of others that it is meant to join.</summary>
    bool AwaitsSeeds { get; }

    /// <summary>False if the node is alone and no other can join.</summary>
    bool MayHavePeers { get; }

    /// <summary>Whether another node can take over this one's keys.</summary>
    bool CanFailOver { get; }

    /// <summary>Whether nodes that show the same topology version have the same map.</summary>
    bool HasVersionedMap { get; }

    /// <summary>Null without Raft, and until it has started.</summary>
    ControlStatus? Raft { get; }

    NodeId Leader { get; }

    /// <summary>Whether this node has committed changes that the leader's log contradicts.</summary>
    bool HasDiverged { get; }

    /// <summary>The number of Raft messages that no correct peer sends.</summary>
    long RefusedMessages { get; }

    /// <summary>The cluster settings that the operator has chosen.</summary>
    IEnumerable<string> ChosenKeys { get; }

    /// <summary>Opens <c>rpc_port</c>, and starts the control plane if there is one.</summary>
    (PeerTransport?, StartFailure?) Listen(NodeContext node);

    /// <summary>Completes when the node knows enough of its cluster to start the data models.</summary>
    Task<StartFailure?> AwaitClusterAsync(NodeContext node, RpcClient calls, CancellationToken cancellation);

    IDataModel NewKeys(NodeContext node, Action stopRequested);

    IDataModel NewTimeSeries(NodeContext node);

    /// <summary>
    /// Joins the seeds' cluster already now, if this node has no stores and theirs are worth copying.
    /// </summary>
    Task JoinForCopyAsync(NodeContext node, CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>Starts what needs the data models to be running.</summary>
    void StartUpkeep(NodeContext node, RpcClient calls);

    void WhenReady(NodeContext node, Action ready);

    /// <summary>Hands over this node's roles at shutdown.</summary>
    Task DepartAsync();

    /// <summary>Gives the control plane news of this node. False if it must be given again.</summary>
    bool Tell(ControlInput news);

    /// <summary>Runs an action whenever a member is suspected or declared dead.</summary>
    void OnPeerLost(Action repair);

    /// <summary>Why the clock keeps this node from serving keys; null if it does not.</summary>
    string? LeaseProblem(ClockStatus clock);

    /// <summary>Whether a file that the node needs to restart as itself is missing. Reads the disk.</summary>
    bool IsIdentityLost();

    /// <summary>Stores one setting of a backup, if this kind of cluster takes it.</summary>
    Task RestoreAsync(Setting setting, SettingsCalls calls, CancellationToken cancellation);

    /// <summary>For the metrics: alive, suspect, dead or left. A member not heard from counts as dead.</summary>
    string StateOf(NodeId member);

    /// <summary>For the timeline: suspect, dead or left. Null if nothing is known against the member.</summary>
    string? AbsenceOf(NodeId member);

    /// <summary>For the overview: the state of a member that does not answer, given that in the timeline.</summary>
    string StateOfSilent(string known);

    /// <summary>How well keys, assertions and time series are replicated.</summary>
    IReadOnlyList<ModelCopies> CopiesOf(NodeContext node, Topology topology, Func<NodeId, bool> isUp, bool hasMajority);

    /// <summary>The overview's word for the cluster, and how keys and points are acknowledged.</summary>
    (string Name, ReplicationMode Keys, ReplicationMode Points) ModesOf(Topology topology);

    /// <summary>The number of time-series shards that a member keeps.</summary>
    int ShardsOn(NodeId member, Topology topology);
}
