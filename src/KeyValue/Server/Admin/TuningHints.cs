using static Trefoil.KeyValue.Server.Admin.ConfigParameter;
using static Trefoil.KeyValue.Server.Admin.SettingType;

namespace Trefoil.KeyValue.Server.Admin;

/// <summary>Parameters that tune internals of Valkey and Redis which Trefoil lacks. None concerns security.</summary>
internal static class TuningHints
{
    public static ConfigParameter[] All() => [.. Process(), .. Memory(), .. Persistence(), .. Replication()];

    private static ConfigParameter[] Process() =>
    [
        .. Because("The log follows log_level and log_format, and goes to stdout",
            Inert("loglevel", OneOf("debug", "verbose", "notice", "warning", "nothing"), "notice"),
            Inert("log-timestamp-format", OneOf("legacy", "iso8601", "milliseconds"), "iso8601"),
            Inert("syslog-ident", AnyText, "trefoil"), Inert("syslog-facility", AnyText, "local0"),
            Inert("always-show-logo", YesNo, "no"), Inert("ignore-warnings", AnyText, ""),
            Inert("crash-log-enabled", YesNo, "yes"), Inert("crash-memcheck-enabled", YesNo, "no")),
        .. Because("Trefoil changes neither the title nor the kernel settings of its process",
            Inert("set-proc-title", YesNo, "no"), Inert("proc-title-template", AnyText, ""),
            Inert("disable-thp", YesNo, "no"), Inert("oom-score-adj-values", AnyText, "0 200 800")),
        .. Because("Housekeeping runs ten times a second, and takes expired keys from a queue",
            Inert("hz", Whole(0), "10"), Inert("dynamic-hz", YesNo, "no"),
            Inert("active-expire-effort", Whole(1, 10), "1")),
        .. Because("The event loops size their queues and batches themselves",
            Inert("tcp-backlog", Whole(0), "511"), Inert("io-threads-do-reads", YesNo, "yes"),
            Inert("max-new-connections-per-cycle", Whole(1, 1000), "10"),
            Inert("max-new-tls-connections-per-cycle", Whole(1, 1000), "1"),
            Inert("prefetch-batch-max-size", Whole(0, 128), "32"), Inert("lookahead", Whole(1), "32"),
            Inert("rdma-rx-size", Size(0), "1048576"), Inert("rdma-completion-vector", Whole(-1), "-1")),
    ];

    private static ConfigParameter[] Memory() =>
    [
        .. Because("Large values and flushed keys are always freed in the background",
            Inert("lazyfree-lazy-expire", YesNo, "yes"), Inert("lazyfree-lazy-eviction", YesNo, "yes"),
            Inert("lazyfree-lazy-server-del", YesNo, "yes"), Inert("lazyfree-lazy-user-del", YesNo, "yes"),
            Inert("lazyfree-lazy-user-flush", YesNo, "yes"),
            Inert("replica-lazy-flush", YesNo, "yes", "slave-lazy-flush")),
        .. Because("Lists are never compressed", Inert("list-compress-depth", Whole(0), "0")),
        .. Because("Trefoil's allocator and indexes pace themselves. Only activedefrag applies",
            Inert("activerehashing", YesNo, "yes"), Inert("jemalloc-bg-thread", YesNo, "no"),
            Inert("active-defrag-cycle-min", Whole(1, 99), "1"), Inert("active-defrag-cycle-max", Whole(1, 99), "25"),
            Inert("active-defrag-cycle-us", Whole(0, 100_000), "500"),
            Inert("active-defrag-ignore-bytes", Size(1), "104857600"),
            Inert("active-defrag-max-scan-fields", Whole(1, long.MaxValue), "1000"),
            Inert("active-defrag-threshold-lower", Whole(0, 1000), "10"),
            Inert("active-defrag-threshold-upper", Whole(0, 1000), "100")),
    ];

    private static ConfigParameter[] Persistence() =>
    [
        .. Because("A snapshot is an uncompressed RDB file, and appendfsync holds while it is written",
            Inert("no-appendfsync-on-rewrite", YesNo, "no"), Inert("aof-use-rdb-preamble", YesNo, "yes"),
            Inert("rdbcompression", YesNo, "no"), Inert("aof-rewrite-incremental-fsync", YesNo, "no"),
            Inert("rdb-save-incremental-fsync", YesNo, "no")),
    ];

    private static ConfigParameter[] Replication() =>
    [
        .. Because("Replicas are always read-only and never evict",
            Inert("replica-read-only", YesNo, "yes", "slave-read-only"),
            Inert("replica-ignore-maxmemory", YesNo, "yes", "slave-ignore-maxmemory")),
        .. Because("A failover always promotes the member of the replica set with the newest log",
            Inert("cluster-replica-validity-factor", Whole(0), "10", "cluster-slave-validity-factor"),
            Inert("cluster-replica-no-failover", YesNo, "no", "cluster-slave-no-failover")),
        .. Because("Sentinel names every in-sync replica by its announce_host and sentinel_data_port",
            Inert("replica-announce-ip", AnyText, "", "slave-announce-ip"),
            Inert("replica-announce-port", Whole(0, 65535), "0", "slave-announce-port"),
            Inert("replica-announced", YesNo, "yes")),
        .. Because("Replication has its own protocol and timing. Only repl-backlog-size applies",
            Inert("repl-ping-replica-period", Whole(1), "10", "repl-ping-slave-period"),
            Inert("repl-timeout", Whole(1), "60"), Inert("repl-backlog-ttl", Whole(0), "3600"),
            Inert("repl-diskless-sync", YesNo, "yes"), Inert("repl-diskless-sync-delay", Whole(0), "5"),
            Inert("repl-diskless-sync-max-replicas", Whole(0), "0"),
            Inert("repl-diskless-load", OneOf("disabled", "on-empty-db", "swapdb", "flush-before-load"), "disabled"),
            Inert("repl-disable-tcp-nodelay", YesNo, "no"), Inert("dual-channel-replication-enabled", YesNo, "no"),
            Inert("replica-full-sync-buffer-limit", Size(0), "0"), Inert("shutdown-timeout", Whole(0), "10")),
        .. Because("Membership, failovers and slot migrations have their own protocols and limits",
            Inert("cluster-blacklist-ttl", Whole(0, long.MaxValue), "60"),
            Inert("cluster-link-sendbuf-limit", Size(0), "0"),
            Inert("cluster-manual-failover-timeout", Whole(1), "5000"),
            Inert("cluster-slot-migration-log-max-len", Whole(0, long.MaxValue), "1000"),
            Inert("slot-migration-max-failover-repl-bytes", Whole(-1, long.MaxValue), "0"),
            Inert("cluster-slot-migration-handoff-max-lag-bytes", Size(0), "1048576"),
            Inert("cluster-slot-migration-write-pause-timeout", Whole(0, long.MaxValue), "10000")),
    ];
}
