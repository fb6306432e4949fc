namespace Trefoil.Admin.Checks;

/// <summary>What a check can find. The manual's list is generated from these fields.</summary>
/// <remarks>Scripts rely on the codes. The texts are Markdown, with links relative to docs/operating.</remarks>
internal sealed record FindingKind(Severity Severity, string Code, string Meaning, string Remedy)
{
    public static readonly FindingKind NodeFailed = new(
        Severity.Error, "node-failed", "The cluster has marked a member as failed.",
        "Start it again, or [replace it](node-lifecycle.md#a-lost-machine).");

    public static readonly FindingKind NodeSilent = new(
        Severity.Error, "node-silent", "A member did not answer the check within 3 s.",
        "Make sure that it runs, and that you can reach the address that it announces.");

    public static readonly FindingKind DiskStalled = new(
        Severity.Error, "disk-stalled", "A write or sync hangs, so the node has given up its roles.",
        "[Check its disk](runbook.md#faults-of-running-nodes). It rejoins by itself.");

    public static readonly FindingKind DiskFull = new(
        Severity.Error, "disk-full", "A node refuses writes for lack of space.",
        "[Delete data or enlarge the disk](limits.md#disk).");

    public static readonly FindingKind LinkDown = new(
        Severity.Error, "link-down", "One running node cannot reach another.",
        "[Check the network](runbook.md#faults-of-running-nodes) in both directions.");

    public static readonly FindingKind StoreDamaged = new(
        Severity.Error, "store-damaged", "A node has found damage in its files.",
        "It [repairs itself](node-lifecycle.md#a-damaged-store) if it can. Otherwise the finding says what is in the way.");

    public static readonly FindingKind NoLeader = new(
        Severity.Error, "no-leader", "Raft has no leader, so there can be no failover.",
        "Start a majority of the voters, or [recover](node-lifecycle.md#a-lost-majority).");

    public static readonly FindingKind ClusterState = new(
        Severity.Error, "cluster-state", "A member reports that it cannot serve all keys.",
        "The other findings name the cause.");

    public static readonly FindingKind MapDiffers = new(
        Severity.Error, "map-differs", "Two members disagree about the owners of slots.",
        "If it lasts, look for a network partition in that node's log.");

    public static readonly FindingKind SlotsUncovered = new(
        Severity.Error, "slots-uncovered", "Some hash slots have no owner.",
        "A managed cluster assigns them itself. Otherwise use `CLUSTER ADDSLOTSRANGE`.");

    public static readonly FindingKind KeysUnowned = new(
        Severity.Error, "keys-unowned", "A member holds keys of slots that it does not own, which no client can read.",
        "See [loading a dump file](durability.md#loading-a-dump-file).");

    public static readonly FindingKind ElectionWaits = new(
        Severity.Error, "election-waits",
        "A shard has no primary, because only an absent member may have all its writes.",
        "Start that member, or [accept the loss](durability.md#after-a-power-failure-with-received).");

    public static readonly FindingKind Unavailable = new(
        Severity.Error, "MODEL-unavailable", "Some ranges have no copy on a running node.",
        "Start the nodes that are down. Forgetting them loses those ranges.");

    public static readonly FindingKind ShardsOffline = new(
        Severity.Error, "shards-offline", "An operator has set time-series shards offline.",
        "Run `trefoil ts set-shards active` for them, or change the cluster file.");

    public static readonly FindingKind ShardStatesDiffer = new(
        Severity.Error, "shard-states-differ", "The nodes of a static cluster disagree about the states of shards.",
        "Give all nodes the same cluster file.");

    public static readonly FindingKind CopyIncomplete = new(
        Severity.Warning, "copy-incomplete", "A node is still copying data.",
        "Stop no other node until `trefoil cluster check --wait` has ended.");

    public static readonly FindingKind CopyStuck = new(
        Severity.Warning, "copy-stuck", "A node lacks a copy, and makes no progress.",
        "Remove [the obstacle](recovery.md#watching) that the finding names.");

    public static readonly FindingKind UnderReplicated = new(
        Severity.Warning, "MODEL-under-replicated", "Some data has fewer copies than it should.",
        "Start the nodes that are down, or forget them. The cluster then makes the copies.");

