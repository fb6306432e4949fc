using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.TimeSeries.Schema;

/// <summary>Builds one entry of the <see cref="SchemaLog"/>: records, each after its length.</summary>
internal sealed class SchemaEntry
{
    private const int LengthBytes = 3;

    private readonly ByteWriter _entry = new();
    private readonly ByteWriter _record = new();

    public bool IsEmpty => _entry.Length == 0;

    public static List<SchemaRecord> Read(byte[] entry)
    {
        List<SchemaRecord> records = [];
        for (var reader = new ByteReader(entry); reader is { Remaining: > 0, Failed: false };)
        {
            // A node proposes only readable records. Every node would skip another one alike.
            if (SchemaCodec.TryRead(reader.Bytes(SchemaLog.MaxEntryBytes)) is { } record)
            {
                records.Add(record);
            }
        }

        return records;
    }

    /// <summary>Returns false, and adds nothing, if the entry has no room for the record.</summary>
    public bool TryAdd(SchemaRecord record)
    {
        _record.Clear();
        SchemaCodec.Write(_record, record);
        if (_entry.Length + LengthBytes + _record.Length > SchemaLog.MaxEntryBytes)
        {
            return false;
        }

        _entry.Bytes(_record.Written);
        return true;
    }

    public void Clear() => _entry.Clear();

    public byte[] ToArray() => _entry.ToArray();
}
