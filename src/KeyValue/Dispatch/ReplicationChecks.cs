using System.Runtime.CompilerServices;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Settings;
using Trefoil.Sharding;

namespace Trefoil.KeyValue.Dispatch;

/// <summary>Refuses writes with too few replicas, writes to a replica, and commands on a stale replica.</summary>
/// <remarks>Redis' checks, in its order, before a command runs or is queued. Redirection comes earlier.</remarks>
internal sealed class ReplicationChecks(ShardMember member)
{
    public const string MasterDown = "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.";

    private const string NoReplicas = "NOREPLICAS Not enough good replicas to write.";
    private const string NoSecondCopy = $"{NoReplicas} {Refusals.MissingNode}.";
    public const string ReadOnly = "READONLY You can't write against a read only replica.";

    /// <summary>True if this replica has lost its primary and may not serve stale data.</summary>
    public bool IsStale => !member.Settings.ServesStaleData && member.Replication.Status is { LinkUp: false };

    /// <summary>The error for a script's write, or null.</summary>
    public string? WriteRefusal(ClusterView view) => view.IsReplica ? ReadOnly
        : member.Replication.Status is { LacksCopies: true } ? NoSecondCopy
        : !IsCovered(member.Settings) ? NoReplicas
        : null;

    /// <summary>A script that may write waits for a missing replica before it starts; it cannot wait later.</summary>
    public bool TryPark(CommandContext context) =>
        member.Replication.Status is { LacksCopies: true } && !member.View.IsReplica && context.Client.Running is null
        && (context.Parked = member.Replication.AwaitCopies(context.Client.Parking)) is not null;

    /// <summary>True if an error was written or the command was parked.</summary>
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
                context.Reply.Error(lacksCopies && IsCovered(member.Settings) ? NoSecondCopy : NoReplicas);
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

    /// <summary>True if there are enough replicas, or no minimum is configured.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool IsCovered(ServerSettings settings) =>
        settings.MinReplicasToWrite == 0 || settings.MinReplicasMaxLag == 0
        || member.Replication.CountGood(settings.MinReplicasMaxLag) >= settings.MinReplicasToWrite;

    /// <summary>EXEC counts as its queued commands, unless another node serves their slot: it then redirects.</summary>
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
