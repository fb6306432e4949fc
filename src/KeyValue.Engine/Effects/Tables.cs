using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Effects;

/// <summary>The numbers of a keyspace's tables, as stored in the WAL and in snapshots.</summary>
/// <remarks>Physical database 0 has a table per hash slot. The others are never sharded, so each is one table.
/// <c>DatabaseLayout</c> maps the numbers that clients use to physical databases.</remarks>
internal static class Tables
{
    public const int Databases = Sharding.StandaloneRules.Databases;

    /// <summary>Function libraries, the layout and a standby's position, as strings. Its keys are not counted, evicted
    /// or flushed.</summary>
    public const int Catalog = HashSlot.Count;

    public const int Count = Catalog + Databases;

    /// <summary>In the catalog, followed by a library's name. The value is its source code.</summary>
    public static ReadOnlySpan<byte> FunctionPrefix => "function:"u8;

    /// <summary>The table of a key in a physical database.</summary>
    public static int Of(int database, ReadOnlySpan<byte> key) => database == 0 ? HashSlot.Of(key) : Catalog + database;

    /// <summary>The tables of a physical database.</summary>
    public static (int First, int End) Of(int database) =>
        database == 0 ? (0, HashSlot.Count) : (Catalog + database, Catalog + database + 1);

    /// <summary>The physical database of a table other than the catalog.</summary>
    public static int DatabaseOf(int table) => Math.Max(0, table - Catalog);

    /// <summary>A hash slot whose owner also has the table. In standalone mode all slots have the same owner.</summary>
    public static int SlotOf(int table) => table & (HashSlot.Count - 1);
}