    public static readonly FindingKind ReplicaBehind = new(
        Severity.Warning, "replica-behind", "A replica has not caught up, so it cannot take over.", "Wait for it.");

    public static readonly FindingKind NoReplica = new(
        Severity.Warning, "no-replica", "A primary has no replica.", "Add a node.");

    public static readonly FindingKind OneReplica = new(
        Severity.Warning, "one-replica", "A shard has two copies and needs both, so the loss of either stops its writes.",
        "Add a replica, or [let a primary go on alone](consistency.md#writes-of-keys).");

    public static readonly FindingKind SingleCopy = new(
        Severity.Warning, "single-copy",
        "By the cluster's settings, a write is acknowledged when one node has it, and can be lost with that node.",
        "Use quorum replication and more than one replica, or accept the risk.");

    public static readonly FindingKind WritesUnsynced = new(
        Severity.Warning, "writes-unsynced",
        "By the cluster's settings, keys are acknowledged before they are on disk, so a power failure can lose them.",
        "Return to [durable writes](durability.md#trading-durability-for-speed), or accept the risk.");

    public static readonly FindingKind StaleReads = new(
        Severity.Warning, "stale-reads",
        "A node has `stale_reads`, so clients that ignore the mark can get old claims and points.",
        "Remove [the setting](consistency.md#reads-of-claims-and-points), or accept the risk.");

    public static readonly FindingKind ReadsUnconfirmed = new(
        Severity.Warning, "reads-unconfirmed",
        "A node trusts its clock: `confirm_reads` is false, or is set in a mode without it.",
        "Remove the setting, unless the machine is [never paused](consistency.md#paused-virtual-machines).");

    public static readonly FindingKind TwoNodes = new(
        Severity.Warning, "two-nodes", "Two nodes have one Raft voter, and neither serves keys without it.",
        "Add a third node.");

    public static readonly FindingKind SameZone = new(
        Severity.Warning, "same-zone", "Several copies of a shard are in one zone.",
        "Add a node in another [zone](choosing.md#zones).");

    public static readonly FindingKind NodeSuspected = new(
        Severity.Warning, "node-suspected", "Other nodes have not heard from a member recently.",
        "If it recurs, check that machine's load and network.");

    public static readonly FindingKind VotersAway = new(
        Severity.Warning, "voters-away", "Some Raft voters are unreachable.",
        "Start or replace them before another one fails.");

    public static readonly FindingKind FewVoters = new(
        Severity.Warning, "few-voters", "There are fewer Raft voters than this many nodes should have.",
        "Wait. The cluster adds them.");

    public static readonly FindingKind TopologyLags = new(
        Severity.Warning, "topology-lags", "A member has an older topology than the others.",
        "If it lasts, read that node's log.");

    public static readonly FindingKind VersionLags = new(
        Severity.Warning, "version-lags", "The nodes run different releases.", "Finish the [upgrade](upgrading.md).");

    public static readonly FindingKind MembersMissing = new(
        Severity.Warning, "members-missing", "A node has not opened the ports for all its shards.",
        "Free the [port](sharding.md#ports) that its log names.");

    public static readonly FindingKind ShardsMissing = new(
        Severity.Warning, "shards-missing", "The nodes cannot hold as many shards as the setting `shards` asks for.",
        "Add a node.");

    public static readonly FindingKind SlotsOpen = new(
        Severity.Warning, "slots-open", "Slots are marked as migrating or importing.",
        "If no migration is running, use `redis-cli --cluster fix`.");

    public static readonly FindingKind MigrationFailed = new(
        Severity.Warning, "migration-failed", "A migration has failed, and its source has kept the slots.",
        "Remove the cause that the finding names, and try again.");

    public static readonly FindingKind SwitchUnfinished = new(
        Severity.Warning, "switch-unfinished", "The switch to sharded mode has not finished.",
        "[Wait for it, or cancel it](managed-clusters.md#switching-to-sharded).");

    public static readonly FindingKind RestoreUnfinished = new(
        Severity.Error, "restore-unfinished", "A restore has begun and not ended, so its models serve no clients.",
        "If it has stopped, repeat the same `trefoil backup restore` command, or give it up with `--abandon`.");

