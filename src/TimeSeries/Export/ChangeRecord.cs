using Trefoil.Primitives;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Export;

/// <summary>A write or a schema change, as the archive stores it.</summary>
/// <remarks>
/// Format 1: the byte 1, the Unix time in milliseconds as u64, and a kind byte. Kind 1 continues with the database and
/// the policy as texts, the version as u64 and a <see cref="PointBatch"/>, whose marked points do not count. Kind 2
/// continues as in <see cref="BackupMessage.WriteSchema"/>.
/// <para>
/// The time is that of the version, or the owner's wall clock if that is earlier: after a restart, the hybrid clock
/// runs up to ten seconds ahead.
/// </para>
/// </remarks>
internal sealed record ChangeRecord(long AtMs, VersionedPoints? Points, IReadOnlyList<SchemaRecord> Schema)
{
    /// <summary>From this offset on, the records of all owners for one change are equal.</summary>
    public const int BodyAt = 9;

    private const byte Format = 1;
    private const byte PointsKind = 1;
    private const byte SchemaKind = 2;

    public static byte[] Of(long nowMs, Policy policy, PointBatch batch, HybridTime version) =>
        Of(nowMs, policy.Database.Name, policy.Settings.Name, batch.Bytes, version);

    public static byte[] Of(long nowMs, string database, string policy, ReadOnlySpan<byte> batch, HybridTime version)
    {
        var writer = Begin(Math.Min(nowMs, version.PhysicalMs), PointsKind);
        writer.Text(database);
        writer.Text(policy);
        writer.UInt64(version.Packed);
        return [.. writer.Written, .. batch];
    }

    /// <summary>One record for each version in a <see cref="Blocks.GroupBatch"/>.</summary>
    public static List<byte[]> OfGroups(long nowMs, string database, string policy, ReadOnlySpan<byte> groups) =>
    [
        .. GroupPoints.Of(groups.ToArray()).Select(
            each => Of(nowMs, database, policy, each.Batch.Bytes, HybridTime.Unpack(each.Version, NodeId.None))),
    ];

    public static List<byte[]> Of(long nowMs, IEnumerable<SchemaRecord> records) =>
        [.. records.Select(record => Of(nowMs, record))];

    /// <summary>A continuous query's progress has the time of its run, so that a restore to an earlier time leaves it
    /// out.</summary>
    public static byte[] Of(long nowMs, SchemaRecord record)
    {
        var atMs = record is SchemaRecord.KeepQuery { Last.AtMs: > 0 and var ranMs }
            ? ranMs
            : Provisional.MadeAtMs(record.At);
        var writer = Begin(Math.Min(nowMs, atMs), SchemaKind);
        BackupMessage.WriteSchema(writer, [record]);
        return writer.ToArray();
    }

    public static long TimeOf(byte[] record)
    {
        var reader = new ByteReader(record);
        reader.Byte();
        return (long)reader.UInt64();
    }

    /// <summary>Null if the bytes are not a record. The points share them.</summary>
    public static ChangeRecord? TryRead(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes.Span);
        var (format, atMs, kind) = (reader.Byte(), (long)reader.UInt64(), reader.Byte());
        if (format == Format && kind == SchemaKind)
        {
            var schema = BackupMessage.ReadSchema(ref reader);
            return reader.Ended ? new(atMs, null, schema) : null;
        }

        var (database, policy) = (reader.Text(CatalogRecord.MaxName), reader.Text(CatalogRecord.MaxName));
        var version = reader.UInt64();
        return format == Format && kind == PointsKind && !reader.Failed && BatchCheck.Count(reader.Rest) > 0
            ? new(atMs, new(database, policy, version, bytes[^reader.Remaining..]), [])
            : null;
    }

    private static ByteWriter Begin(long atMs, byte kind)
    {
        var writer = new ByteWriter();
        writer.Byte(Format);
        writer.UInt64((ulong)atMs);
        writer.Byte(kind);
        return writer;
    }
}
