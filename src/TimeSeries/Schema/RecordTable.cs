using Trefoil.Primitives;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Schema;

/// <summary>Schema records in the order of their keys. Those of fields are packed. One owner.</summary>
internal sealed class RecordTable
{
    /// <summary>A field's type, <see cref="SchemaRecord.KeepField.Since"/> and time.</summary>
    private const int ValueBytes = 1 + sizeof(ulong) + HybridTime.Size;

    private readonly SortedDictionary<string, SortedDictionary<SchemaKey, SchemaRecord>> _databases =
        new(StringComparer.Ordinal);

    private readonly PackedMap _fields = new(ValueBytes);
    private readonly SortedKeys _keys = new();
    private readonly ByteWriter _value = new();
    private long _objectBytes;

    public IEnumerable<SchemaRecord> All => _databases.Keys.SelectMany(database => Of(database));

    /// <summary>About the memory that they take.</summary>
    public long Bytes => _objectBytes + _fields.Bytes;

    /// <summary>What the record of a field adds to <see cref="Bytes"/>, if its names have so many characters.</summary>
    public static long CostOfField(int nameLengths) => PackedMap.CostOf(nameLengths + SortedKeys.Overhead, ValueBytes);

    /// <summary>The records of a database. With a measurement, they include only its fields.</summary>
    public IEnumerable<SchemaRecord> Of(string database, string? measurement = null)
    {
        if (!_databases.TryGetValue(database, out var others))
        {
            return [];
        }

        var fields = _fields.From(_keys.FieldsOf(database, measurement))
            .Select(entry => FieldOf(_keys.Read(entry.Key.Span), entry.Value.Span));
        return others.TakeWhile(IsBeforeFields).Select(other => other.Value).Concat(fields)
            .Concat(others.SkipWhile(IsBeforeFields).Select(other => other.Value));

        static bool IsBeforeFields(KeyValuePair<SchemaKey, SchemaRecord> other) => other.Key.Kind < SchemaKind.KeepField;
    }

    public SchemaRecord? Find(SchemaKey key)
    {
        if (key.Kind == SchemaKind.KeepField)
        {
            return _fields.TryFind(_keys.Of(key), out var value) ? FieldOf(key, value) : null;
        }

        return _databases.GetValueOrDefault(key.Database)?.GetValueOrDefault(key);
    }

    /// <summary>Adds a record whose key is free.</summary>
    public void Add(SchemaKey key, SchemaRecord record)
    {
        if (!_databases.TryGetValue(key.Database, out var others))
        {
            _databases[key.Database] = others = [];
        }

        if (record is SchemaRecord.KeepField field)
        {
            _value.Clear();
            _value.Byte((byte)field.Type);
            _value.UInt64(field.Since);
            field.At.Write(_value);
            _fields.Add(_keys.Of(key), _value.Written);
        }
        else
        {
            others.Add(key, record);
            _objectBytes += CostOf(key, record);
        }
    }

    public void Remove(SchemaKey key)
    {
        if (key.Kind == SchemaKind.KeepField)
        {
            _fields.Remove(_keys.Of(key));
        }
        else if (_databases[key.Database].Remove(key, out var record))
        {
            _objectBytes -= CostOf(key, record);
        }
    }

    private static SchemaRecord.KeepField FieldOf(SchemaKey key, ReadOnlySpan<byte> value)
    {
        var reader = new ByteReader(value);
        var (type, since, at) = ((FieldType)reader.Byte(), reader.UInt64(), HybridTime.Read(ref reader));
        return new(key.Database, key.Policy, key.Measurement, key.Field, type, since, at);
    }

    private static long CostOf(SchemaKey key, SchemaRecord record)
    {
        var text = (record as SchemaRecord.DeletePoints)?.Series ?? (record as SchemaRecord.KeepQuery)?.Text ?? "";
        var names = key.Database.Length + key.Policy.Length + key.Measurement.Length + key.Field.Length;
        return 420 + (2L * (names + text.Length));
    }
}
