using Trefoil.KeyValue.Cluster;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.KeyValue.Sentinel;

/// <summary>One topology of a standalone cluster, in the terms and fields of Redis Sentinel.</summary>
internal sealed class SentinelView(ShardMember member, string name, Topology topology, ShardRecord shard)
{
    public bool IsElecting => shard.IsElecting;

    /// <summary>During an election, the last primary.</summary>
    public NodeRecord Primary => topology.Find(shard.Primary)!;

    /// <summary>A node keeps its address when it is promoted, which StackExchange.Redis relies on.</summary>
    public HostPort PrimaryAddress =>
        new(HostOf(Primary), DataPortOf(Primary) is > 0 and var port ? port : member.Published.PortOf(Primary));

    public bool IsPrimaryDown => !IsAlive(Primary);

    /// <summary>The other members of the shard that have a data port.</summary>
    public IReadOnlyList<NodeRecord> Replicas =>
        [.. topology.MembersOf(shard).Where(node => node.Id != shard.Primary && DataPortOf(node) > 0)];

    public IReadOnlyList<NodeRecord> OtherSentinels =>
        [.. topology.Nodes.Where(node => node.Id != member.Cluster.Self && SentinelPortOf(node) > 0)];

    /// <summary>The replica that SENTINEL FAILOVER promotes; null if none is in sync and allowed.</summary>
    public NodeRecord? Successor => topology.MembersOf(shard)
        .Where(node => node.Id != shard.Primary && IsInSync(node))
        .Where(node => PrimaryPreference.PriorityOf(topology, node.Id) > 0)
        .MinBy(node => (PrimaryPreference.RankOf(topology, node.Id), node.Id != member.Cluster.Self));

    private int Quorum => (shard.ReplicaSet.Count / 2) + 1;

    /// <summary>An election that nobody asked for begins seconds before gossip declares the primary dead.</summary>
    private bool IsPrimaryMissed => shard.IsElecting && shard.Candidate.IsNone;

    /// <summary>Null unless the cluster is standalone and has formed.</summary>
    public static SentinelView? Of(ShardMember member, string name) =>
        member.View is { IsStandalone: true, Topology: var topology } && topology.OwnerOf(0) is { } owner
        && topology.ShardOf(owner.Id) is { } shard
            ? new(member, name, topology, shard)
            : null;

    public SentinelState State() => new(
        new(name, PrimaryAddress, IsPrimaryDown || IsPrimaryMissed), Quorum,
        [.. from node in Replicas
            let address = new HostPort(HostOf(node), DataPortOf(node))
            select new Instance(address.ToString(), address, !IsInSync(node))],
        [.. from node in OtherSentinels
            select new Instance(node.RespId, new(HostOf(node), SentinelPortOf(node)), !IsAlive(node))]);

    public (string Name, object Value)[] PrimaryFields() =>
    [
        .. Common(name, Primary, PrimaryAddress.Port, IsPrimaryDown ? "s_down,o_down,master,disconnected" : "master"),
        ("role-reported", "master"), ("config-epoch", shard.Epoch), ("num-slaves", Replicas.Count),
        ("num-other-sentinels", OtherSentinels.Count), ("quorum", Quorum),
    ];

    public (string Name, object Value)[] ReplicaFields(NodeRecord node) =>
    [
        .. Common(null, node, DataPortOf(node), IsInSync(node) ? "slave" : "s_down,slave,disconnected"),
        ("role-reported", "slave"), ("master-link-status", IsInSync(node) ? "ok" : "err"),
        ("master-host", PrimaryAddress.Host), ("master-port", PrimaryAddress.Port),
        ("slave-priority", PrimaryPreference.PriorityOf(topology, node.Id)),
    ];

    public (string Name, object Value)[] SentinelFields(NodeRecord node) =>
        Common(node.RespId, node, SentinelPortOf(node), IsAlive(node) ? "sentinel" : "s_down,sentinel,disconnected");

    private (string Name, object Value)[] Common(string? title, NodeRecord node, int port, string flags) =>
    [
        ("name", title ?? new HostPort(HostOf(node), port).ToString()), ("ip", HostOf(node)), ("port", port),
        ("runid", node.RespId), ("flags", flags),
    ];

    private string HostOf(NodeRecord node) =>
        member.Published.EndpointOf(node) is { Length: > 0 } host ? host : member.Published.IpOf(node);

    private bool IsAlive(NodeRecord node) =>
        node.Id == member.Cluster.Self || member.Cluster.HealthOf(node.Id).State != NodeLiveness.Dead;

    private bool IsInSync(NodeRecord node) => IsAlive(node) && shard.ReplicaSet.Contains(node.Id);

    private int DataPortOf(NodeRecord node) =>
        NodeSettings.NumberOf(topology, NodeSettings.DataPort, node.Id) ?? 0;

    private int SentinelPortOf(NodeRecord node) =>
        NodeSettings.NumberOf(topology, NodeSettings.SentinelPort, node.Id) ?? 0;
}
