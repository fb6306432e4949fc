using System.Text;
using Trefoil.Primitives;

namespace Trefoil.TimeSeries.Schema;

/// <summary>Encodes <see cref="SchemaKey"/>s so that their bytes have their order. Only memory holds these.</summary>
/// <remarks>A name is its characters, each plus one in one byte or three, and then a zero.</remarks>
internal sealed class SortedKeys
{
    /// <summary>A key's bytes besides its characters, unless it has a time.</summary>
    public const int Overhead = 5;

    private const int Wide = 0x80;

    private readonly ByteWriter _bytes = new();
    private readonly StringBuilder _name = new();

    /// <summary>Valid until the next call.</summary>
    public ReadOnlySpan<byte> Of(SchemaKey key)
    {
        Begin(key.Database, key.Kind, key.Measurement);
        Write(key.Policy);
        Write(key.Field);
        if (key.At != default)
        {
            key.At.Write(_bytes);
        }

        return _bytes.Written;
    }

    /// <summary>What the keys of a database's fields begin with, or those of one measurement's.</summary>
    public byte[] FieldsOf(string database, string? measurement)
    {
        Begin(database, SchemaKind.KeepField, measurement);
        return _bytes.ToArray();
    }

    public SchemaKey Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var (database, kind, measurement) = (Name(ref reader), (SchemaKind)reader.Byte(), Name(ref reader));
        var (policy, field) = (Name(ref reader), Name(ref reader));
        return new(database, kind, policy, measurement, field, reader.Ended ? default : HybridTime.Read(ref reader));
    }

    private void Begin(string database, SchemaKind kind, string? measurement)
    {
        _bytes.Clear();
        Write(database);
        _bytes.Byte((byte)kind);
        if (measurement is not null)
        {
            Write(measurement);
        }
    }

    private void Write(string name)
    {
        foreach (var character in name)
        {
            var code = character + 1;
            _bytes.Raw(code < Wide ? [(byte)code] : [(byte)(Wide + (code >> 16)), (byte)(code >> 8), (byte)code]);
        }

        _bytes.Byte(0);
    }

    private string Name(ref ByteReader reader)
    {
        _name.Clear();
        while (reader.Byte() is not 0 and var first)
        {
            var code = first < Wide ? first : ((first - Wide) << 16) | (reader.Byte() << 8) | reader.Byte();
            _name.Append((char)(code - 1));
        }

        return _name.ToString();
    }
}
