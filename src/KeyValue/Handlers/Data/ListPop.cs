using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>Pops one element with its key (BLPOP, BRPOP), or up to <c>count</c> as an array (BLMPOP).</summary>
internal sealed class ListPop(bool fromHead, long? count = null) : PopOperation
{
    public override bool Fits(KeyEntry entry) => entry.List is not null;

    public override void Take(
        SlotTable table, ReadOnlySpan<byte> key, KeyEntry entry, SlotTable targetTable, RespWriter reply, long nowMs)
    {
        reply.Array(2);
        reply.Bulk(key);
        if (count is { } many)
        {
            ListPops.Take(table, reply, entry.List!.Value, many, fromHead);
        }
        else
        {
            ListPops.TakeOne(table, reply, entry.List!.Value, fromHead);
        }
    }
}

/// <summary>Moves one element from a list to another (BLMOVE, BRPOPLPUSH).</summary>
internal sealed class ListMove(byte[] target, bool fromHead, bool toHead) : PopOperation
{
    public override byte[] Target => target;

    public override bool Fits(KeyEntry entry) => entry.List is not null;

    public override void Take(
        SlotTable table, ReadOnlySpan<byte> key, KeyEntry entry, SlotTable targetTable, RespWriter reply, long nowMs) =>
        ListPops.Move(table, reply, entry.List!.Value, targetTable, target, fromHead, toHead, nowMs);

    public override void Nothing(RespWriter reply) => reply.Null();
}