    public static readonly FindingKind WritesMayBeLost = new(
        Severity.Warning, "writes-may-be-lost",
        "A shard may have elected a primary that lacked acknowledged writes. It is an error if a node can prove that.",
        "[Compare the newest writes](durability.md#after-a-power-failure-with-received) with their source, or "
        + "[restore the discarded ones](node-lifecycle.md#an-old-or-copied-directory).");

    public static readonly FindingKind NodeUnready = new(
        Severity.Warning, "node-unready", "A running node fails its readiness check.",
        "If it lasts, remove the cause that the finding names.");

    public static readonly FindingKind NodeLags = new(
        Severity.Warning, "node-lags", "A running node has lacked acknowledged writes for over 5 s.",
        "If it lasts, check that machine's load, disk and network.");

    public static readonly FindingKind ClockWrong = new(
        Severity.Warning, "clock-wrong", "A node's clock differs from its peers', or no peer has confirmed it.",
        "[Set the clock](node-lifecycle.md#a-wrong-clock).");

    public static readonly FindingKind CertificateEnding = new(
        Severity.Warning, "certificate-ending", "A node's certificate, or that of its CA, ends within 30 days.",
        "[Renew it](security.md#certificates).");

    public static readonly FindingKind QueryFailing = new(
        Severity.Warning, "continuous-query-failing", "The last run of a continuous query has failed.",
        "Remove the cause that the finding names, or drop the query.");

    public static readonly FindingKind ArchiveBehind = new(
        Severity.Warning, "archive-behind", "The archive ends over 5 minutes ago, or has a gap after the last backup.",
        "Read the archiver's log. Nodes forget an archiver that you have stopped when they restart.");

    public static readonly FindingKind StandbyBehind = new(
        Severity.Warning, "standby-behind", "A standby is over 60 s behind its source.",
        "[Check the follower, the source and its archiver](runbook.md#trefoilstandbylag).");

    public static readonly FindingKind StandbyStopped = new(
        Severity.Warning, "standby-stopped", "The follower has stopped, for example at a gap or a damaged segment.",
        "[Remove the cause](runbook.md#trefoilstandbystopped) that the finding names.");

    public static readonly FindingKind StandbyCopying = new(
        Severity.Warning, "standby-copying", "A new standby has not finished its first copy, and serves no reads.",
        "Keep `trefoil standby follow` running.");

    public static readonly FindingKind ClusterSealed = new(
        Severity.Warning, "cluster-sealed",
        "The cluster takes no writes, because its standby takes over or has done so.",
        "[Finish the switchover](runbook.md#trefoilclustersealed), or use the promoted cluster.");

    public static readonly FindingKind UserWithheld = new(
        Severity.Warning, "user-withheld",
        "A standby holds back its source's change of a user, which would end the follower's login.",
        "Let the follower log in as an administrator that the source has. A promotion applies the change too.");

    public static readonly FindingKind SettingsDiffer = new(
        Severity.Warning, "settings-differ", "A failover would change a setting of a standalone cluster.",
        "[Set it for all nodes](managed-clusters.md#settings).");

    public static readonly FindingKind TypeConflict = new(
        Severity.Warning, "type-conflict", "Nodes have accepted two types for a field of a time series.",
        "[Copy the measurement with one type](../guides/time-series.md#conflicting-types), and drop the original.");

    public static readonly FindingKind ShardsReadOnly = new(
        Severity.Warning, "shards-read-only", "An operator has made time-series shards read-only.",
        "Run `trefoil ts set-shards active` for them, or change the cluster file.");

    public static readonly FindingKind MigrationRuns = new(
        Severity.Note, "migration-runs", "Slots are moving.", "`trefoil cluster status` shows the progress.");

    public static readonly FindingKind Draining = new(
        Severity.Note, "draining", "A node is being drained.",
        "[Remove it](node-lifecycle.md#removing-a-node) afterwards.");

    public static readonly FindingKind Uneven = new(
        Severity.Note, "uneven", "A primary of a manual cluster is over 10 % away from an even share of the slots.",
        "Run `trefoil cluster rebalance`.");
}
