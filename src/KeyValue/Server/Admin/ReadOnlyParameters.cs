using System.Net;
using Trefoil.KeyValue.Engine.Effects;
using static Trefoil.KeyValue.Server.Admin.ConfigParameter;
using static Trefoil.KeyValue.Server.Admin.SettingType;

namespace Trefoil.KeyValue.Server.Admin;

/// <summary>Valkey and Redis parameters with a fixed value here. CONFIG SET accepts only that value.</summary>
internal static class ReadOnlyParameters
{
    public static ConfigParameter[] All() =>
        [.. OfNode(), .. Process(), .. Persistence(), .. Cluster(), .. Security().Select(Securing)];

    private static ConfigParameter[] OfNode() =>
    [
        OfNode("appendonly", "appendonly", server => Format(server.Storage is { Log.IsWritten: true })),
        Securing(OfNode("bind", "bind", server => server.Settings.Bind)),
        OfNode("port", "resp_port", server => Format(server.Settings.Port)),
        OfNode("dir", "data_dir", server => server.Settings.Directory),
        OfNode("io-threads", "io_threads", server => Format(server.Threads.Count)),
    ];

    private static ConfigParameter[] Process() =>
    [
        .. Because("Trefoil runs in the foreground. Start it from a service manager",
            Always("daemonize", "no"), Always("pidfile", ""), Always("supervised", "no")),
        .. Because("Trefoil logs to stdout. Redirect it, and see log_format",
            Always("logfile", ""), Always("syslog-enabled", "no")),
        .. Because("Trefoil listens on TCP only. Use bind and resp_port",
            Always("unixsocket", ""), Always("unixsocketgroup", ""), Always("unixsocketperm", "0"),
            Always("rdma-port", "0"), Always("rdma-bind", ""), Always("mptcp", "no"), Always("repl-mptcp", "no")),
        .. Because("Trefoil leaves this to the system. Set it in the service manager or the container",
            Always("oom-score-adj", "no"), Always("socket-mark-id", "0"), Always("bind-source-addr", ""),
            Always("server-cpulist", "", "server_cpulist"), Always("bio-cpulist", "", "bio_cpulist"),
            Always("bgsave-cpulist", "", "bgsave_cpulist"), Always("aof-rewrite-cpulist", "", "aof_rewrite_cpulist")),
        .. Because("A signal always stops the node cleanly. Use SHUTDOWN for its options",
            Always("shutdown-on-sigint", "default"), Always("shutdown-on-sigterm", "default")),
        .. Because("The bounds on the buffers of all clients follow the heap limit. For one client, use "
            + "client-output-buffer-limit and client-query-buffer-limit",
            Always("maxmemory-clients", "0")),
        .. Because("HELLO always names Redis, and INFO has the fields of both servers",
            Always("extended-redis-compatibility", "yes")),
        .. Because("Text is always compared by its bytes", Always("locale-collate", "C")),
        .. Because("Each process hashes with a secret of its own. Start a scan again after a failover",
            Always("hash-seed", "")),
        .. Because("A slow log entry always keeps 32 arguments of 128 bytes",
            Always("slowlog-entry-max-argc", "32"), Always("slowlog-entry-max-string-len", "128")),
    ];

    private static ConfigParameter[] Persistence() =>
    [
        .. Because("The files in data_dir have fixed names. Use 'trefoil kv import' to load another file",
            Always("dbfilename", "dump.rdb"),
            Always("appenddirname", Engine.Persistence.KeyStorageOptions.LogDirectory),
            Always("appendfilename", ""), Always("cluster-config-file", "")),
        .. Because("Snapshots always have a checksum", Always("rdbchecksum", "yes")),
        .. Because("A file or payload of an unknown RDB version is always refused",
            Always("rdb-version-check", "strict")),
        .. Because("Writes go on after a failed snapshot. Watch rdb_last_bgsave_status in INFO",
            Always("stop-writes-on-bgsave-error", "no")),
        .. Because("An unfinished last write is always cut off, and other damage stops the start",
            Always("aof-load-truncated", "yes"), Always("aof-load-corrupt-tail-max-size", "0")),
        .. Because("The WAL has no timestamps. Use 'trefoil backup' to restore to a point in time",
            Always("aof-timestamp-enabled", "no")),
        .. Because("A node that cannot write or apply a record always stops",
            Always("propagation-error-behavior", "panic"), Always("replica-ignore-disk-write-errors", "no")),
    ];

