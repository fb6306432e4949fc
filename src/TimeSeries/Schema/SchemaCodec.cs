using Trefoil.Primitives;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Schema;

/// <summary>A record as bytes, on disk and between nodes: kind, time, database, then what the kind has.</summary>
internal static class SchemaCodec
{
    /// <summary>The longest record, in bytes. Names and conditions come from clients; whoever makes a record of them looks first.</summary>
    public const int MaxBytes = 1 << 20;

    /// <summary>Appends a record.</summary>
    public static void Write(ByteWriter writer, SchemaRecord record)
    {
        writer.Byte((byte)SchemaKey.Of(record).Kind);
        record.At.Write(writer);
        writer.Text(record.Database);
        switch (record)
        {
            case SchemaRecord.KeepPolicy keep:
                keep.Settings.Write(writer);
                break;
            case SchemaRecord.DropPolicy drop:
                writer.Text(drop.Policy);
                break;
            case SchemaRecord.PreferPolicy prefer:
                writer.Text(prefer.Policy);
                break;
            case SchemaRecord.KeepField keep:
                writer.Text(keep.Policy);
                writer.Text(keep.Measurement);
                writer.Text(keep.Field);
                writer.Byte((byte)keep.Type);
                writer.UInt64(keep.Since);
                break;
            case SchemaRecord.DropMeasurement drop:
                writer.Text(drop.Measurement);
                break;
            case SchemaRecord.DeletePoints delete:
                writer.Text(delete.Series);
                writer.UInt64((ulong)delete.FromNs);
                writer.UInt64((ulong)delete.ToNs);
                break;
            case SchemaRecord.KeepQuery keep:
                writer.Text(keep.Name);
                writer.Text(keep.Text);
                writer.UInt64((ulong)keep.DoneNs);
                writer.UInt64((ulong)keep.Last.AtMs);
                writer.Text(keep.Last.Node);
                writer.UInt64((ulong)keep.Last.Written);
                writer.Text(keep.Last.Error);
                break;
            case SchemaRecord.DropQuery drop:
                writer.Text(drop.Name);
                break;
        }
    }

    /// <summary>The record of these bytes; null if <see cref="Write"/> writes none so. Nobody vouches for them.</summary>
    public static SchemaRecord? TryRead(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > MaxBytes)
        {
            return null;
        }

        var reader = new ByteReader(bytes);
        var kind = (SchemaKind)reader.Byte();
        var at = HybridTime.Read(ref reader);
        var record = Read(ref reader, kind, at, reader.Text(MaxBytes));
        if (!reader.Ended || record is null || !MakesSense(record))
        {
            return null;
        }

        // Texts that are no UTF-8 and numbers longer than they need be would be records that differ and look the same.
        var writer = new ByteWriter(bytes.Length);
        Write(writer, record);
        return writer.Written.SequenceEqual(bytes) ? record : null;
    }

    /// <summary>Whether <see cref="TryRead"/> reads what <see cref="Write"/> writes of it.</summary>
    internal static bool IsSound(SchemaRecord record)
    {
        var writer = new ByteWriter();
        Write(writer, record);
        return writer.Length <= MaxBytes && MakesSense(record);
    }

    private static SchemaRecord? Read(ref ByteReader reader, SchemaKind kind, HybridTime at, string database) => kind switch
    {
        SchemaKind.KeepDatabase => new SchemaRecord.KeepDatabase(database, at),
        SchemaKind.DropDatabase => new SchemaRecord.DropDatabase(database, at),
        SchemaKind.KeepPolicy => new SchemaRecord.KeepPolicy(database, RetentionPolicy.Read(ref reader), at),
        SchemaKind.DropPolicy => new SchemaRecord.DropPolicy(database, reader.Text(MaxBytes), at),
        SchemaKind.PreferPolicy => new SchemaRecord.PreferPolicy(database, reader.Text(MaxBytes), at),
        SchemaKind.KeepField => new SchemaRecord.KeepField(
            database, reader.Text(MaxBytes), reader.Text(MaxBytes), reader.Text(MaxBytes), (FieldType)reader.Byte(), reader.UInt64(), at),
        SchemaKind.DropMeasurement => new SchemaRecord.DropMeasurement(database, reader.Text(MaxBytes), at),
        SchemaKind.DeletePoints => new SchemaRecord.DeletePoints(database, reader.Text(MaxBytes), (long)reader.UInt64(), (long)reader.UInt64(), at),
        SchemaKind.KeepQuery => new SchemaRecord.KeepQuery(
            database, reader.Text(MaxBytes), reader.Text(MaxBytes), (long)reader.UInt64(), at)
        {
            Last = new((long)reader.UInt64(), reader.Text(MaxBytes), (long)reader.UInt64(), reader.Text(MaxBytes)),
        },
        SchemaKind.DropQuery => new SchemaRecord.DropQuery(database, reader.Text(MaxBytes), at),
        _ => null,
    };

    /// <summary>Whether it says something that a node can say.</summary>
    private static bool MakesSense(SchemaRecord record) => record.Database.Length > 0 && record switch
    {
        SchemaRecord.KeepPolicy { Settings: var settings } => settings is { Name.Length: > 0, DurationNs: >= 0, ShardGroupDurationNs: >= 0, Replicas: >= 0 },
        SchemaRecord.DropPolicy drop => drop.Policy.Length > 0,
        SchemaRecord.KeepField keep => keep.Policy.Length > 0 && Enum.IsDefined(keep.Type),
        SchemaRecord.DeletePoints delete => delete.FromNs <= delete.ToNs,
        SchemaRecord.KeepQuery keep => keep is { DoneNs: >= 0, Last.AtMs: >= 0 and <= long.MaxValue / 1_000_000 },
        _ => true,
    };
}
