using Trefoil.Primitives;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Export;

internal delegate T BodyReader<out T>(ref ByteReader reader);

/// <summary>A version byte and a body: the form of the calls, answers, notes and cursors of a backup of points.</summary>
internal static class BackupMessage
{
    private const byte Format = 1;

    public static ReadOnlyMemory<byte> Write(Action<ByteWriter>? body = null)
    {
        var writer = new ByteWriter();
        writer.Byte(Format);
        body?.Invoke(writer);
        return writer.WrittenMemory;
    }

    public static bool TryRead<T>(ReadOnlySpan<byte> message, BodyReader<T> body, out T value)
    {
        var reader = new ByteReader(message);
        value = reader.Byte() == Format ? body(ref reader) : default!;
        return reader.Ended && message[0] == Format;
    }

    /// <summary>Reads items up to the end of the message.</summary>
    public static List<T> ReadAll<T>(ref ByteReader reader, BodyReader<T> item)
    {
        var items = new List<T>();
        while (reader is { Remaining: > 0, Failed: false })
        {
            items.Add(item(ref reader));
        }

        return items;
    }

    /// <summary>The database and the policy as texts, the version as u64, and the points after a varint length.</summary>
    public static void WritePoints(ByteWriter writer, VersionedPoints points)
    {
        writer.Text(points.Database);
        writer.Text(points.Policy);
        writer.UInt64(points.Version);
        writer.Bytes(points.Points.Span);
    }

    public static VersionedPoints ReadPoints(ref ByteReader reader) => new(
        reader.Text(CatalogRecord.MaxName), reader.Text(CatalogRecord.MaxName), reader.UInt64(),
        reader.Bytes(int.MaxValue).ToArray());

    /// <summary>Each record in the format of <see cref="SchemaCodec"/>, after a varint length.</summary>
    public static void WriteSchema(ByteWriter writer, IEnumerable<SchemaRecord> records)
    {
        var one = new ByteWriter();
        foreach (var record in records)
        {
            one.Clear();
            SchemaCodec.Write(one, record);
            writer.Bytes(one.Written);
        }
    }

    public static List<SchemaRecord> ReadSchema(ref ByteReader reader) => ReadAll(ref reader, static (ref reader) =>
    {
        var record = SchemaCodec.TryRead(reader.Bytes(SchemaCodec.MaxBytes));
        if (record is null)
        {
            reader.Fail();
        }

        return record!;
    });
}
