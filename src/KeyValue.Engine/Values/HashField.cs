using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Engine.Values;

/// <summary>A copy of a field and its value.</summary>
internal readonly record struct HashField(byte[] Field, byte[] Value, long ExpireAtMs = Entry.NoExpiry)
{
    public static HashField Of(Entry entry) => new(entry.Key.ToArray(), entry.Value.ToArray(), entry.ExpireAtMs);
}
