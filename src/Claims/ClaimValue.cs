using System.Globalization;

namespace Trefoil.Claims;

/// <summary>What a claim states: a text, a number, an integer, a boolean, or a reference to another subject.</summary>
/// <remarks>The number 1.0 and the integer 1 are different values.</remarks>
public sealed record ClaimValue
{
    internal ClaimValue(string type, object value) => (Type, Value) = (type, value);

    /// <summary>Text, Number, Integer, Boolean or Reference.</summary>
    public string Type { get; }

    /// <summary>A string, double, long or bool.</summary>
    public object Value { get; }

    /// <summary>A Text.</summary>
    public static implicit operator ClaimValue(string text) => new("Text", text);

    /// <summary>A Number.</summary>
    public static implicit operator ClaimValue(double number) => new("Number", number + 0.0); // -0.0 is 0.0

    /// <summary>An Integer.</summary>
    public static implicit operator ClaimValue(long integer) => new("Integer", integer);

    /// <summary>A Boolean.</summary>
    public static implicit operator ClaimValue(bool truth) => new("Boolean", truth);

    /// <summary>A reference to another subject.</summary>
    public static ClaimValue Reference(string subject) => new("Reference", subject);

    /// <inheritdoc/>
    public override string ToString() => Convert.ToString(Value, CultureInfo.InvariantCulture)!;
}
