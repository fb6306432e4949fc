using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.Sharding;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Handlers.Cluster;

/// <summary>Valkey 9's whole-slot moves: CLUSTER MIGRATESLOTS, GETSLOTMIGRATIONS, CANCELSLOTMIGRATIONS.</summary>
internal static class MigrationCommands
{
    public static IEnumerable<CommandBinding> Bindings =>
    [
        new("cluster|migrateslots", Begin),
        new("cluster|cancelslotmigrations", Cancel),
        new("cluster|getslotmigrations", MigrationReplies.All),
    ];

    /// <summary>OK means that the migrations are committed. They then run in the background.</summary>
    private static void Begin(CommandContext context)
    {
        if (!IsPrimary(context) || MigrationArguments.Parts(context) is not { } parts)
        {
            return;
        }

        var (self, nowMs) = (context.Cluster.Self, context.NowMs);
        ClusterChanges.Propose(context, request => new TopologyCommand.BeginMigrations(request, self, parts, nowMs));
    }

    /// <summary>Cancels every incomplete migration out of this node's shard. Its slots stay here.</summary>
    private static void Cancel(CommandContext context)
    {
        if (!IsPrimary(context))
        {
            return;
        }

        var topology = context.Cluster.Topology;
        var shard = topology.Find(context.Cluster.Self)?.ShardId;
        var running = topology.Migrations.Where(record => record.State == MigrationState.Running && record.Source == shard).ToList();
        if (running.Count == 0)
        {
            context.Reply.Error("ERR No migrations ongoing"u8);
            return;
        }

        context.Defer(CancelAsync(context.Member, running));
    }

    private static async ValueTask<Action<RespWriter>> CancelAsync(ShardMember member, List<MigrationRecord> running)
    {
        foreach (var record in running)
        {
            var result = await member.Cluster.ProposeAsync(
                id => new TopologyCommand.AbortMigration(id, record.Id, MigrationReplies.Cancelled, member.NowMs),
                CancellationToken.None);

            // A migration that just completed can no longer be cancelled. The list shows it as completed.
            if (result is CommandResult.Refused refused && refused.Error != Refusals.MigrationChanged)
            {
                return reply => reply.Error(refused.Error);
            }
        }

        return reply => reply.Ok();
    }

    private static bool IsPrimary(CommandContext context)
    {
        if (!context.Member.View.IsReplica)
        {
            return true;
        }

        context.Reply.Error(Refusals.SourceNotPrimary);
        return false;
    }
}
