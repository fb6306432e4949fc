using Trefoil.Http;
using Trefoil.Node.Backup;
using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Sharding;

namespace Trefoil.Node.Observability;

/// <summary>The metrics that make one scrape of the API port describe the whole node.</summary>
internal static class NodeMetrics
{
    /// <summary>Reads nothing yet, so it can run before the node's parts exist.</summary>
    public static void Register(MetricRegistry metrics, NodeContext node)
    {
        metrics.Gauge(
            "trefoil_node_info", "Always 1. The labels describe the node.", ["node_id", "version", "zone"],
            () => [new(1, node.Cluster.Self.ToString(), Build.Version, node.Config.Zone)]);
        metrics.Gauge("trefoil_node_ready", "1 while /readyz returns 200.", () => node.Api.NotReady().Count == 0 ? 1 : 0);
        metrics.Gauge(
            "trefoil_working_memory_bytes", "Memory that requests and copies in progress hold.",
            () => node.Memory.All.Taken);
        metrics.Gauge(
            "trefoil_working_memory_limit_bytes", "Memory that keys and series leave for them.",
            () => node.Memory.All.Limit);
        ClusterMetrics.Register(metrics, node);
        metrics.Gauge(
            "trefoil_replication_lag_seconds",
            "Age of this node's oldest write or hint that the peer has not acknowledged; 0 if there is none.",
            ["peer", "model"],
            () => ClusterMetrics.PeersOf(node).SelectMany(peer => node.Probes.LagsOf(peer.Id)
                .Select(lag => new Reading(lag.Lag.TotalSeconds, peer.Address, lag.Model))));
        metrics.Gauge(
            "trefoil_hint_bytes", "Bytes of hints that this node keeps for unreachable nodes.", ["model"],
            () => node.Probes.Leaderless.Select(model => new Reading(model.HintBytes(), model.Name)));
        metrics.Counter(
            "trefoil_invalid_peer_messages_total", "Messages that no correct peer sends, which this node has refused.",
            ["protocol"], () =>
            [
                new(node.Kind.RefusedMessages, "raft"),
                new(node.Probes.AllKeys.Sum(keys => keys.Replication.Status?.Malformed ?? 0), "replication"),
            ]);
        BackupMetrics.Register(metrics, node);
        RoleMetrics.Register(metrics, node);
        CopyMetrics.Register(metrics, node);
        KeyMetrics.Register(metrics, node);
        metrics.Durations(
            "trefoil_query_duration_seconds", "Time to answer a client's query, on the node that received it.", ["model"],
            () => node.Probes.Leaderless.Select(model => new TimingSeries(model.Queries, model.Name)));
        metrics.Durations(
            "trefoil_write_duration_seconds",
            "Time to answer a client's write, on the node that received it. For keys, the wait of any reply for the WAL "
            + "and the replicas.", ["model"],
            () => node.Probes.Leaderless.Select(model => new TimingSeries(model.Writes, model.Name))
                .Concat(node.Probes.Keys is null ? []
                    : [new(Timings.Sum(node.Probes.AllKeys.Select(keys => keys.Statistics.Waits)), "keys")]));
        RegisterStorage(metrics, node);
        ProcessMetrics.Register(metrics, () => node.Security.Tls);
    }

    private static void RegisterStorage(MetricRegistry metrics, NodeContext node)
    {
        metrics.Durations(
            "trefoil_wal_fsync_duration_seconds", "Time to sync a WAL: keys, assertions, timeseries, raft or hints.",
            ["log"], () => node.Probes.Fsyncs);
        metrics.Gauge("trefoil_disk_free_bytes", "Free space in the file system of data_dir.", () => Room().Read()?.Free);
        metrics.Gauge("trefoil_disk_size_bytes", "Size of the file system of data_dir.", () => Room().Read()?.Size);
        metrics.Gauge(
            "trefoil_disk_spare_bytes", "Bytes that can be written before the disk refuses writes; negative while it does.",
            () => Room().Disk.Spare);
        (ModelStore Store, string Model)[] stores =
            [(ModelStore.Keys, "keys"), (ModelStore.Claims, "assertions"), (ModelStore.Points, "timeseries")];
        metrics.Gauge(
            "trefoil_store_damaged", "1 if damage was found in a store and is not repaired yet.", ["model"],
            () => stores.Select(each => new Reading(node.Status.Damage.Has(each.Store) ? 1 : 0, each.Model)));
        metrics.Gauge(
            "trefoil_store_reclaiming", "1 while deleted claims or points wait for a compaction, or are in one.", ["model"],
            () => stores.Where(each => Room().Reclaimers.ContainsKey(each.Store))
                .Select(each => new Reading(Room().Reclaimers[each.Store].IsBusy ? 1 : 0, each.Model)));

        RoomWatch Room() => node.Status.Room;
    }
}
