using Trefoil.KeyValue.Cluster;
using Trefoil.Node.Cluster;
using Trefoil.Node.Configuration;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Node;

/// <summary>Whether a node may serve claims and points, and whether it is ready. Any thread.</summary>
internal sealed class NodeStatus(IClusterSource cluster, NodeConfig config)
{
    private volatile bool _isStopping;
    private volatile Checked? _checked;

    /// <summary>The stores in which damage was found and not repaired.</summary>
    public DamageReports Damage { get; } = new(config);

    public HandOverWatch HandOver { get; } = new(cluster);

    /// <summary>Set on a node of a static cluster that takes points: its shards are not in the topology.</summary>
    public StaticPeers? StaticPeers { get; init; }

    /// <summary>Why requests for claims and points are refused; null if they are served.</summary>
    public string? Refusal
    {
        get
        {
            if (cluster is not ConsensusClusterSource member)
            {
                return null;
            }

            // Asked for every request, and the answer changes only with the topology.
            var (topology, known) = (member.Topology, _checked);
            if (known is null || !ReferenceEquals(known.Topology, topology))
            {
                _checked = known = new Checked(topology, Readiness.Refusal(topology, member.Self, member.Endpoints));
            }

            return member.NotJoined ?? known.Refusal;
        }
    }

    /// <summary>The fields that TREFOIL.PEER adds for <c>trefoil cluster</c>.</summary>
    public IEnumerable<KeyValuePair<string, string>> Fields()
    {
        if (Damage.Reasons is [_, ..] reasons)
        {
            yield return new(Departures.DamageField, string.Join(' ', reasons));
        }

        if (HandOver.Unsent is { } unsent)
        {
            yield return new(Departures.UnsentField, unsent);
        }
    }

    public bool IsStopping => _isStopping;

    public void Stop() => _isStopping = true;

    /// <summary>Why a load balancer should send no requests for these data models; empty if it should.</summary>
    public IReadOnlyList<string> Unready(params RangeKind[] kinds)
    {
        if ((_isStopping ? "stopping" : Refusal) is { } refusal)
        {
            return [refusal];
        }

        var topology = cluster.Topology;
        string?[] reasons =
        [
            .. Damage.Reasons,
            .. kinds.Select(kind => Readiness.Unwritable(topology, kind, IsUp)),
            StaticPeers is { } peers ? Readiness.Unwritable(peers.Router, peers.IsUp) : null,
            topology.IsManaged() && !cluster.HasMajority ? "a majority of the Raft voters is down" : null,
        ];
        return [.. reasons.OfType<string>()];
    }

    private bool IsUp(NodeId node) => cluster.HealthOf(node).State is NodeLiveness.Alive or NodeLiveness.Suspect;

    private sealed record Checked(Topology Topology, string? Refusal);
}
