using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>What a blocking pop takes from the first non-empty key.</summary>
internal abstract class PopOperation
{
    /// <summary>The destination key; null if the result goes to the client.</summary>
    public virtual byte[]? Target => null;

    /// <summary>Whether the key, which exists, holds the right type.</summary>
    public abstract bool Fits(KeyEntry entry);

    /// <summary>Pops from a key of the right type and writes the reply. The slot's lock is held.</summary>
    public abstract void Take(
        SlotTable table, ReadOnlySpan<byte> key, KeyEntry entry, SlotTable targetTable, RespWriter reply, long nowMs);

    /// <summary>The reply when all keys are empty and blocking is not possible.</summary>
    public virtual void Nothing(RespWriter reply) => reply.NullArray();
}
