using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.SlotMigration;

/// <summary>Function libraries go along with migrating slots, so that a new shard can serve FCALL on them.</summary>
/// <remarks>Each library is one record of the catalog. The target keeps its own library of the same name.</remarks>
internal static class LibraryCopy
{
    public static void Write(Keyspace keys, SlotCopy copy, ByteWriter target)
    {
        if (keys.ExistingTable(Tables.Catalog) is not { } catalog)
        {
            return;
        }

        lock (catalog)
        {
            foreach (var entry in catalog.Entries().Where(entry => entry.Key.StartsWith(Tables.FunctionPrefix)))
            {
                copy.Write(Tables.Catalog, entry, target);
                copy.Close(target);
            }
        }
    }

    /// <summary>Under the table's lock: whether the record is of a library that is there already.</summary>
    public static bool IsKnown(SlotTable table, ReadOnlySpan<byte> record)
    {
        var effect = new EffectReader(record);
        return table.Slot == Tables.Catalog && effect.Next() && table.Contains(effect.Key, 0);
    }
}
