using System.Text;
using Trefoil.Primitives;

namespace Trefoil.TimeSeries.Model;

/// <summary>A field of a measurement. Its type is what the first point said that had it.</summary>
/// <remarks>It is a handle of an entry of a table.</remarks>
internal readonly record struct Field(FieldTable Table, int Index)
{
    /// <summary>One that is not stored here.</summary>
    internal Field(int number, string name, FieldType type)
        : this(new FieldTable(), Index: 0) => Table.Add(number, Encoding.UTF8.GetBytes(name), type);

    /// <summary>Unique in its measurement. Each call decodes it.</summary>
    public string Name => Encoding.UTF8.GetString(Utf8);

    /// <summary>For as long as the measurement is there.</summary>
    public FieldType Type => Table[Index].Type;

    /// <summary>Its name as clients send it.</summary>
    internal ReadOnlySpan<byte> Utf8 => Table.Names[Volatile.Read(ref Table[Index].Name)];

    /// <summary>All nodes agree on its type. Any thread may ask.</summary>
    internal bool IsAgreed { get => Table[Index].IsAgreed; set => Table[Index].IsAgreed = value; }

    /// <summary>Another field has its name now, with the type that all nodes agree on: nobody sees its values.</summary>
    internal bool IsReplaced { get => Table[Index].IsReplaced; set => Table[Index].IsReplaced = value; }

    /// <summary>Place among the fields of the measurement, in the order in which they came.</summary>
    internal int Number => Table[Index].Number;

    public override string ToString() => Name;

    /// <summary>Writes its type and name as <see cref="FieldsReader"/> reads them.</summary>
    internal void Write(ByteWriter writer)
    {
        var name = Utf8;
        writer.Byte((byte)Type);
        writer.UInt16((ushort)name.Length);
        writer.Raw(name);
    }
}
