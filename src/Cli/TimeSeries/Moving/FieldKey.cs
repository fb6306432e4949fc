using Trefoil.TimeSeries.InfluxQl;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.Cli.TimeSeries.Moving;

/// <summary>A field with one of its types.</summary>
internal readonly record struct FieldKey(string Name, ValueKind Kind)
{
    public bool IsNumber => Kind is ValueKind.Float or ValueKind.Integer or ValueKind.Unsigned;

    /// <summary>As a query names it, which tells it from a tag of the same name.</summary>
    public string Selector => $"{Quoting.Quoted(Name)}::{TypeName(Kind)}";

    public static string TypeName(ValueKind kind) => kind switch
    {
        ValueKind.Float => "float",
        ValueKind.Integer => "integer",
        ValueKind.Unsigned => "unsigned",
        ValueKind.Boolean => "boolean",
        _ => "string",
    };

    /// <summary>From a row of SHOW FIELD KEYS.</summary>
    public static FieldKey Of(AnswerRow row) => Of($"{row["fieldKey"]}", $"{row["fieldType"]}");

    public static FieldKey Of(string name, string type) => new(name, type switch
    {
        "float" => ValueKind.Float,
        "integer" => ValueKind.Integer,
        "unsigned" => ValueKind.Unsigned,
        "boolean" => ValueKind.Boolean,
        "string" => ValueKind.Text,
        _ => throw new IOException($"the field '{name}' has the unknown type '{type}'"),
    });
}
