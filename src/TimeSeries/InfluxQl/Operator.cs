namespace Trefoil.TimeSeries.InfluxQl;

/// <summary>What stands between two expressions.</summary>
internal enum Operator
{
    /// <summary>+</summary>
    Add,

    /// <summary>-</summary>
    Subtract,

    /// <summary>*</summary>
    Multiply,

    /// <summary>/</summary>
    Divide,

    /// <summary>%</summary>
    Modulo,

    /// <summary>&amp;</summary>
    BitAnd,

    /// <summary>|</summary>
    BitOr,

    /// <summary>^</summary>
    BitXor,

    /// <summary>AND</summary>
    And,

    /// <summary>OR</summary>
    Or,

    /// <summary>=</summary>
    Equal,

    /// <summary>!= and &lt;&gt;</summary>
    NotEqual,

    /// <summary>=~</summary>
    Matches,

    /// <summary>!~</summary>
    MatchesNot,

    /// <summary>&lt;</summary>
    Less,

    /// <summary>&lt;=</summary>
    LessOrEqual,

    /// <summary>&gt;</summary>
    Greater,

    /// <summary>&gt;=</summary>
    GreaterOrEqual,
}

/// <summary>How operators are written, and which binds tighter.</summary>
internal static class Operators
{
    private static readonly string[] Texts = ["+", "-", "*", "/", "%", "&", "|", "^", "AND", "OR", "=", "!=", "=~", "!~", "<", "<=", ">", ">="];

    public static string Text(this Operator op) => Texts[(int)op];

    public static Operator Parse(string text) => (Operator)Array.IndexOf(Texts, text);

    /// <summary>Higher binds tighter; equals go from the left.</summary>
    public static int Precedence(this Operator op) => op switch
    {
        Operator.Or => 1,
        Operator.And => 2,
        >= Operator.Equal => 3,
        Operator.Add or Operator.Subtract or Operator.BitOr or Operator.BitXor => 4,
        _ => 5,
    };

    public static bool IsLogical(this Operator op) => op is Operator.And or Operator.Or;

    public static bool IsComparison(this Operator op) => op >= Operator.Equal;

    /// <summary>What says the same with its sides changed: a &lt; b is b &gt; a.</summary>
    public static Operator Mirrored(this Operator op) => op switch
    {
        Operator.Less => Operator.Greater,
        Operator.LessOrEqual => Operator.GreaterOrEqual,
        Operator.Greater => Operator.Less,
        Operator.GreaterOrEqual => Operator.LessOrEqual,
        _ => op,
    };
}
