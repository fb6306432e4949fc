using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Dispatch;

/// <summary>Refuses a transaction's further writes once its earlier commands have taken the node's memory.</summary>
/// <remarks>As in Redis, <c>maxmemory</c> never stops a transaction midway. These limits protect the process, and only
/// commands that take far more memory than their requests reach them.</remarks>
internal static class TransactionLimits
{
    /// <summary>Effects are copied into one record, and that into the log.</summary>
    private const int CopiesOfEffects = 3;

    /// <summary>A transaction that stores only what it was sent takes less than so many times its size.</summary>
    private const int UsualGrowth = 8;

    /// <summary>True if the error was written, and the queued command must not run.</summary>
    public static bool Refuse(CommandContext context, CommandSpec spec)
    {
        var mayWrite = spec.Has(CommandFlags.Write) || (spec.Reach == CommandReach.Script && spec.IsReplicated);
        if (!mayWrite)
        {
            return false;
        }

        if (context.Reply.Length > ReplyLimit.Of(context.Member) && ReturnsData(context, spec))
        {
            ReplyLimit.Refuse(context.Reply, context.Reply.Length, context.Member, isWrite: false);
            return true;
        }

        if (HasUsedUpMemory(context, context.Client.Running!))
        {
            context.Reply.Error(
                "OOM The transaction's writes have used up this node's memory. Divide the work among transactions"u8);
            return true;
        }

        return false;
    }

    private static bool ReturnsData(CommandContext context, CommandSpec spec) =>
        spec.Name == "set"
            ? Enumerable.Range(3, context.Count - 3).Any(i => context.Is(i, "GET"u8))
            : spec.Has(CommandFlags.Write) && ReplyPacing.ReturnsData(spec);

    private static bool HasUsedUpMemory(CommandContext context, TransactionRun run)
    {
        var room = context.Member.Settings.MemoryRoom;
        if (room == 0)
        {
            return false;
        }

        var effects = CopiesOfEffects * OpenBytes(context);
        var taken = context.Store.Bytes - run.StoreBytesBefore + effects;
        if (taken <= (UsualGrowth * run.Bytes) + (room / 32))
        {
            return false;
        }

        var keys = context.Member.Group.StoredBytes;
        return keys > room / 8 * 7 || keys + effects > room;
    }

    /// <summary>The length of the effects that are not in the log yet.</summary>
    private static long OpenBytes(CommandContext context) =>
        context.Locks?.CountOpenBytes() ?? (context.Slot < 0 ? 0 : context.Table().OpenRecord?.Length ?? 0);
}
