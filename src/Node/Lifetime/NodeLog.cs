using Microsoft.Extensions.Logging;

namespace Trefoil.Node.Lifetime;

/// <summary>A node's log events. Published ids and names must not change.</summary>
internal static partial class NodeLog
{
    [LoggerMessage(1, LogLevel.Information, "trefoil {Version} node {NodeId} of cluster '{ClusterName}', data in {DataDir}")]
    public static partial void Starting(ILogger log, string version, string nodeId, string clusterName, string dataDir);

    [LoggerMessage(2, LogLevel.Information, "ready: RESP {Resp}, RPC {Rpc}, SWIM {Swim}")]
    public static partial void Ready(ILogger log, string resp, string rpc, string swim);

    [LoggerMessage(3, LogLevel.Information, "recovered: topology version {Version}, raft entries {Entries}, torn bytes dropped {TornBytes}")]
    public static partial void Recovered(ILogger log, ulong version, int entries, long tornBytes);

    [LoggerMessage(5, LogLevel.Warning, "cluster file: {Warning}")]
    public static partial void ClusterFileWarning(ILogger log, string warning);

    [LoggerMessage(92, LogLevel.Information, "shard states from the cluster file: {States}")]
    public static partial void ShardStatesChanged(ILogger log, string states);

    [LoggerMessage(4, LogLevel.Information, "stopping")]
    public static partial void Stopping(ILogger log);

    [LoggerMessage(6, LogLevel.Information, "recovered {Keys} keys in {Milliseconds} ms: {SnapshotKeys} from the snapshot ({SnapshotBytes} bytes, LSN {Lsn}), "
        + "{Records} log records ({LogBytes} bytes), torn bytes dropped {TornBytes}")]
    public static partial void KeysRecovered(
        ILogger log, long keys, long milliseconds, long snapshotKeys, long snapshotBytes, ulong lsn, long records, long logBytes, long tornBytes);

    [LoggerMessage(7, LogLevel.Warning, "keys: dropped a torn write of {TornBytes} bytes at {TornAt} from the WAL; with appendfsync = always it was never acknowledged")]
    public static partial void KeyLogTorn(ILogger log, long tornBytes, string tornAt);

    [LoggerMessage(8, LogLevel.Error, "keys: internal error in a command; its connection was closed")]
    public static partial void CommandFaulted(ILogger log, Exception fault);

    [LoggerMessage(13, LogLevel.Information, "memory: the heap is limited to {Megabytes} MiB (0 = unlimited)")]
    public static partial void HeapLimited(ILogger log, long megabytes);

    [LoggerMessage(14, LogLevel.Warning, "memory: the heap cannot be limited to {Megabytes} MiB, {Committed} MiB are in use")]
    public static partial void HeapLimitRefused(ILogger log, long megabytes, long committed);

    [LoggerMessage(EventId = 10, Message = "control: {What}: {Detail}")]
    public static partial void Control(ILogger log, LogLevel level, string what, string detail);

    [LoggerMessage(EventId = 15, Message = "replication: {What}: {Detail}")]
    public static partial void Replica(ILogger log, LogLevel level, string what, string detail);

    [LoggerMessage(EventId = 17, Message = "migration: {What}: {Detail}")]
    public static partial void Migration(ILogger log, LogLevel level, string what, string detail);

    [LoggerMessage(EventId = 62, Message = "cluster: {Text}")]
    public static partial void ClusterChanged(ILogger log, LogLevel level, string text);

    [LoggerMessage(16, LogLevel.Critical, "replication: cannot continue replicating, stopping: {Reason}")]
    public static partial void CannotFollow(ILogger log, string reason);

    [LoggerMessage(11, LogLevel.Warning, "control: the event loop took {Milliseconds} ms (slow disk or CPU starvation)")]
    public static partial void Late(ILogger log, double milliseconds);

    [LoggerMessage(12, LogLevel.Critical, "disk failure, stopping so that unsynced writes are not acknowledged: {Message}")]
    public static partial void DiskFailed(ILogger log, string message);

    [LoggerMessage(18, LogLevel.Error, "replication_ack is 'durable', but appendonly = false, so this node acknowledges no writes. Run CONFIG SET replication-ack received, or set appendonly = true")]
    public static partial void NothingDurable(ILogger log);

