using Trefoil.Primitives;

namespace Trefoil.TimeSeries.Schema;

/// <summary>
/// Times for what is created without a majority, so that it loses against whatever the node did not know.
/// </summary>
/// <remarks>
/// The latest record wins, in every release. So such a record gets the time just after those that it knowingly
/// replaces. Without any, its time is mirrored into early 1970: below every real time, and of two the earlier wins.
/// </remarks>
internal static class Provisional
{
    private const long Mirror = 1L << 33;

    public static SchemaRecord Of(SchemaRecord record, SchemaRegisters known) =>
        record is not (SchemaRecord.KeepPolicy or SchemaRecord.PreferPolicy or SchemaRecord.KeepQuery) ? record
        : known.Outranked(record).ToList() switch
        {
            [] => record with { At = Mirrored(record.At) },
            var others when others.Find(other => Says(other, record)) is { } same => same,
            var others => record with { At = After(others.Max(other => other.At)) },
        };

    /// <summary>What a drop would end although it was created later, with times that outlast the drop.</summary>
    public static IEnumerable<SchemaRecord> Outlasting(SchemaRecord drop, SchemaRegisters known) =>
        from record in drop is SchemaRecord.DropDatabase or SchemaRecord.DropPolicy or SchemaRecord.DropQuery
            ? known.Of(drop.Database)
            : []
        where record.At < drop.At && MadeAtMs(record.At) > drop.At.PhysicalMs && SchemaRules.Ends(drop, record)
        select record with { At = After(drop.At) };

    /// <summary>The real time of a record, if its own is mirrored.</summary>
    public static long MadeAtMs(HybridTime at) => at.PhysicalMs is > Mirror / 2 and <= Mirror
        ? ((Mirror - at.PhysicalMs) * 1000) + 999 - at.Counter
        : at.PhysicalMs;

    private static bool Says(SchemaRecord other, SchemaRecord record) => other with { At = record.At } == record;

    /// <summary>Seconds count down as milliseconds, and milliseconds in the counter.</summary>
    private static HybridTime Mirrored(HybridTime at) =>
        new(Mirror - (at.PhysicalMs / 1000), (ushort)(999 - (at.PhysicalMs % 1000)), at.Node);

    private static HybridTime After(HybridTime at) => HybridTime.Unpack(at.Packed + 1, at.Node);
}
