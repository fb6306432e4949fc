using Trefoil.ControlPlane;
using Trefoil.Http;
using Trefoil.Node.Context;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Node.Observability;

/// <summary>The cluster as one node sees it: members, Raft, slots and ranges.</summary>
internal static class ClusterMetrics
{
    private static readonly string[] States = ["alive", "suspect", "dead", "left"];

    public static void Register(MetricRegistry metrics, NodeContext node)
    {
        metrics.Gauge(
            "trefoil_members", "Members, this node included, by state: alive, suspect, dead or left.", ["state"], () =>
            {
                var states = node.Cluster.Topology.Machines.ToLookup(member => node.Kind.StateOf(member.Id));
                return States.Select(state => new Reading(states[state].Count(), state));
            });
        metrics.Gauge(
            "trefoil_peer_up", "0 if the peer is dead or has left, else 1.", ["peer"],
            () => PeersOf(node).Select(peer => new Reading(IsUp(node, peer.Id) ? 1 : 0, peer.Address)));
        RegisterRaft(metrics, node);
        metrics.Gauge(
            "trefoil_topology_version", "Version of this node's topology.", () => (long)node.Cluster.Topology.Version);
        metrics.Gauge(
            "trefoil_slots", "Slots of the cluster by state: ok, unavailable, unassigned or migrating.", ["state"],
            () => Slots(node.Cluster.Topology, id => IsUp(node, id), node.Cluster.HasMajority));
        metrics.Gauge(
            "trefoil_slots_owned", "Slots of which this node is the primary.",
            () => node.Cluster.Topology.SlotsOn(node.Cluster.Self));
        metrics.Gauge(
            "trefoil_migrations_active", "Atomic slot migrations that are running in the cluster.",
            () => node.Cluster.Topology.Migrations.Count(move => move.State == MigrationState.Running));
        metrics.Gauge(
            "trefoil_writes_may_be_lost_timestamp_seconds",
            "When an election last had too few members with all that they acknowledged, in Unix time; 0 if never.",
            () => (PossibleLoss.In(node.Cluster.Topology)?.TimeMs ?? 0) / 1000);
        Ranges("trefoil_ranges", "Ranges in the cluster. For keys, a range is a shard with slots.", model => model.Ranges);
        Ranges(
            "trefoil_under_replicated_ranges", "Ranges with a complete copy on a live node, but fewer than they should have.",
            model => model.UnderReplicated);
        Ranges(
            "trefoil_unavailable_ranges",
            "Ranges without a complete copy on a live node, and shards of keys without a primary that can take writes.",
            model => model.Model == "keys" ? model.Unwritable : model.Unavailable);

        void Ranges(string name, string help, Func<ModelCopies, int> count) => metrics.Gauge(
            name, help, ["model"], () => CopiesOf(node).Select(model => new Reading(count(model), model.Model)));
    }

    /// <summary>The other members by RESP address. If two share an address, the one that is up wins.</summary>
    public static IEnumerable<(NodeId Id, string Address)> PeersOf(NodeContext node) => node.Cluster.Topology.Machines
        .Where(member => member.Id != node.Cluster.Self)
        .OrderByDescending(member => IsUp(node, member.Id))
        .Select(member => (member.Id, Address: new HostPort(member.Endpoints.Host, member.Endpoints.RespPort).ToString()))
        .DistinctBy(peer => peer.Address);

    /// <summary>Every slot is in one state. A migrating slot of an unavailable shard is unavailable.</summary>
    public static Reading[] Slots(Topology topology, Func<NodeId, bool> isUp, bool hasMajority)
    {
        var available = ShardCopies.Of(topology, isUp, hasMajority).Where(shard => shard.Writes)
            .Select(shard => shard.Primary).ToHashSet();
        var served = available.Sum(topology.SlotCountOf);
        var migrating = topology.Migrations.Where(move => move.State == MigrationState.Running)
            .SelectMany(move => move.Ranges).SelectMany(range => Enumerable.Range(range.Start, range.Count))
            .Union(topology.Marks.Select(mark => mark.Slot))
            .Count(slot => topology.OwnerOf(slot) is { } owner && available.Contains(owner.Id));
        return
        [
            new(served - migrating, "ok"), new(topology.AssignedSlots - served, "unavailable"),
            new(HashSlot.Count - topology.AssignedSlots, "unassigned"), new(migrating, "migrating"),
        ];
    }

    private static IReadOnlyList<ModelCopies> CopiesOf(NodeContext node) =>
        node.Kind.CopiesOf(node, node.Cluster.Topology, id => IsUp(node, id), node.Cluster.HasMajority);

    private static void RegisterRaft(MetricRegistry metrics, NodeContext node)
    {
        Raft("term", "Highest Raft term that this node knows.", status => (long)status.Term);
        Raft("commit_index", "Highest Raft index known to be committed.", status => (long)status.Commit);
        Raft("is_leader", "1 on the Raft leader.", status => status.Role == "leader" ? 1 : 0);
        Raft(
            "has_leader", "1 if this node knows a Raft leader that is not dead.",
            status => !status.Leader.IsNone && IsUp(node, status.Leader) ? 1 : 0);
        Raft("voters", "Raft voters.", status => status.Voters.Count);

        void Raft(string name, string help, Func<ControlStatus, long> read) => metrics.Gauge(
            "trefoil_raft_" + name, help, () => node.Kind.Raft is { } status ? read(status) : null);
    }

    private static bool IsUp(NodeContext node, NodeId id) => node.Kind.StateOf(id) is "alive" or "suspect";
}
