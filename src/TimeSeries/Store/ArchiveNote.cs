using Trefoil.Primitives;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.TimeSeries.Store;

/// <summary>What an archive must know about a record of the WAL, and could not learn from a later catalog.</summary>
/// <remarks>
/// It precedes each record while the WAL is held, which needs feature level 5. Format: <see cref="Kind"/>, the time as
/// u64, the two names as texts, and after a varint length the schema as in <see cref="BackupMessage.WriteSchema"/>.
/// </remarks>
/// <param name="LoggedMs">The owner's wall clock, shortly before the commit.</param>
/// <param name="Database">That of the record's points; empty without any.</param>
/// <param name="Policy">Their retention policy.</param>
/// <param name="Schema">The record's changes of the schema.</param>
internal sealed record ArchiveNote(long LoggedMs, string Database, string Policy, IReadOnlyList<SchemaRecord> Schema)
{
    /// <summary>One of the kinds of <see cref="LogRecords"/>.</summary>
    public const byte Kind = 4;

    /// <summary>Null if the record has no note, or a malformed one.</summary>
    public static ArchiveNote? TryRead(ref ByteReader reader)
    {
        if (reader.Byte() != Kind)
        {
            return null;
        }

        var loggedMs = (long)reader.UInt64();
        var (database, policy) = (reader.Text(CatalogRecord.MaxName), reader.Text(CatalogRecord.MaxName));
        var encoded = new ByteReader(reader.Bytes(int.MaxValue));
        var schema = BackupMessage.ReadSchema(ref encoded);
        return reader.Failed || encoded.Failed ? null : new(loggedMs, database, policy, schema);
    }

    public void Write(ByteWriter writer)
    {
        var encoded = new ByteWriter(16);
        BackupMessage.WriteSchema(encoded, Schema);
        writer.Byte(Kind);
        writer.UInt64((ulong)LoggedMs);
        writer.Text(Database);
        writer.Text(Policy);
        writer.Bytes(encoded.Written);
    }
}