    [LoggerMessage(EventId = 20, Message = "membership: {What} {NodeId} at {Address}")]
    public static partial void Member(ILogger log, LogLevel level, string what, string nodeId, string address);

    [LoggerMessage(21, LogLevel.Warning, "membership: {Address} belongs to another cluster, '{Name}'")]
    public static partial void ForeignCluster(ILogger log, string address, string name);

    [LoggerMessage(22, LogLevel.Warning, "slot {Slot}: its owner {Owner} is down; reassigning the slot to {NewOwner} without its keys")]
    public static partial void SlotTaken(ILogger log, int slot, string owner, string newOwner);

    [LoggerMessage(41, LogLevel.Information, "assertions: HTTP {Api}, {Claims} claims and {Records} records recovered in {Milliseconds} ms, {Replayed} of them from the WAL, torn bytes dropped {TornBytes}")]
    public static partial void AssertionsReady(ILogger log, string api, long claims, long records, long milliseconds, long replayed, long tornBytes);

    [LoggerMessage(42, LogLevel.Error, "assertions: internal error in request {RequestId}")]
    public static partial void RequestFaulted(ILogger log, string requestId, Exception fault);

    [LoggerMessage(60, LogLevel.Error, "monitoring: internal error in the timeline or the load samples; data is not affected")]
    public static partial void MonitoringFaulted(ILogger log, Exception fault);

    [LoggerMessage(43, LogLevel.Error, "rpc: internal error in a call from another node")]
    public static partial void CallFaulted(ILogger log, Exception fault);

    [LoggerMessage(44, LogLevel.Information, "assertions: anti-entropy: range {Range} compared with {Peer}: {Received} records came, {Sent} went, {Bytes} bytes, {Ms} ms")]
    public static partial void RangeCompared(ILogger log, ulong range, string peer, long received, long sent, long bytes, long ms);

    [LoggerMessage(45, LogLevel.Debug, "assertions: anti-entropy: repair of range {Range} with {Peer} failed: {Failure}")]
    public static partial void RangeNotCompared(ILogger log, ulong range, string peer, string failure);

    [LoggerMessage(46, LogLevel.Warning, "assertions: {Verdict}")]
    public static partial void ClockJudged(ILogger log, string verdict);

    [LoggerMessage(146, LogLevel.Warning, "{Verdict}")]
    public static partial void ClockJumped(ILogger log, string verdict);

    [LoggerMessage(47, LogLevel.Error, "assertions: internal error in anti-entropy repair; retrying")]
    public static partial void ComparingFaulted(ILogger log, Exception fault);

    [LoggerMessage(303, LogLevel.Error, "assertions: indexing of contested subjects failed; their queries will do it")]
    public static partial void IndexingFaulted(ILogger log, Exception fault);

    [LoggerMessage(353, LogLevel.Information, "assertions: all {Records} records are in the compact format now")]
    public static partial void ClaimsMigrated(ILogger log, long records);

    [LoggerMessage(354, LogLevel.Error, "assertions: the migration to the compact format failed; a restart resumes it")]
    public static partial void ClaimMigrationFaulted(ILogger log, Exception fault);

    [LoggerMessage(49, LogLevel.Warning,
        "hints of {Model}: {Expired} dropped at max_hint_age, {Refused} not kept at max_hint_size, {Unreadable} unreadable. "
        + "Anti-entropy repairs the absent nodes instead")]
    public static partial void HintsLost(ILogger log, string model, long expired, long refused, long unreadable);

    [LoggerMessage(51, LogLevel.Information, "time series: HTTP {Address}, recovered in {Milliseconds} ms, {Replayed} records replayed from the WAL, torn bytes dropped {TornBytes}")]
    public static partial void TimeSeriesReady(ILogger log, string address, long milliseconds, long replayed, long tornBytes);

    [LoggerMessage(59, LogLevel.Error, "time series: disabled on this node: {Reason}")]
    public static partial void TimeSeriesClosed(ILogger log, string reason);

    [LoggerMessage(52, LogLevel.Error, "time series: internal error in request {RequestId}")]
    public static partial void PointRequestFaulted(ILogger log, string requestId, Exception fault);

