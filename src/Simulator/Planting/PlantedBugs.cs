namespace Trefoil.Simulator.Planting;

/// <summary>The table of planted bugs, as in docs/reference/planted-bugs.md. Each is switched on alone, and must be found.</summary>
internal static class PlantedBugs
{
    /// <summary>All of them.</summary>
    public static IReadOnlyList<PlantedBug> All { get; } =
    [
        new("skip-fsync", "contents are said to be durable without asking the disk", "disk of the control plane", "`SimulatedNode`: a start refuses the disk, or `ShardOracle`", 10, 2) { Plant = _ => new DiskBugs.NoSync() },
        new("rename-without-directory-fsync", "a file is renamed and its directory not synced", "disk of the control plane", "`Oracles`: a member knows that it is one", 10, 1) { Plant = _ => new DiskBugs.NoDirectorySync() },
        new("ballot-not-saved", "a vote leaves before it is on the disk", "disk of Raft", "`SimulatedNode`: a start refuses a log that is ahead of its ballot", 10, 1) { Plant = _ => new ConsensusBugs.BallotNotSaved() },
        new("vote-twice", "a vote is forgotten by a restart, and can be given twice in a term", "start of a process", "`ClusterHistory`: votes outlive a process", 10, 6) { Plant = _ => new ConsensusBugs.VotesAgain() },
        new("refused-votes-count", "an election is won by refusals: a quorum less than a majority",
            "messages of Raft, in scenario `disks`", "`ClusterHistory`: one vote per term, leader completeness", 60, 20)
        {
            Plant = _ => new ConsensusBugs.RefusedVotesCount(),
            Scenario = "disks",
        },
        new("entries-not-saved", "entries are acknowledged and never written", "disk of Raft", "`ClusterHistory`: leader completeness", 10, 2) { Plant = _ => new ConsensusBugs.EntriesNotSaved() },
        new("answer-before-write", "messages leave before what they acknowledge is written",
            "control driver, in scenario `founding`", "`ClusterHistory`, `Oracles`: absorption", 80, 20)
        {
            Plant = _ => new ConsensusBugs.AnswersBeforeWriting(),
            Scenario = "founding",
        },
        new("old-term-by-counting", "a leader commits an entry of an earlier term because a majority holds it", "messages of Raft", "`ClusterHistory`: the commit index rises to an entry of the leader's term", 40, 11) { Plant = world => new ConsensusBugs.EarlierTermsByCounting(world) },
        new("offer-not-saved", "a node offers itself to a cluster and does not write it down", "disk of the control plane", "`Oracles`: absorption", 10, 1) { Plant = _ => new ControlBugs.OfferNotSaved() },
        new("member-id-again", "a join is given a Raft member id that was used before", "answer to a join", "`Oracles`: a member id is taken up once", 10, 1) { Plant = _ => new ControlBugs.MemberIdAgain() },
        new("delta-lost", "a command that comes as a delta only advances the version", "inbox of the control plane", "`ClusterHistory`: one topology per version", 10, 1) { Plant = _ => new ControlBugs.DeltaLost() },
        new("lease-from-answer", "a lease is counted from its answer", "control driver", "`LeaseOracle`: a lease counts from its question", 10, 1) { Plant = world => new ControlBugs.LeaseFromTheAnswer(world) },
        new("lease-too-long", "a lease is believed for three seconds too long", "control driver", "`LeaseOracle`", 10, 1) { Plant = _ => new ControlBugs.LeaseTooLong() },
        new("no-incarnation", "news of a member counts whatever incarnation it names, so that nobody can refute", "inbox of SWIM", "`Healing`: SWIM's live members are those that run", 10, 1) { Plant = _ => new MembershipBugs.NoIncarnation() },
        new("forgotten-forget", "SWIM is not told whom FORGET removed", "control driver", "`MembershipOracle`: nobody believes in whom its topology removed", 10, 1) { Plant = _ => new MembershipBugs.ForgottenForget() },
        new("snapshot-cut", "the last part of a replica's snapshot is cut short", "messages of replication", "`Healing`: copies are level after healing", 10, 4) { Plant = _ => new ReplicationBugs.SnapshotCutShort() },
        new("thaw-by-clock", "a source lets its clients in again by its clock", "slots", "`CopyOracle`: one server per slot", 10, 10) { Plant = world => new MigrationBugs.ThawByClock(world) },
        new("no-freeze", "slots are not frozen before they change hands", "slots", "`CopyOracle`: one server per slot", 24, 10) { Plant = _ => new MigrationBugs.NoFreeze() },
        new("no-changes", "what is written after a slot was copied does not follow it", "slots", "`RegisterHistory`, `Collection`", 30, 12) { Plant = _ => new MigrationBugs.NoChanges() },
        new("complete-in-another-epoch", "what one attempt copied is taken for the next one's",
            "slots, in scenario `moves`", "`RegisterHistory`, `Collection`", 20, 14)
        {
            Plant = _ => new MigrationBugs.CompletionInAnotherEpoch(),
            Scenario = "moves",
        },
        new("complete-too-early", "a target completes with what it alone holds", "migration driver", "`ShardOracle`: an acknowledged record is held by as many as the mode asks for", 20, 4) { Plant = _ => new MigrationBugs.CompletionTooEarly() },
        new("no-clean-up", "nobody empties the slots that it gave away", "slots", "`CopyOracle`: keys are where their slot is owned", 10, 2) { Plant = _ => new MigrationBugs.NoCleanUp() },
        new("key-fsync-skipped", "the keys' log is said to be durable without asking the disk", "disk of the engine", "`ShardOracle`: what was said to be held is there after a crash", 40, 14) { Plant = _ => new KeyBugs.NoSync() },
        new("answer-before-wal", "records are acknowledged while they are in a buffer of the process",
            "disk of the engine, in scenario `disks`",
            "`ShardOracle`: what was said to be held is there after a crash", 60, 40)
        {
            Plant = _ => new KeyBugs.WritesBehind(),
            Scenario = "disks",
        },
        new("last-group-dropped", "a recovery takes the last group of the log for a torn one", "disk of the engine", "`ShardOracle`: what was said to be held is there after a crash", 10, 2) { Plant = _ => new KeyBugs.LastGroupDropped() },
        new("stale-route", "who loses slots goes by the old map for two seconds", "map of the engine", "`CopyOracle`: one server per slot", 10, 2) { Plant = world => new KeyBugs.StaleRoute(world) },
        new("expired-on-copy", "a copy removes keys when its own clock says so", "log of a copy", "`CopyOracle`: copies at one record are equal", 10, 4) { Plant = _ => new KeyBugs.ExpiresOnCopies() },
        new("applied-twice", "the first records after a restart are applied twice", "log of a copy", "`CopyOracle`: copies at one record are equal", 10, 4) { Plant = _ => new KeyBugs.AppliedTwice() },
        new("half-a-transaction", "of a record that sets two keys a copy takes the first", "log of a copy", "`CopyOracle`: copies at one record are equal", 10, 6) { Plant = _ => new KeyBugs.HalfATransaction() },
        new("raft-snapshot-cut", "the last chunk of Raft's snapshot is cut short", "messages of Raft", "`Healing`: every cluster converges", 40, 26) { Plant = _ => new ConsensusBugs.SnapshotCutShort() },
        new("answer-at-once", "a primary's own copy of a record is enough", "replica driver", "`ShardOracle`: an acknowledged record is held by as many as the mode asks for", 10, 4) { Plant = world => new ReplicationBugs.AnswersAtOnce(world) },
        new("quorum-less-one", "one copy less than a quorum is enough", "replica driver", "`ShardOracle`: an acknowledged record is held by as many as the mode asks for", 10, 4) { Plant = world => new ReplicationBugs.OneLess(world) },
        new("counts-the-living", "a quorum of those members is enough that were heard of lately",
            "replica driver, in scenario `partitions`",
            "`ShardOracle`: an acknowledged record is held by as many as the mode asks for", 30, 7)
        {
            Plant = world => new ReplicationBugs.CountsTheLiving(world),
            Scenario = "partitions",
        },
        new("lower-epoch", "a member that is fenced goes on to take records of the lower epoch", "replica driver", "`Healing`: every primary answers after healing", 10, 10) { Plant = _ => new ReplicationBugs.NotFenced() },
        new("deposed-answers", "replies of a term that is over leave all the same",
            "connections, in scenario `partitions`",
            "`RegisterHistory`, `Collection`", 260, 142)
        {
            Plant = _ => new KeyBugs.AnswersWhenDeposed(),
            Scenario = "partitions",
        },
        new("copied-unlocked", "a slot is copied while commands run in it", "slots, in scenario `moves`",
            "`RegisterHistory`, `Collection`", 200, 182)
        {
            Plant = _ => new MigrationBugs.CopiedUnlocked(),
            Scenario = "moves",
        },
        new("read-without-lease", "a lease is never looked at again once it was given", "gate", "`CopyOracle`: one server per shard", 140, 74) { Plant = _ => new KeyBugs.LeaseNotAsked() },
        new("split-off-by-one", "who hears of a split of a range puts the border one key too far", "inbox of the control plane", "`ClusterHistory`: one topology per version", 40, 3) { Plant = _ => new RangeBugs.SplitOffByOne() },
        new("barrier-asks-too-few", "a read barrier counts an owner that it has not heard from",
            "polls of the read barriers, in scenario `reads`", "`ReadOracle`: a read sees all earlier quorum writes", 10, 1)
        {
            Plant = _ => new BarrierBugs.AsksTooFew(),
            Scenario = "reads",
        },
        new("owners-not-fenced", "reads, writes and the leader do not wait for a change of owners",
            "map versions and the leader, in scenario `reads`", "`ReadOracle`: a read sees all earlier quorum writes", 60, 1)
        {
            Plant = _ => new BarrierBugs.OwnersNotFenced(),
            Scenario = "reads",
        },
        new("refused-change-applied", "a node applies a change of the schema that it has refused",
            "the coordinator, in scenario `schema`", "`ReadOracle`: no acknowledged point is hidden", 20, 17)
        {
            Plant = _ => new SchemaBugs.AppliesRefused(),
            Scenario = "schema",
        },
        new("deletion-forgotten-early", "a node forgets deletions that an absent member lacks",
            "the schema's position, in scenario `schema`", "`ReadOracle`: nothing deleted returns", 20, 15)
        {
            Plant = _ => new SchemaBugs.ForgetsEarly(),
            Scenario = "schema",
        },
        new("schema-unconfirmed", "a read is planned with a schema that lacks an answered change",
            "the coordinator, in scenario `schema`", "`SchemaOracle`: a coordinator has every acknowledged policy", 20, 2)
        {
            Plant = _ => new SchemaBugs.PlansUnconfirmed(),
            Scenario = "schema",
        },
        new("later-claim-loses", "a claim from a clock that is behind loses to an acknowledged one",
            "the coordinator, in scenario `skew`", "`OrderOracle`: a later write has a later time", 10, 3)
        {
            Plant = _ => new BarrierBugs.KeepsEarlyTime(),
            Scenario = "skew",
        },
        new("founds-again", "an empty node founds a cluster although members call its address",
            "inbox of the control plane, in scenario `founders`", "`ClusterLifecycle`: a cluster is founded once", 10, 1)
        {
            Plant = _ => new ControlBugs.CallsIgnored(),
            Scenario = "founders",
        },
        new("reads-trust-clock", "a primary answers reads without asking a replica",
            "serving gate, in scenario `stopped-clocks`", "`RegisterHistory`: each key is linearizable", 60, 49)
        {
            Plant = _ => new ReplicationBugs.TrustsClock(),
            Scenario = "stopped-clocks",
        },
        new("claim-before-sync", "an owner acknowledges a claim that its disk can still lose",
            "disk of the assertions, in scenario `ranges`",
            "`SimulatedClaims`: what an owner said it keeps is there after a crash", 40, 35)
        {
            Plant = _ => new RangeBugs.ClaimsNotSynced(),
            Scenario = "ranges",
        },
        new("hint-before-sync", "a member says that it keeps a write for another one, and its disk can still lose it",
            "disk of the hints, in scenario `ranges`",
            "`SimulatedNode`: a start refuses the disk, or `SimulatedHints`", 40, 14)
        {
            Plant = _ => new RangeBugs.HintsNotSynced(),
            Scenario = "ranges",
        },
        new("hint-thrown-away", "a write that was kept for a member is thrown away when the call that brings it times out", "driver of the hints", "`SimulatedHints`: a kept write is given up once its member has it", 40, 15) { Plant = _ => new RangeBugs.HintsThrownAway() },
        new("point-before-sync", "an owner acknowledges points that its disk can still lose", "disk of the points", "`PointOracle`: what a node keeps is there after a crash", 40, 37) { Plant = _ => new PointBugs.PointsNotSynced() },
        new("point-hint-as-copy", "points that are kept for an owner count as its copy, where a quorum or all is asked for", "driver of writes", "`PointOracle`: an acknowledged point is with as many owners as its level asks for", 40, 7) { Plant = _ => new PointBugs.HintsAreCopies() },
        new("point-hint-dropped", "points that were kept for a node are dropped when the call that brings them fails", "driver of the hints", "`PointOracle`: a hint is given up once its node has the points", 40, 2) { Plant = _ => new PointBugs.HintsDropped() },
        new("point-version-of-receiver", "points count from when they came to a node", "store of the points", "`PointOracle`: what a node keeps is there after a crash, owners are equal", 40, 7) { Plant = _ => new PointBugs.VersionOfTheReceiver() },
        new("point-window-skipped", "owners never compare the last window of a shard", "driver of comparisons", "`PointOracle`: owners are equal after healing", 40, 37) { Plant = _ => new PointBugs.WindowSkipped() },
        new("point-dropped-early", "a former owner drops a shard before the owners have its points",
            "driver of comparisons, in scenario `operations`",
            "`PointOracle`: a shard is dropped once its owners have it", 10, 1)
        {
            Plant = _ => new PointBugs.DroppedEarly(),
            Scenario = "operations",
        },
        new("point-orphan-dropped", "hints for a removed node are deleted, and not sent to the current owners",
            "routes of the hints, in scenario `operations`", "`PointOracle`: every hint is delivered", 10, 1)
        {
            Plant = _ => new PointBugs.OrphansDropped(),
            Scenario = "operations",
        },
        new("parts-logged-apart", "the parts of a command over several slots are logged as separate records",
            "log of the keys, in scenario `standalone`", "`AtomicityOracle`: no node holds a part of a command", 10, 1)
        {
            Plant = _ => new KeyBugs.PartsLoggedApart(),
            Scenario = "standalone",
        },
        new("no-witness-rule", "a member that lost unsynced records in a power failure counts in an election",
            "inbox of the control plane, in scenario `outages`", "`ShardOracle`: an epoch begins with all that was acknowledged", 10, 1)
        {
            Plant = _ => new ControlBugs.EveryoneIsAWitness(),
            Scenario = "outages",
        },
        new("hang-ignored", "a primary whose disk hangs keeps its lease", "inbox of the control plane, in scenario `outages`",
            "`Outages`: keys are written again within 5 s", 10, 5)
        {
            Plant = _ => new ControlBugs.HangIgnored(),
            Scenario = "outages",
        },
        new("promise-broken", "a replica reports to an election while its promise holds",
            "replica driver, in scenario `partitions`", "`LeaseOracle`", 60, 10)
        {
            Plant = _ => new ReplicationBugs.PromiseBroken(),
            Scenario = "partitions",
        },
        new("promises-ignored", "a primary answers reads after its replicas' promises have ended",
            "replica driver, in scenario `partitions`", "`LeaseOracle`", 60, 10)
        {
            Plant = _ => new ReplicationBugs.PromisesIgnored(),
            Scenario = "partitions",
        },
        new("lease-as-promise", "the leader's promise is believed for as long as its lease",
            "control driver, in scenario `partitions`", "`LeaseOracle`", 60, 10)
        {
            Plant = _ => new ControlBugs.LeaseAsPromise(),
            Scenario = "partitions",
        },
        new("report-before-fence", "a member's position goes to an election before its log is fenced",
            "round of replication, in scenario `partitions`", "`LeaseOracle`", 60, 10)
        {
            Plant = _ => new ReplicationBugs.ReportBeforeFence(),
            Scenario = "partitions",
        },
        new("resend-unknown", "a relay resends input whose outcome is unknown", "relay, in scenario `relay`",
            "`RegisterHistory`, `Collection`", 60, 28)
        {
            Plant = _ => new RelayBugs.ResendsUnknown(),
            Scenario = "relay",
        },
        new("run-twice", "a new primary has lost its receipts, and runs an unanswered command again",
            "log of a replica, in scenario `relay`", "`PipelineWorkload`, `Collection`", 60, 1)
        {
            Plant = _ => new RelayBugs.RunsTwice(),
            Scenario = "relay",
        },
        new("read-after-later-write", "a new primary repeats a read of a pipeline whose later write has survived",
            "log of a replica, in scenario `relay`", "`PipelineWorkload`", 60, 4)
        {
            Plant = _ => new RelayBugs.RepeatsReads(),
            Scenario = "relay",
        },
        new("rewind-too-far", "a diverged replica also drops a record that it shares with its primary",
            "messages of replication, in scenario `clocks`",
            "`ShardOracle`: no acknowledged record is rewound", 40, 10)
        {
            Plant = _ => new RecoveryBugs.RewindsTooFar(),
            Scenario = "clocks",
        },
        new("rewind-only-log", "a rewind cuts the log and leaves the keys as they are",
            "log of a copy, in scenario `partitions`", "`CopyOracle`: copies at one record are equal", 40, 36)
        {
            Plant = _ => new RecoveryBugs.RewindsOnlyTheLog(),
            Scenario = "partitions",
        },
        new("reads-unacknowledged", "a primary without a second copy serves records that were never acknowledged",
            "messages of replication, in scenario `standalone`",
            "`ShardOracle`: an acknowledged record is held by as many as the mode asks for", 100, 68)
        {
            Plant = _ => new RecoveryBugs.AllIsAcknowledged(),
            Scenario = "standalone",
        },
        new("claim-copy-broken-off", "a new owner asks to serve a range although its copy broke off",
            "driver of comparisons, in scenario `ranges`", "`ClaimOracle`: a new owner has what its source had", 20, 3)
        {
            Plant = _ => new RecoveryBugs.BrokenCopyCounts(),
            Scenario = "ranges",
        },
        new("point-page-cut", "a page of a bulk copy lacks its last batch",
            "answers to comparisons, in scenario `operations`",
            "`PointOracle`: a shard is dropped once its owners have it, or `ReadOracle`", 10, 2)
        {
            Plant = _ => new RecoveryBugs.PageCutShort(),
            Scenario = "operations",
        },
        new("clock-trusted", "a node serves keys before a peer has confirmed its clock",
            "start of a node, in scenario `sickness`", "`SickMachines`: no key expires early", 20, 5)
        {
            Plant = _ => new SicknessBugs.OwnClockTrusted(),
            Scenario = "sickness",
        },
        new("commits-forgotten", "a restarted replica does not know which of its records were acknowledged",
            "log of a replica, in scenario `sickness`", "`SickMachines`: a loss is reported", 20, 2)
        {
            Plant = _ => new SicknessBugs.CommitsForgotten(),
            Scenario = "sickness",
        },
        new("wrong-replica", "an election takes the shortest log for the longest", "inbox of the control plane", "`ElectionOracle`: the longest log that was heard of is promoted", 45, 4) { Plant = _ => new ControlBugs.ShortestLogWins() },
    ];

    /// <summary>The one of this name; null if there is none.</summary>
    public static PlantedBug? Find(string name) => All.FirstOrDefault(bug => bug.Name == name);
}
