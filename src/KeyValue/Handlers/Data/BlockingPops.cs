using Trefoil.KeyValue.Blocking;
using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>The blocking pops: BLPOP, BRPOP, BLMOVE, BRPOPLPUSH, BLMPOP, BZPOPMIN, BZPOPMAX, BZMPOP.</summary>
internal sealed class BlockingPops(BlockedCommands waiting)
{
    public IEnumerable<CommandBinding> Bindings =>
    [
        new("blpop", context => PopFirst(context, new ListPop(fromHead: true))),
        new("brpop", context => PopFirst(context, new ListPop(fromHead: false))),
        new("bzpopmin", context => PopFirst(context, new SortedSetPop(lowest: true))),
        new("bzpopmax", context => PopFirst(context, new SortedSetPop(lowest: false))),
        new("blmove", BLMove),
        new("brpoplpush",
            context => Pop(context, 1, 1, 3, new ListMove(context[2].ToArray(), fromHead: false, toHead: true))),
        new("blmpop", BLMPop),
        new("bzmpop", BZMPop),
    ];

    private void PopFirst(CommandContext context, PopOperation operation) =>
        Pop(context, 1, context.Count - 2, context.Count - 1, operation);

    private void BLMove(CommandContext context)
    {
        if (ListPops.TryEnd(context, 3, out var fromHead) && ListPops.TryEnd(context, 4, out var toHead))
        {
            Pop(context, 1, 1, 5, new ListMove(context[2].ToArray(), fromHead, toHead));
        }
    }

    private void BLMPop(CommandContext context)
    {
        if (ListPops.TryManyKeys(context, 2, out var keys, out var fromHead, out var count))
        {
            Pop(context, 3, keys, 1, new ListPop(fromHead, count));
        }
    }

    private void BZMPop(CommandContext context)
    {
        if (SortedSetPops.TryManyKeys(context, 2, out var keys, out var lowest, out var count))
        {
            Pop(context, 3, keys, 1, new SortedSetPop(lowest, count));
        }
    }

    /// <summary>Pops from the first non-empty key, or blocks under the same lock so that no push is missed.</summary>
    private void Pop(CommandContext context, int firstKey, int keyCount, int timeoutAt, PopOperation operation)
    {
        if (!BlockingTimeout.TryReadSeconds(context, timeoutAt, out var timeout))
        {
            return;
        }

        for (var i = firstKey; i < firstKey + keyCount; i++)
        {
            var table = context.Table(i);
            var entry = table.Find(context[i], context.NowMs);
            if (!entry.Exists)
            {
                continue;
            }

            if (operation.Fits(entry))
            {
                operation.Take(table, context[i], entry, operation.Target is null ? table : context.Table(2),
                    context.Reply, context.NowMs);
            }
            else
            {
                context.Reply.Error(DataErrors.WrongType);
            }

            return;
        }

        if (!context.IsAlone())
        {
            operation.Nothing(context.Reply);
            return;
        }

        var keys = new byte[keyCount][];
        for (var i = 0; i < keyCount; i++)
        {
            keys[i] = context[firstKey + i].ToArray();
        }

        new BlockedPop(context.Client, waiting, keys, operation).Wait(timeout);
    }
}
