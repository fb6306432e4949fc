using System.Globalization;
using Trefoil.KeyValue.Commands;
using Trefoil.Primitives;
using Trefoil.Replication.Migration;
using Trefoil.Sharding;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Handlers.Cluster;

/// <summary>CLUSTER GETSLOTMIGRATIONS: the migrations into or out of this node's shard, newest first.</summary>
/// <remarks>Valkey 9's fields come first, in its order and with its state names where it has them. Every shard member
/// shows the data from the topology; only the primary that runs a migration shows its progress.</remarks>
internal static class MigrationReplies
{
    /// <summary>The message set by CANCELSLOTMIGRATIONS. It makes the state "cancelled" instead of "failed".</summary>
    public const string Cancelled = "cancelled by CLUSTER CANCELSLOTMIGRATIONS";

    private const int Fields = 20;

    public static void All(CommandContext context)
    {
        var topology = context.Cluster.Topology;
        var shard = topology.Find(context.Cluster.Self)?.ShardId;
        var records = topology.Migrations.Where(record => record.Source == shard || record.Target == shard).Reverse().ToList();
        context.Reply.Array(records.Count);
        foreach (var record in records)
        {
            Write(context, record, isExport: record.Source == shard);
        }
    }

    private static void Write(CommandContext context, MigrationRecord record, bool isExport)
    {
        var (reply, topology, progress) =
            (context.Reply, context.Cluster.Topology, context.Member.Moves.Find(record.Id));
        var counts = progress ?? context.Member.Moves.FindEnded(record.Id);
        var (sent, acked) = (counts?.BytesSent ?? 0, counts?.BytesAcked ?? 0);
        reply.Map(Fields);
        Text(reply, "name", record.Id.ToString());
        Text(reply, "operation", isExport ? "EXPORT" : "IMPORT");
        Text(reply, "slot_ranges", string.Join(' ', record.Ranges.Select(range => string.Create(CultureInfo.InvariantCulture, $"{range.Start}-{range.End}"))));
        Text(reply, "target_node", PrimaryOf(topology, record.Target, record.TargetNode));
        Text(reply, "source_node", PrimaryOf(topology, record.Source, record.SourceNode));
        Number(reply, "create_time", record.CreatedMs / 1000);
        Number(reply, "last_update_time", record.ChangedMs / 1000);
        Number(reply, "last_ack_time",
            counts?.LastHeard is { } heard ? context.Member.Moves.UnixMsOf(heard) / 1000 : 0);
        Text(reply, "state", StateOf(record, progress));
        Text(reply, "message", record.Message);
        Number(reply, "cow_size", 0);
        Number(reply, "remaining_repl_size", isExport && record.State == MigrationState.Running ? Math.Max(0, sent - acked) : 0);
        Number(reply, "attempt", record.Attempt);
        Text(reply, "phase", PhaseOf(record, progress));
        Number(reply, "slots_total", record.SlotCount);
        Number(reply, "slots_copied", record.State == MigrationState.Completed ? record.SlotCount : counts?.SlotsCopied ?? 0);
        Number(reply, "bytes_sent", sent);
        Number(reply, "bytes_acked", acked);
        Number(reply, "longest_pause_ms", (long)(counts?.LongestFreeze ?? TimeSpan.Zero).TotalMilliseconds);
        Number(reply, "clean", record.IsClean ? 1 : 0);
    }

    private static string PrimaryOf(Topology topology, NodeId shard, NodeId last) => NodeRecord.RespIdOf(topology.FindShard(shard)?.Primary ?? last);

    private static string StateOf(MigrationRecord record, MigrationProgress? progress) => record.State switch
    {
        MigrationState.Completed => "success",
        MigrationState.Aborted => record.Message == Cancelled ? "cancelled" : "failed",
        _ => progress?.Phase switch
        {
            MigrationPhase.Copying => progress.Role == MigrationRole.Export ? "snapshotting" : "waiting-for-paused",
            MigrationPhase.CatchingUp => progress.Role == MigrationRole.Export ? "waiting-to-pause" : "waiting-for-paused",
            MigrationPhase.Frozen => "failover-paused",
            MigrationPhase.Completing => "failover-requested",
            _ => "connecting",
        },
    };

    private static string PhaseOf(MigrationRecord record, MigrationProgress? progress) => progress?.Phase switch
    {
        MigrationPhase.Waiting => "waiting",
        MigrationPhase.Copying => "copying",
        MigrationPhase.CatchingUp => "catching-up",
        MigrationPhase.Frozen => "frozen",
        MigrationPhase.Completing => "completing",
        MigrationPhase.Cleaning => "cleaning",
        _ => record.IsClean ? "done" : record.State == MigrationState.Running ? "waiting" : "cleaning",
    };

    private static void Text(RespWriter reply, string name, string value)
    {
        reply.Bulk(name);
        reply.Bulk(value);
    }

    private static void Number(RespWriter reply, string name, long value)
    {
        reply.Bulk(name);
        reply.Integer(value);
    }
}
