using System.Collections.Frozen;

namespace Trefoil.KeyValue.Server;

/// <summary>What release 0.1.0 accepts in the file of CONFIG REWRITE. It refuses to start on anything else.</summary>
internal static class FirstReleaseSettings
{
    /// <summary>Parameters that have no effect in any release are left out, since their ranges differ.</summary>
    private static readonly FrozenSet<string> Names = Split("""
        maxclients timeout tcp-keepalive proto-max-bulk-len client-query-buffer-limit client-output-buffer-limit
        cluster-require-full-coverage cluster-allow-reads-when-down save auto-aof-rewrite-percentage
        auto-aof-rewrite-min-size appendfsync repl-backlog-size requirepass maxmemory maxmemory-policy
        maxmemory-samples maxmemory-eviction-tenacity lfu-log-factor lfu-decay-time slowlog-log-slower-than
        slowlog-max-len latency-monitor-threshold latency-tracking latency-tracking-info-percentiles
        min-replicas-to-write min-slaves-to-write min-replicas-max-lag min-slaves-max-lag replica-serve-stale-data
        slave-serve-stale-data cluster-announce-ip cluster-announce-hostname cluster-preferred-endpoint-type
        notify-keyspace-events activedefrag cluster-allow-replica-migration
        """);

    /// <summary>Numbers that it limits to 32 bits.</summary>
    private static readonly FrozenSet<string> SmallNumbers = Split("""
        cluster-node-timeout cluster-migration-barrier hash-max-listpack-entries hash-max-listpack-value
        hash-max-ziplist-entries hash-max-ziplist-value list-max-listpack-size set-max-intset-entries
        zset-max-listpack-entries zset-max-listpack-value stream-node-max-entries busy-reply-threshold
        tracking-table-max-keys
        """);

    public static bool Accepts(string name, string value) =>
        Names.Contains(name) || (SmallNumbers.Contains(name) && int.TryParse(value, null, out _));

    private static FrozenSet<string> Split(string names) => [.. names.ReplaceLineEndings(" ").Split(' ')];
}