    private static ConfigParameter[] Cluster() =>
    [
        .. Because("Every node is part of a cluster. The setting sharded decides what clients see",
            Always("cluster-enabled", "yes")),
        .. Because("There are 16 databases in standalone mode, and one in a sharded cluster",
            Fixed("databases", server => server.Member.View.IsStandalone ? Format(Tables.Databases) : "1"),
            Always("cluster-databases", "1")),
        .. Because("The cluster assigns replicas. Use seeds to join one, or 'trefoil kv import' to follow a Redis server",
            Always("replicaof", "", "slaveof")),
        .. Because("Nodes log in to each other as nodes, or else as the default user. Use secret or certs_dir",
            Always("primaryuser", "", "masteruser")),
        .. Because("Nodes talk on rpc_port and swim_port. Set those, and their announce_ forms",
            Fixed("cluster-port", server => Format(Self(server)?.Endpoints.SwimPort ?? 0)),
            Always("cluster-announce-bus-port", "0")),
        .. Because("Clients are told one address and port. Use cluster-announce-ip and cluster-announce-port",
            Always("cluster-announce-client-ipv4", ""), Always("cluster-announce-client-ipv6", ""),
            Always("cluster-announce-client-port", "0"), Always("cluster-announce-client-tls-port", "0"),
            Always("cluster-announce-tls-port", "0")),
        .. Because("Nodes are named by ID and address. Use cluster-announce-hostname",
            Always("cluster-announce-human-nodename", "")),
        .. Because(RestartWith("zone"), Fixed("availability-zone", server => Self(server)?.Zone ?? "")),
        .. Because("Shard channels are served whenever reads are. Use cluster-allow-reads-when-down",
            Fixed("cluster-allow-pubsubshard-when-down", server => Format(server.Settings.AllowReadsWhenDown))),
        .. Because("A change of the topology is always on disk before it takes effect",
            Always("cluster-config-save-behavior", "sync")),
    ];

    private static ConfigParameter[] Security() =>
    [
        .. Because("It is yes while bind is a loopback address or a login is required. Set bind or requirepass",
            Fixed("protected-mode", server => Format(server.Guard.NeedsLogin
                || (IPAddress.TryParse(server.Settings.Bind, out var bind) && IPAddress.IsLoopback(bind))))),
        .. Because("The cluster stores its users. Create them with ACL SETUSER or 'trefoil user add'",
            Always("aclfile", "")),
        .. Because("Trefoil has no modules, and no client can change where it writes files",
            Always("enable-module-command", "no"), Always("enable-protected-configs", "no")),
        .. Because("Payloads are always checked in full", Always("sanitize-dump-payload", "yes")),
        .. Because("Keys and values are never logged", Always("hide-user-data-from-log", "yes")),
        .. Because("A replica always keeps the snapshot that it received. Protect data_dir",
            Always("rdb-del-sync-files", "no")),
        .. Because("TLS is turned on for all ports at once. Set certs_dir: see 'trefoil cert init'",
            Fixed("tls-port", server => Format(server.Tls is null ? 0 : server.Settings.Port)),
            Fixed("tls-cluster", server => Format(server.Tls is not null)),
            Fixed("tls-replication", server => Format(server.Tls is not null)),
            Always("tls-cert-file", ""), Always("tls-key-file", ""), Always("tls-key-file-pass", ""),
            Always("tls-ca-cert-file", ""), Always("tls-ca-cert-dir", ""), Always("tls-client-cert-file", ""),
            Always("tls-client-key-file", ""), Always("tls-client-key-file-pass", ""),
            Fixed("tls-auto-reload-interval", server => server.Tls is null ? "0" : "1")),
        .. Because("Redis clients log in with a password or token, not a certificate. Set requirepass or create users",
            Always("tls-auth-clients", "no"), Always("tls-auth-clients-user", "off")),
        .. Because("The system's TLS library chooses these. Configure it instead",
            Always("tls-protocols", ""), Always("tls-ciphers", ""), Always("tls-ciphersuites", ""),
            Always("tls-dh-params-file", ""), Always("tls-prefer-server-ciphers", "no"),
            Always("tls-session-caching", "yes"), Always("tls-session-cache-size", "20480"),
            Always("tls-session-cache-timeout", "300")),
    ];

    private static ConfigParameter OfNode(string name, string key, Func<KeyValueServer, string> get) =>
        Fixed(name, get) with { Key = key, Reason = RestartWith(key) };

    private static ConfigParameter Always(string name, string value, string? alias = null) =>
        Fixed(name, _ => value) with { Default = value, Alias = alias };

    private static ConfigParameter Securing(ConfigParameter row) => row with { ConcernsSecurity = true };

    private static Sharding.NodeRecord? Self(KeyValueServer server) =>
        server.Cluster.Topology.Find(server.Cluster.Self);
}