    [LoggerMessage(53, LogLevel.Information, "time series: anti-entropy: schema repaired with {Peer}: {Received} records received, {Sent} sent, {Refused} refused")]
    public static partial void SchemaCompared(ILogger log, string peer, long received, long sent, long refused);

    [LoggerMessage(54, LogLevel.Debug, "time series: anti-entropy: schema repair with {Peer} failed: {Failure}")]
    public static partial void SchemaNotCompared(ILogger log, string peer, string failure);

    [LoggerMessage(55, LogLevel.Warning, "time series: field {Field} of {Measurement} in {Database} is {Type} in the cluster; "
        + "values that this node accepted as {Was} move to a field of their own, or are hidden below feature level 5")]
    public static partial void TypeReplaced(ILogger log, string field, string measurement, string database, string type, string was);

    [LoggerMessage(56, LogLevel.Information, "time series: anti-entropy: {Shards} shards differed from those of {Peer}: {Bytes} bytes {Direction}, {Refused} points were refused, {Ms} ms")]
    public static partial void ShardsCompared(ILogger log, string peer, int shards, long bytes, string direction, long refused, long ms);

    [LoggerMessage(57, LogLevel.Debug, "time series: anti-entropy: repair with {Peer} failed: {Failure}")]
    public static partial void ShardsNotCompared(ILogger log, string peer, string failure);

    [LoggerMessage(58, LogLevel.Information, "time series: dropped shard {Shard} after handing its points to the new owners")]
    public static partial void ShardLetGo(ILogger log, int shard);

    [LoggerMessage(160, LogLevel.Debug, "time series: continuous query {Name} on {Database} wrote {Written} points "
        + "in {Ms} ms, and is {LagSeconds} s behind")]
    public static partial void ContinuousQueryRan(
        ILogger log, string name, string database, long written, long ms, long lagSeconds);

    [LoggerMessage(161, LogLevel.Warning, "time series: continuous query {Name} on {Database} failed, "
        + "and is {LagSeconds} s behind; retrying: {Error}")]
    public static partial void ContinuousQueryFailed(
        ILogger log, string name, string database, long lagSeconds, string error);

    [LoggerMessage(162, LogLevel.Error, "time series: internal error in a continuous query; retrying")]
    public static partial void ContinuousQueryFaulted(ILogger log, Exception fault);

    [LoggerMessage(48, LogLevel.Error, "time series: internal error in anti-entropy repair; retrying")]
    public static partial void PointRepairFaulted(ILogger log, Exception fault);

    [LoggerMessage(30, LogLevel.Warning, "seed {Address}: {Problem}")]
    public static partial void SeedFailed(ILogger log, string address, string problem);

    [LoggerMessage(31, LogLevel.Information, "waiting for a cluster: {Reason}")]
    public static partial void WaitingForCluster(ILogger log, string reason);

    [LoggerMessage(39, LogLevel.Warning, "lease_ms = {Configured} applies to new clusters, and this one has {Actual}")]
    public static partial void LeaseDiffers(ILogger log, int configured, int actual);

    [LoggerMessage(32, LogLevel.Warning, "placement: {Advice}")]
    public static partial void PlacementAdvice(ILogger log, string advice);

    [LoggerMessage(29, LogLevel.Warning, "claims and points are not served: {Reason}")]
    public static partial void NotServing(ILogger log, string reason);

    [LoggerMessage(35, LogLevel.Error, "{Damage}")]
    public static partial void StoreDamaged(ILogger log, string damage);

    [LoggerMessage(36, LogLevel.Warning, "repairing the store of {Model}: waiting until the cluster has dropped this copy")]
    public static partial void StoreRepairing(ILogger log, string model);

    [LoggerMessage(37, LogLevel.Warning,
        "moved the damaged store of {Model} to '{Directory}'; the other nodes now fill an empty one")]
    public static partial void StoreSetAside(ILogger log, string model, string directory);

    [LoggerMessage(350, LogLevel.Information, "copying the {Model} of {Peer}: {Bytes} bytes of files")]
    public static partial void StoreAdopting(ILogger log, string model, string peer, long bytes);

