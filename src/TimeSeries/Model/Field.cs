using System.Text;
using Trefoil.Primitives;

namespace Trefoil.TimeSeries.Model;

/// <summary>A field of a measurement. Its type is what the first point said that had it.</summary>
internal sealed class Field
{
    private byte[]? _utf8;

    internal Field(int number, string name, FieldType type) => (Number, Name, Type) = (number, name, type);

    /// <summary>Unique in its measurement.</summary>
    public string Name { get; private set; }

    /// <summary>For as long as the measurement is there.</summary>
    public FieldType Type { get; }

    /// <summary>Its name as clients send it.</summary>
    internal ReadOnlySpan<byte> Utf8 => _utf8 ?? Encode();

    /// <summary>All nodes agree on its type. Any thread may ask.</summary>
    internal bool IsAgreed { get; set; }

    /// <summary>Another field has its name now, with the type that all nodes agree on: nobody sees its values.</summary>
    internal bool IsReplaced { get; set; }

    /// <summary>Place among the fields of the measurement, in the order in which they came.</summary>
    internal int Number { get; }

    /// <summary>Writes its type and name as <see cref="FieldsReader"/> reads them.</summary>
    internal void Write(ByteWriter writer)
    {
        var name = Utf8;
        writer.Byte((byte)Type);
        writer.UInt16((ushort)name.Length);
        writer.Raw(name);
    }

    /// <summary>Memtables and blocks refer to this object or its number, so their values follow it.</summary>
    internal void Rename(string name) => (Name, _utf8, IsAgreed) = (name, Encoding.UTF8.GetBytes(name), false);

    private byte[] Encode() => Interlocked.CompareExchange(ref _utf8, Encoding.UTF8.GetBytes(Name), null) ?? _utf8;
}
