using System.Globalization;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Engine.Persistence;

/// <summary>The catalog in a snapshot: its LSN, the layout and a standby's position as metadata, and libraries in
/// Redis' format.</summary>
/// <remarks>Readers that do not understand it skip it entirely.</remarks>
internal sealed record CatalogSection(ulong Lsn, DatabaseLayout Layout, List<byte[]> Libraries)
{
    public static ReadOnlySpan<byte> LsnField => "trefoil-catalog"u8;

    public static ReadOnlySpan<byte> LayoutField => "trefoil-databases"u8;

    public static ReadOnlySpan<byte> PositionField => "trefoil-standby"u8;

    public SourcePosition? Position { get; init; }

    public static CatalogSection Of(Keyspace keys)
    {
        if (keys.ExistingTable(Tables.Catalog) is not { } catalog)
        {
            return new(0, default, []);
        }

        lock (catalog)
        {
            var libraries = catalog.Entries().Where(entry => entry.Key.StartsWith(Tables.FunctionPrefix))
                .Select(entry => entry.Text(new byte[IntegerText.MaxLength]).ToArray());
            return new(catalog.LastLsn, Catalog.LayoutOf(catalog), [.. libraries.Order(Comparer<byte[]>.Create(
                static (left, right) => left.AsSpan().SequenceCompareTo(right)))])
            {
                Position = Catalog.PositionOf(catalog),
            };
        }
    }

    public void Write(RdbWriter rdb)
    {
        if (Lsn > 0)
        {
            rdb.Aux(LsnField, System.Text.Encoding.ASCII.GetBytes(Lsn.ToString(CultureInfo.InvariantCulture)));
        }

        if (!Layout.IsIdentity)
        {
            rdb.Aux(LayoutField, Layout.ToBytes());
        }

        if (Position is not null)
        {
            rdb.Aux(PositionField, Position.ToBytes());
        }

        foreach (var code in Libraries)
        {
            rdb.Byte(RdbOpcode.Function);
            rdb.String(code);
        }
    }
}
