namespace Trefoil.KeyValue.Commands;

/// <summary>What this server leaves out of Valkey's commands, and what to do instead: the end of the error.</summary>
/// <remarks>
/// The error begins like that for any unknown command, because clients that can do without look for exactly that. Such commands are not in
/// COMMAND either, and void a transaction that would queue them.
/// </remarks>
internal static class Unserved
{
    public const string Detaching =
        "A replica cannot become an empty primary in place. Send it CLUSTER RESET, then CLUSTER MEET";

    /// <summary>Rows of the command table that have no handler, by reason.</summary>
    public static IReadOnlyList<(string Reason, string[] Names)> Commands { get; } =
    [
        ("Trefoil has no modules. Use Lua scripts or FUNCTION LOAD", ["module|load", "module|loadex", "module|unload"]),
        ("Redis servers cannot replicate from Trefoil. Use 'trefoil kv export', with --follow for a live copy, or SYNC",
            ["psync", "replconf"]),
        ("It is internal to Valkey's slot migration. Use CLUSTER MIGRATESLOTS", ["cluster|syncslots"]),
    ];

    /// <summary>Forms of served commands that are refused.</summary>
    public static IReadOnlyList<(string Form, string Reason)> Options { get; } =
    [
        ("CLUSTER REPLICATE NO ONE, on a replica", Detaching),
    ];

    /// <summary>Subcommands of DEBUG that have no meaning here, by reason.</summary>
    public static IReadOnlyList<(string Reason, string[] Names)> Debug { get; } =
    [
        ("no command crashes or restarts a node. Send its process a signal",
            ["ASSERT", "CRASH-AND-RECOVER", "LEAK", "OOM", "PANIC", "RESTART", "SEGFAULT"]),
        ("Trefoil has other data structures. Use DEBUG OBJECT, MEMORY USAGE and MEMORY STATS",
        [
            "CLIENT-ENFORCE-REPLY-LIST", "CLIENT-EVICTION", "DICT-RESIZING", "HASHTABLE-CAN-ABORT-SHRINK", "HTSTATS",
            "HTSTATS-KEY", "LISTPACK", "MALLCTL", "MALLCTL-STR", "QUICKLIST", "REPLYBUFFER", "SDSLEN", "STRUCTSIZE",
        ]),
        ("Trefoil has its own log and protocols. Use 'trefoil sim' to inject faults",
        [
            "AOF-FLUSH-SLEEP", "CHANGE-REPL-ID", "CLOSE-CLUSTER-LINK-ON-PACKET-DROP", "CLUSTERLINK",
            "DELAY-RDB-CLIENT-FREE-SECOND", "DISABLE-CLUSTER-RANDOM-PING", "DISABLE-CLUSTER-RECONNECTION",
            "DROP-CLUSTER-PACKET-FILTER", "PAUSE-AFTER-FORK", "REPLICATE", "SLOTMIGRATION",
        ]),
        ("keys are created only by write commands. Use a script or valkey-benchmark", ["POPULATE"]),
        ("checksums are always checked", ["SET-SKIP-CHECKSUM-VALIDATION"]),
        ("CONFIG REWRITE stores only what CONFIG SET changed", ["CONFIG-REWRITE-FORCE-ALL"]),
        ("the pattern matcher has no self-test. Try a pattern with KEYS", ["STRINGMATCH-LEN", "STRINGMATCH-TEST"]),
    ];

    public static string? DebugReason(string name) =>
        Debug.FirstOrDefault(group => group.Names.Contains(name, StringComparer.OrdinalIgnoreCase)).Reason;

    /// <summary>Null for a command that is merely unknown.</summary>
    public static string? Reason(CommandSpec spec) =>
        Commands.FirstOrDefault(group => group.Names.Contains(spec.Name)).Reason;
}
