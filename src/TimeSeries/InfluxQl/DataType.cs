namespace Trefoil.TimeSeries.InfluxQl;

/// <summary>What the value of an expression is. In the order of preference: where measurements disagree about a field, the first of their types is taken.</summary>
internal enum DataType
{
    /// <summary>64-bit floating point.</summary>
    Float,

    /// <summary>64-bit signed.</summary>
    Integer,

    /// <summary>64-bit unsigned.</summary>
    Unsigned,

    /// <summary>A text.</summary>
    String,

    /// <summary>True or false.</summary>
    Boolean,

    /// <summary>A tag's value.</summary>
    Tag,

    /// <summary>Written <c>::field</c>: whichever type the field has.</summary>
    AnyField,

    /// <summary>Not known: no such field or tag.</summary>
    Unknown,
}
