using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>The fields that a row of a chain has, in order.</summary>
internal sealed class RowShape(Field[] fields, bool isGroup)
{
    public Field[] Fields { get; } = fields;

    /// <summary>The row stands for a compressed group of rows with these fields, and with versions of their own.</summary>
    public bool IsGroup { get; } = isGroup;

    /// <summary>The fields for these names and types, which the measurement gets if it does not have them.</summary>
    public static RowShape Of(Measurement measurement, ReadOnlySpan<byte> fields, bool isGroup)
    {
        var found = new List<Field>();
        var reader = new FieldsReader(fields);
        while (reader.MoveNext())
        {
            found.Add(measurement.Take(reader.Name, reader.Type));
        }

        return new RowShape([.. found], isGroup);
    }

    /// <summary>Which value of a row is the field's: the last, if a client named it twice; -1 if none is.</summary>
    public int IndexOf(Field field) => Array.LastIndexOf(Fields, field);
}
