using Trefoil.KeyValue.Engine.Store;

namespace Trefoil.KeyValue.Commands;

/// <summary>Refuses commands whose result would depend on a clock that no peer has confirmed.</summary>
internal static class DoubtedClock
{
    public const string Refusal = "ERR A key seems to have expired, but no other node has confirmed this node's clock "
        + "since its start. Start another node, or remove those that are gone from the cluster";

    public static bool Refuses(CommandContext context, CommandSpec spec) =>
        context.Store.DoubtedExpiries is { } stored && stored.EarliestMs <= context.NowMs && spec.Name switch
        {
            "del" or "unlink" => false,
            "keys" or "scan" or "clusterscan" or "randomkey" => true,
            "sort" or "sort_ro" or "move" or "copy" => true, // They reach keys by patterns, or in other databases.
            _ => context.Slot >= 0 && !spec.Has(CommandFlags.PubSub) && NamesExpiredKey(context, spec, stored),
        };

    private static bool NamesExpiredKey(CommandContext context, CommandSpec spec, StoredExpiries stored)
    {
        context.Keys.Clear();
        KeyExtractor.TryFind(spec, context.Words, 0, context.Keys);
        foreach (var (position, _) in context.Keys)
        {
            if (context.Table(position).SeemsExpired(context[position], stored, context.NowMs))
            {
                return true;
            }
        }

        return false;
    }
}
