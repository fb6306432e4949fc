namespace Trefoil.TimeSeries.Model;

/// <summary>What the values of a field are. Persisted: numbers stay.</summary>
internal enum FieldType : byte
{
    /// <summary>64-bit floating point, never NaN or infinite.</summary>
    Float = 1,

    /// <summary>64-bit signed.</summary>
    Integer = 2,

    /// <summary>64-bit unsigned.</summary>
    Unsigned = 3,

    /// <summary>True or false.</summary>
    Boolean = 4,

    /// <summary>UTF-8.</summary>
    Text = 5,
}

/// <summary>The names that users know the types by.</summary>
internal static class FieldTypes
{
    /// <summary>As InfluxDB names it: float, integer, unsigned, boolean, string.</summary>
    public static string Name(this FieldType type) => type switch
    {
        FieldType.Float => "float",
        FieldType.Integer => "integer",
        FieldType.Unsigned => "unsigned",
        FieldType.Boolean => "boolean",
        _ => "string",
    };
}
