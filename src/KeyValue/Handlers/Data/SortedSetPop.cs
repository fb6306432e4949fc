using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>Pops one member with key and score (BZPOPMIN, BZPOPMAX), or up to <c>count</c> (BZMPOP).</summary>
internal sealed class SortedSetPop(bool lowest, long? count = null) : PopOperation
{
    public override bool Fits(KeyEntry entry) => entry.SortedSet is not null;

    public override void Take(
        SlotTable table, ReadOnlySpan<byte> key, KeyEntry entry, SlotTable targetTable, RespWriter reply, long nowMs)
    {
        var set = entry.SortedSet!.Value;
        reply.Array(count is null ? 3 : 2);
        reply.Bulk(key);
        var taken = (int)Math.Min(count ?? 1, set.Count);
        if (count is not null)
        {
            reply.Array(taken);
        }

        SortedSetPops.Take(table, reply, set, taken, lowest, nested: count is not null);
    }
}
