using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Dispatch;

/// <summary>What is refused for the sake of copies: a write that too few replicas would hold, a write to a replica, anything to one that lost its primary.</summary>
/// <remarks>Redis' checks, in its order, before a command runs or is queued; a slot that another node serves was redirected before.</remarks>
internal sealed class ReplicationChecks(ShardMember member)
{
    public const string MasterDown = "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.";

    private const string NoReplicas = "NOREPLICAS Not enough good replicas to write.";
    private const string ReadOnly = "READONLY You can't write against a read only replica.";

    /// <summary>On a replica: it has lost its primary, and may not answer from its copy.</summary>
    public bool IsStale => !member.Settings.ServesStaleData && member.Replication.Status is { LinkUp: false };

    /// <summary>The error for a script's write, or null.</summary>
    public string? WriteRefusal(ClusterView view) => view.IsReplica ? ReadOnly
        : member.Replication.Status is { LacksCopies: true } || !IsCovered(member.Settings) ? NoReplicas
        : null;

    /// <summary>A script that may write waits for a missing copy before it starts, since it cannot wait afterwards.</summary>
    public bool TryPark(CommandContext context) =>
        member.Replication.Status is { LacksCopies: true } && !member.View.IsReplica && context.Client.Running is null
        && (context.Parked = member.Replication.AwaitCopies(context.Client.Parking)) is not null;

    /// <summary>True with the error written, or the command parked.</summary>
    public bool Refuse(CommandContext context, CommandSpec spec, ClusterView view)
    {
        if (!view.IsReplica)
        {
            var lacksCopies = member.Replication.Status is { LacksCopies: true };
            if ((!lacksCopies && IsCovered(member.Settings)) || !Writes(context, spec, view))
            {
                return false;
            }

            context.Parked = lacksCopies ? member.Replication.AwaitCopies(context.Client.Parking) : null;
            if (context.Parked is null)
            {
                context.Reply.Error(NoReplicas);
            }

            return true;
        }

        if (Writes(context, spec, view))
        {
            context.Reply.Error(ReadOnly);
            return true;
        }

        if (!IsStale || spec.Has(CommandFlags.Stale))
        {
            return false;
        }

        context.Reply.Error(MasterDown);
        return true;
    }

    /// <summary>Enough replicas, or nobody asked for any.</summary>
    private bool IsCovered(ServerSettings settings) =>
        settings.MinReplicasToWrite == 0 || settings.MinReplicasMaxLag == 0
        || member.Replication.CountGood(settings.MinReplicasMaxLag) >= settings.MinReplicasToWrite;

    /// <summary>An EXEC counts as what it would run, unless its slot is served elsewhere: then it is redirected, and nothing else is said.</summary>
    private static bool Writes(CommandContext context, CommandSpec spec, ClusterView view)
    {
        if (spec.Name != "exec")
        {
            return spec.Has(CommandFlags.Write);
        }

        return context.Client.Transaction is { Writes: true } transaction
            && !transaction.Commands.Any(command => command.Slot >= 0 && !view.Serves(command.Slot));
    }
}
