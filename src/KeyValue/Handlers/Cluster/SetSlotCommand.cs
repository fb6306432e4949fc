using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Handlers.Cluster;

/// <summary>CLUSTER SETSLOT: the two marks of a key-by-key migration, and the ownership change that ends it. Checks,
/// their order and error texts follow Valkey.</summary>
internal sealed class SetSlotCommand(SlotHandover handover)
{
    public void Run(CommandContext context)
    {
        if (context.Member.View.IsReplica)
        {
            context.Reply.Error("ERR Please use SETSLOT only with masters."u8);
            return;
        }

        if (SlotArguments.Slot(context, 2) is not { } slot || !TryTimeout(context, out var count, out var timeoutMs))
        {
            return;
        }

        var self = context.Cluster.Self;
        var change = count switch
        {
            5 when context.Is(3, "MIGRATING"u8) => Mark(context, slot, SlotMarkKind.Migrating),
            5 when context.Is(3, "IMPORTING"u8) => Mark(context, slot, SlotMarkKind.Importing),
            5 when context.Is(3, "NODE"u8) => Give(context, slot),
            4 when context.Is(3, "STABLE"u8) =>
                Propose(context, request => new TopologyCommand.ClearMark(request, slot, self)),
            _ => Refuse(context, "ERR Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP"),
        };
        if (change is not null)
        {
            context.Defer(ClusterChanges.AnswerAsync(WithinAsync(change, timeoutMs, context.Member.Time)));
        }
    }

    /// <summary>TREFOIL.GIVESLOT slot node version: sent by a node at that topology version that was asked to reassign
    /// a slot it believes this node owns. The reply is the version at which the sender should check again, which shows
    /// the requested owner or a later one.</summary>
    public void LetGo(CommandContext context)
    {
        if (SlotArguments.Slot(context, 1) is not { } slot || ClusterCommands.Member(context, 2) is not { } target)
        {
            return;
        }

        if (!RespNumber.TryParse(context[3], out var version))
        {
            context.Reply.Error("ERR value is not an integer or out of range"u8);
            return;
        }

        context.Defer(LetGoAsync(context, slot, target.Id, (ulong)version));
    }

    private async ValueTask<Action<RespWriter>> LetGoAsync(CommandContext context, int slot, NodeId to, ulong version)
    {
        var result = await context.Cluster.ShowsAsync(version, context.Member.Stopping)
            ? await handover.LetGoAsync(slot, to)
            : new CommandResult.Refused(Refusals.OutcomeUnknown);
        if (result is CommandResult.Refused refused && refused.Error != Refusals.OwnerChanged(slot))
        {
            return reply => reply.Error(refused.Error);
        }

        var shown = (long)context.Cluster.Topology.Version;
        return reply => reply.Integer(shown);
    }

    /// <summary>Parses a trailing TIMEOUT (0 if none); <c>count</c> is the number of arguments before it.</summary>
    private static bool TryTimeout(CommandContext context, out int count, out long timeoutMs)
    {
        (count, timeoutMs) = (4, 0);
        while (count < context.Count && !context.Is(count, "TIMEOUT"u8))
        {
            count++;
        }

        var error = count == context.Count ? null
            : count + 1 == context.Count ? "ERR Missing timeout value"
            : !RespNumber.TryParse(context[count + 1], out timeoutMs) ? "ERR timeout is not an integer or out of range"
            : timeoutMs < 0 ? "ERR timeout is negative"
            : count + 2 < context.Count ? "ERR syntax error"
            : null;
        if (error is not null)
        {
            context.Reply.Error(error);
        }

        return error is null;
    }

    /// <summary>In Valkey the timeout bounds the wait for replicas. Here it bounds the wait for the commit.</summary>
    private static async ValueTask<CommandResult> WithinAsync(Task<CommandResult> change, long timeoutMs,
        TimeProvider time)
    {
        try
        {
            return await (timeoutMs is 0 or > int.MaxValue
                ? change : change.WaitAsync(TimeSpan.FromMilliseconds(timeoutMs), time));
        }
        catch (TimeoutException)
        {
            return new CommandResult.Refused(Refusals.OutcomeUnknown);
        }
    }

    /// <summary>This and the following methods return null after an error reply.</summary>
    private static Task<CommandResult>? Mark(CommandContext context, int slot, SlotMarkKind kind)
    {
        var self = context.Cluster.Self;
        return context.Cluster.Topology.Owns(self, slot) != (kind == SlotMarkKind.Migrating)
            ? Refuse(context, kind == SlotMarkKind.Migrating ? Refusals.NotOwner(slot) : Refusals.AlreadyOwner(slot))
            : ClusterCommands.Member(context, 4, "I don't know about node") is not { } peer ? null
            : !peer.IsPrimary ? Refuse(context, Refusals.NotPrimary)
            : Propose(context, request =>
                new TopologyCommand.MarkSlot(request, new SlotMark(slot, self, kind, peer.Id)));
    }

    private Task<CommandResult>? Give(CommandContext context, int slot) =>
        ClusterCommands.Member(context, 4) is not { } target ? null
        : !target.IsPrimary ? Refuse(context, Refusals.NotPrimary)
        : handover.GiveAsync(slot, target.Id).AsTask();

    private static Task<CommandResult> Propose(CommandContext context, Func<RequestId, TopologyCommand> build) =>
        context.Cluster.ProposeAsync(build, CancellationToken.None).AsTask();

    private static Task<CommandResult>? Refuse(CommandContext context, string error)
    {
        context.Reply.Error(error);
        return null;
    }
}
