using Trefoil.Primitives;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.TimeSeries.Store;

/// <summary>What all nodes agree on in the ordered store: R and the register's key, to the record that it holds.</summary>
/// <remarks>The key I holds the <see cref="SchemaPosition"/>.</remarks>
internal static class AgreedTable
{
    private const byte Registers = (byte)'R';
    private const byte Position = (byte)'I';

    /// <summary>Puts what has changed since the last call into a batch.</summary>
    public static void Save(SchemaRegisters agreed, OrderedBatch batch)
    {
        var (key, value) = (new ByteWriter(), new ByteWriter());
        if (agreed.Position is { } position)
        {
            position.Write(value);
            batch.Put([Position], value.Written);
        }

        foreach (var (register, record) in agreed.Unsaved)
        {
            key.Clear();
            key.Byte(Registers);
            register.Write(key);
            if (record is null)
            {
                batch.Delete(key.Written);
                continue;
            }

            value.Clear();
            SchemaCodec.Write(value, record);
            batch.Put(key.Written, value.Written);
        }

        agreed.Saved();
    }

    public static void Load(SchemaRegisters agreed, IOrderedReader stored)
    {
        var value = new ByteWriter();
        if (stored.TryGet([Position], value))
        {
            var reader = new ByteReader(value.Written);
            var position = SchemaPosition.Read(ref reader);
            agreed.Advance(reader.Ended ? position : throw CatalogTables.Damaged("the position of the schema"));
        }

        using var cursor = stored.Scan([Registers], [Registers + 1]);
        while (cursor.MoveNext())
        {
            agreed.Merge(SchemaCodec.TryRead(cursor.Value) ?? throw CatalogTables.Damaged("what nodes agree on"));
            agreed.Saved();
        }

        agreed.Saved();
    }
}
