using System.Globalization;
using Trefoil.Primitives;

namespace Trefoil.Sharding;

/// <summary>
/// CONFIG parameters of one node that other nodes act on. Each is the cluster setting <c>name.node-id</c>.
/// </summary>
/// <remarks>They are ordinary settings, so release 0.1.0 stores and ignores them.</remarks>
internal static class NodeSettings
{
    public const string Ip = "cluster-announce-ip";
    public const string Port = "cluster-announce-port";
    public const string Hostname = "cluster-announce-hostname";
    public const string NodeTimeout = "cluster-node-timeout";
    public const string MigrationBarrier = "cluster-migration-barrier";
    public const string AllowsMigration = "cluster-allow-replica-migration";
    public const string ReplicaPriority = "replica-priority";

    /// <summary>Set by the node's Sentinel listener, not by CONFIG, as is the next.</summary>
    public const string SentinelPort = "sentinel-port";
    public const string DataPort = "sentinel-data-port";

    /// <summary>Set by a node whose disk is full; see <see cref="FullDisks"/>.</summary>
    public const string DiskFull = "disk-full";

    /// <summary>Set while another node is dead, by a node that has no room for a further copy of keys.</summary>
    public const string NoSpareRoom = "no-spare-room";

    public static IReadOnlyList<string> Names { get; } =
    [
        Ip, Port, Hostname, NodeTimeout, MigrationBarrier, AllowsMigration, ReplicaPriority, SentinelPort, DataPort,
        DiskFull, NoSpareRoom,
    ];

    public static string KeyOf(string name, NodeId node) => $"{name}.{node}";

    /// <summary>The node that a setting belongs to; null if it is none of these.</summary>
    public static NodeId? OwnerOf(string key) =>
        key.Split('.') is [var name, var id] && Names.Contains(name) && NodeId.TryParse(id, out var node) ? node : null;

    /// <summary>A hosted key member has its node's values.</summary>
    public static string? Of(Topology topology, string name, NodeId node) =>
        topology.SettingOf(KeyOf(name, topology.MachineOf(node)));

    public static int? NumberOf(Topology topology, string name, NodeId node) =>
        int.TryParse(Of(topology, name, node), CultureInfo.InvariantCulture, out var number) ? number : null;

    /// <summary>Whether this replica may move to another shard, if its own has so many living replicas.</summary>
    public static bool MayMigrate(Topology topology, NodeId replica, int living) =>
        Of(topology, AllowsMigration, replica) != "no" && living > (NumberOf(topology, MigrationBarrier, replica) ?? 1);
}
