using Trefoil.KeyValue.Cluster;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Node.Cluster;

/// <summary>The cluster as a hosted key member sees it: its node's view, under the member's own id.</summary>
internal sealed class HostedClusterSource(
    ConsensusClusterSource node, NodeRecord member, IReadOnlyDictionary<NodeId, IShardRole> roles) : IClusterSource
{
    public event Action? TopologyChanged
    {
        add => node.TopologyChanged += value;
        remove => node.TopologyChanged -= value;
    }

    public NodeId Self => member.Id;

    public Topology Topology => node.Topology;

    public bool AcceptsWrites => node.AcceptsWrites;

    public string? RefusalReason => node.RefusalReason;

    public ClusterStatistics Statistics => node.Statistics;

    public IReadOnlyList<KeyValuePair<string, string>> Consensus => node.Consensus;

    public bool HasMajority => node.HasMajority;

    public NodeHealth HealthOf(NodeId id) => node.HealthOf(id);

    /// <summary>The member is the proposer, because that is how a slot's owner consents to giving it up.</summary>
    public ValueTask<CommandResult> ProposeAsync(
        Func<RequestId, TopologyCommand> build, CancellationToken cancellation) =>
        node.ProposeAsync(request => build(request with { Proposer = Self }), cancellation);

    public ValueTask<CommandResult> TakeSlotAsync(NodeId owner, int slot, NodeId to, CancellationToken cancellation) =>
        node.TakeSlotAsync(owner, slot, to, cancellation);

    public ValueTask<bool> ShowsAsync(ulong version, CancellationToken cancellation) =>
        node.ShowsAsync(version, cancellation);

    public ValueTask<CommandResult> MeetAsync(string host, int port, CancellationToken cancellation) =>
        node.MeetAsync(host, port, cancellation);

    public ValueTask<CommandResult> ForgetAsync(NodeId id, CancellationToken cancellation) =>
        node.ForgetAsync(id, cancellation);

    public ValueTask<CommandResult> ResetAsync(bool hard, CancellationToken cancellation) =>
        new(new CommandResult.Refused(KeyMemberRules.NotANode(Topology, member)));

    /// <summary>The member has its role for as long as its port is open.</summary>
    public ValueTask<CommandResult> HandOverAsync(CancellationToken cancellation) =>
        roles[Self].TakeOverAsync(cancellation);

    /// <summary>Describes the node, so that any of its RESP ports can be a seed.</summary>
    public PeerDescription Describe() => node.Describe();
}
