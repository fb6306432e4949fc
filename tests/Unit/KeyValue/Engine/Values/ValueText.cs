using System.Text;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Unit.KeyValue.Engine.Streams;

namespace Trefoil.Unit.KeyValue.Engine.Values;

/// <summary>A value as text for comparing stores: its digest, and what a digest leaves out of hashes and streams.</summary>
internal static class ValueText
{
    public static string Of(KeyEntry entry)
    {
        if (entry.Stream is { } stream)
        {
            return $"{KeyDigest.OfValue(entry)} {string.Join('|', StreamText.State(stream, hasSeenTimes: false))}";
        }

        List<HashField> fields = [];
        entry.Hash?.Scan(0, int.MaxValue, fields);
        return KeyDigest.OfValue(entry) + string.Concat(fields.Where(field => field.ExpireAtMs != Entry.NoExpiry)
            .Select(field => $" {Encoding.Latin1.GetString(field.Field)}@{field.ExpireAtMs}")
            .Order(StringComparer.Ordinal));
    }
}