    [LoggerMessage(351, LogLevel.Information, "copied the {Model} of {Peer}: {Bytes} bytes in {Milliseconds} ms")]
    public static partial void StoreAdopted(ILogger log, string model, string peer, long bytes, long milliseconds);

    [LoggerMessage(352, LogLevel.Information,
        "could not copy the files with the {Model} of {Peer}; another attempt or repair brings them: {Reason}")]
    public static partial void StoreNotAdopted(ILogger log, string model, string peer, string reason);

    [LoggerMessage(38, LogLevel.Information, "announcing {Host} instead of {Wildcard}; announce_host chooses another")]
    public static partial void Announcing(ILogger log, string host, string wildcard);

    [LoggerMessage(170, LogLevel.Error, "{Stall}. This node gives up its roles until the disk answers")]
    public static partial void DiskStalled(ILogger log, string stall);

    [LoggerMessage(171, LogLevel.Information, "the disk answers again")]
    public static partial void DiskResumed(ILogger log);

    [LoggerMessage(176, LogLevel.Error, "{Problem}. Delete data or enlarge the disk")]
    public static partial void DiskFull(ILogger log, string problem);

    [LoggerMessage(177, LogLevel.Information, "the disk has room again")]
    public static partial void DiskHasRoom(ILogger log);

    [LoggerMessage(340, LogLevel.Warning, "WAL files were deleted before an archive had stored them, which may "
        + "leave it with a gap. Check the archiver, or {Remedy}")]
    public static partial void HoldGaveWay(ILogger log, string remedy);

    [LoggerMessage(341, LogLevel.Error, "WAL files that were held for an archive cannot be deleted: {Problem}")]
    public static partial void HoldStuck(ILogger log, string problem);

    [LoggerMessage(178, LogLevel.Information, "a compaction of {Model} freed {Bytes} bytes in {Milliseconds} ms")]
    public static partial void Reclaimed(ILogger log, string model, long bytes, long milliseconds);

    [LoggerMessage(172, LogLevel.Warning, "keys: acknowledged writes may be lost in shard {Shard} before epoch {Epoch}: "
        + "too many of its members lost unsynced data at once. replication_ack = durable prevents this")]
    public static partial void WritesMayBeLost(ILogger log, string shard, ulong epoch);

    [LoggerMessage(173, LogLevel.Warning, "keys: the last run ended without syncing, and its last writes may be lost. "
        + "This node does not count in elections until it has caught up with a primary")]
    public static partial void KeysIncomplete(ILogger log);

    [LoggerMessage(310, LogLevel.Warning, "this node must restart, because {Reason}")]
    public static partial void Restarting(ILogger log, string reason);

    [LoggerMessage(311, LogLevel.Warning, "this node cannot repair itself now, because {Obstacle}")]
    public static partial void RepairWaits(ILogger log, string obstacle);

    [LoggerMessage(312, LogLevel.Warning, "{Ending}: renew it")]
    public static partial void CertificateEnding(ILogger log, string ending);

    [LoggerMessage(180, LogLevel.Warning,
        "cannot connect to {Address}: its machine is off, or the link to it is broken")]
    public static partial void LinkDown(ILogger log, string address);

    [LoggerMessage(181, LogLevel.Information, "the machine of {Address} answers again")]
    public static partial void LinkUp(ILogger log, string address);

    [LoggerMessage(61, LogLevel.Warning, "{Note}")]
    public static partial void ConfigurationNote(ILogger log, string note);

    [LoggerMessage(33, LogLevel.Critical, "stopping: {Reason}")]
    public static partial void Unsupported(ILogger log, string reason);

    [LoggerMessage(304, LogLevel.Critical, "stopping at a broken invariant")]
    public static partial void InvariantBroken(ILogger log, Exception violation);

    [LoggerMessage(305, LogLevel.Warning, "control: {Warning}")]
    public static partial void RaftRefused(ILogger log, string warning);

    [LoggerMessage(34, LogLevel.Warning,
        "cannot read {What} from {Peer}: it was dropped. If that node runs a newer release, upgrade this one")]
    public static partial void PeerUnreadable(ILogger log, string what, string? peer);
}
