using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Dispatch;

/// <summary>Admits, parks or refuses commands at the <see cref="ServingGate"/>. Called under the slot's lock, if there
/// is a slot.</summary>
/// <remarks>The term is read before the gate's flag and changed after it. A command that finds the gate open thus has
/// the term in which it was open, which distinguishes replies made while this node is being deposed from later ones. A
/// read on a replica needs neither gate nor lease, because the client accepts stale data.</remarks>
internal sealed class Admission(ShardMember member)
{
    private const CommandFlags TouchesKeys = CommandFlags.Write | CommandFlags.ReadOnly;

    /// <summary>True if the command may run now, in <paramref name="term"/> (0: its reply needs no lease). False if it
    /// is parked or an error was written.</summary>
    public bool TryPass(CommandContext context, CommandSpec spec, out int term)
    {
        var gate = member.Gate;
        term = gate.Term;
        return !HasLeft(context, term) && (gate.MayRun
            || TryPassShut(context, IsGated(context.Slot, spec, member.View), spec.Has(CommandFlags.Write), ref term));
    }

    /// <summary>The same check for the remaining commands of a transaction.</summary>
    public bool TryPass(CommandContext context, TransactionRun run, out int term)
    {
        var gate = member.Gate;
        term = gate.Term;
        return !HasLeft(context, term) && (gate.MayRun || TryPassShut(context, IsGated(run), run.Writes, ref term));
    }

    /// <summary>Parks a command whose relay may have taken it to another primary. Its route then ends.</summary>
    private static bool HasLeft(CommandContext context, int term)
    {
        if (context.Client.Journal is not { } journal || journal.Term == term)
        {
            return false;
        }

        context.Parked = Task.CompletedTask;
        return true;
    }

    private static bool IsGated(int slot, CommandSpec spec, ClusterView view) =>
        slot >= 0 ? view.Serves(slot) : (spec.Has(TouchesKeys) || spec.Reach >= CommandReach.Catalog) && !view.IsReplica;

    private bool IsGated(TransactionRun run)
    {
        var view = member.View;
        return run.Commands.Skip(run.Next).Any(command => IsGated(command.Slot, command.Spec, view));
    }

    private bool TryPassShut(CommandContext context, bool isGated, bool writes, ref int term)
    {
        if (!isGated)
        {
            term = 0;
            if (!writes || !member.Store.IsFollowing)
            {
                return true;
            }

            context.Reply.Error("READONLY You can't write against a read only replica."u8);
            return false;
        }

        context.Parked = member.Gate.Obstacle(context.Client.Parking, member.Time, out var isOver);
        if (context.Parked is null)
        {
            // The gate opened between the two checks. Park needlessly rather than run in an unknown term.
            context.Parked = isOver ? null : Task.CompletedTask;
        }

        if (isOver)
        {
            context.Reply.Error("CLUSTERDOWN The cluster is down"u8);
        }

        return false;
    }
}
