namespace Trefoil.Wire.LineProtocol;

/// <summary>What the value of a field is, as its spelling says.</summary>
internal enum ValueKind
{
    /// <summary><c>1</c>, <c>-1.5</c>, <c>2e9</c>: 64-bit floating point, never infinite.</summary>
    Float,

    /// <summary><c>1i</c>: 64-bit signed.</summary>
    Integer,

    /// <summary><c>1u</c>: 64-bit unsigned.</summary>
    Unsigned,

    /// <summary><c>t</c>, <c>true</c>, <c>f</c>, <c>false</c>, and with capitals.</summary>
    Boolean,

    /// <summary><c>"text"</c>, which may go over several lines.</summary>
    Text,
}
