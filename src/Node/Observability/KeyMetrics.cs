using Trefoil.Http;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Server;
using Trefoil.Node.Context;
using Trefoil.Sharding;

namespace Trefoil.Node.Observability;

/// <summary>The metrics of keys and commands, summed over the key members. They are absent during recovery.</summary>
internal static class KeyMetrics
{
    private const string Prefix = "trefoil_keys";

    public static void Register(MetricRegistry metrics, NodeContext node)
    {
        metrics.Gauge(Prefix, "Keys on this node, as a primary or a replica.", Sum(keys => keys.Store.Count));
        metrics.Gauge(
            Prefix + "_is_primary", "1 if this node is the primary of a shard with slots.",
            () => node.Probes.Keys?.Cluster is { } cluster ? Math.Sign(cluster.Topology.SlotsOn(cluster.Self)) : null);
        metrics.Gauge(Prefix + "_memory_bytes", "Memory that counts against maxmemory.", Sum(keys => keys.Memory.Used));
        metrics.Gauge(Prefix + "_allocator_resident_bytes", "Native memory of the keys, with holes and free pages.",
            () => node.Probes.Keys is null ? null : SlabHeap.ResidentBytes);
        metrics.Gauge(
            Prefix + "_max_memory_bytes", "maxmemory; 0 if unlimited.", () => node.Probes.Keys?.Settings.MaxMemory);
        metrics.Counter(
            Prefix + "_evicted_total", "Keys evicted because of maxmemory.", Sum(keys => keys.Store.EvictedCount));
        metrics.Counter(Prefix + "_expired_total", "Keys that expired.", Sum(keys => keys.Store.ExpiredCount));
        metrics.Counter(Prefix + "_hits_total", "Reads that found their key.", Sum(keys => keys.Store.Hits));
        metrics.Counter(Prefix + "_misses_total", "Reads that did not find their key.", Sum(keys => keys.Store.Misses));
        metrics.Gauge(Prefix + "_clients", "Connections to the RESP port.", Sum(keys => keys.Clients.Count));
        metrics.Gauge(
            Prefix + "_relayed_clients", "Connections that this node passes on to the primary, in standalone mode.",
            () => node.Probes.Keys?.Primary.Count(RouteState.Outgoing));
        metrics.Gauge(
            Prefix + "_waiting_clients", "New connections that wait for a primary, in standalone mode.",
            () => node.Probes.Keys?.Primary.Count(RouteState.Waiting));
        metrics.Counter(
            Prefix + "_rejected_connections_total", "Connections refused by the RESP port.",
            Sum(keys => keys.Statistics.RejectedConnections.Value));
        metrics.Counter(
            Prefix + "_output_overflows_total", "Clients closed for their unread output.",
            Sum(keys => keys.Statistics.EvictedClients.Value + keys.Statistics.OutputLimitDisconnections.Value));
        metrics.Counter(
            "trefoil_commands_total", "Commands run. Except for get and set, a command is absent until its first call.",
            ["command"],
            () => from keys in node.Probes.AllKeys
                  from spec in keys.Table.All
                  let calls = keys.Statistics.Of(spec).Calls
                  where calls > 0 || spec.Name is "get" or "set"
                  group calls by spec.Name into command
                  select new Reading(command.Sum(), command.Key));
        metrics.Counter(
            "trefoil_command_errors_total", "Error replies other than redirects.", Errors(areRedirects: false));
        metrics.Counter("trefoil_command_redirects_total", "MOVED and ASK replies.", Errors(areRedirects: true));
        metrics.Durations(
            "trefoil_command_duration_seconds",
            "Time to run a data or pub/sub command, without waiting for the WAL sync, replicas or a blocked key.", [],
            () => node.Probes.Keys is null ? []
                : [new(Timings.Sum(node.Probes.AllKeys.Select(keys => keys.Statistics.Durations)))]);

        Func<long?> Sum(Func<KeyValueServer, long> read) =>
            () => node.Probes.Keys is null ? null : node.Probes.AllKeys.Sum(read);

        Func<long?> Errors(bool areRedirects) => Sum(keys => keys.Statistics.Errors
            .Where(error => (error.Key is "MOVED" or "ASK") == areRedirects).Sum(error => error.Value));
    }
}
