using System.Globalization;
using System.Text.RegularExpressions;

namespace Trefoil.TimeSeries.InfluxQl;

/// <summary>A piece of a condition, a column or a dimension. <see cref="object.ToString"/> gives it as InfluxQL, and is what tells two of them apart.</summary>
public abstract record Expression
{
    private Expression()
    {
    }

    /// <summary>A field or a tag; a type is a cast, or what the planner found.</summary>
    public sealed record Reference(string Name, DataType Type = DataType.Unknown) : Expression
    {
        /// <inheritdoc/>
        public override string ToString() => Type == DataType.Unknown ? Quoting.Name(Name) : $"{Quoting.Name(Name)}::{TypeText(Type)}";
    }

    /// <summary>A literal that has a value by itself.</summary>
    public abstract record Literal : Expression;

    /// <summary>12.5</summary>
    public sealed record Number(double Value) : Literal
    {
        /// <inheritdoc/>
        public override string ToString() => Value.ToString("0.000################", CultureInfo.InvariantCulture);
    }

    /// <summary>12</summary>
    public sealed record Integer(long Value) : Literal
    {
        /// <inheritdoc/>
        public override string ToString() => Value.ToString(CultureInfo.InvariantCulture);
    }

    /// <summary>A whole number above the largest signed one.</summary>
    public sealed record Unsigned(ulong Value) : Literal
    {
        /// <inheritdoc/>
        public override string ToString() => Value.ToString(CultureInfo.InvariantCulture);
    }

    /// <summary>true, false</summary>
    public sealed record Boolean(bool Value) : Literal
    {
        /// <inheritdoc/>
        public override string ToString() => Value ? "true" : "false";
    }

    /// <summary>'text'</summary>
    public sealed record Text(string Value) : Literal
    {
        /// <inheritdoc/>
        public override string ToString() => Quoting.Text(Value);
    }

    /// <summary>10m, in nanoseconds.</summary>
    public sealed record Duration(long Ns) : Literal
    {
        /// <inheritdoc/>
        public override string ToString() => Durations.Text(Ns);
    }

    /// <summary>An instant in nanoseconds since 1970; it has no form of its own in a query.</summary>
    public sealed record Time(long Ns) : Literal
    {
        /// <inheritdoc/>
        public override string ToString() => $"'{TimeText.Format(Ns)}'";
    }

    /// <summary>/pattern/</summary>
    public sealed record Pattern(Regex Regex, string Source) : Literal
    {
        /// <inheritdoc/>
        public override string ToString() => $"/{Source.Replace("/", "\\/", StringComparison.Ordinal)}/";
    }

    /// <summary>*, *::field, *::tag</summary>
    public sealed record Wildcard(DataType Type = DataType.Unknown) : Expression
    {
        /// <inheritdoc/>
        public override string ToString() => Type switch
        {
            DataType.AnyField => "*::field",
            DataType.Tag => "*::tag",
            _ => "*",
        };
    }

    /// <summary>mean(value); the name in small letters. DISTINCT value is distinct(value).</summary>
    public sealed record Call(string Name, IReadOnlyList<Expression> Arguments) : Expression
    {
        /// <inheritdoc/>
        public override string ToString() => $"{Name}({string.Join(", ", Arguments)})";
    }

    /// <summary>left op right</summary>
    public sealed record Binary(Operator Op, Expression Left, Expression Right) : Expression
    {
        /// <inheritdoc/>
        public override string ToString() => $"{Side(Left, Op.Precedence())} {Op.Text()} {Side(Right, Op.Precedence() + 1)}";

        /// <summary>-x is a product, and folding leaves parentheses out: they stand where it would be read otherwise.</summary>
        private static string Side(Expression side, int precedence) => side is Binary inner && inner.Op.Precedence() < precedence ? $"({side})" : $"{side}";
    }

    /// <summary>(inner): kept, for errors quote what was written.</summary>
    public sealed record Paren(Expression Inner) : Expression
    {
        /// <inheritdoc/>
        public override string ToString() => $"({Inner})";
    }

    /// <summary>This and all that is in it, from the outside in.</summary>
    public IEnumerable<Expression> All()
    {
        yield return this;
        IEnumerable<Expression> parts = this switch
        {
            Call call => call.Arguments,
            Binary binary => [binary.Left, binary.Right],
            Paren paren => [paren.Inner],
            _ => [],
        };
        foreach (var inner in parts.SelectMany(part => part.All()))
        {
            yield return inner;
        }
    }

    /// <summary>The same with each part replaced by what <paramref name="replace"/> gives for it; null means: look inside.</summary>
    public Expression Rewrite(Func<Expression, Expression?> replace)
    {
        ArgumentNullException.ThrowIfNull(replace);
        return replace(this) ?? this switch
        {
            Call call => call with { Arguments = [.. call.Arguments.Select(argument => argument.Rewrite(replace))] },
            Binary binary => binary with { Left = binary.Left.Rewrite(replace), Right = binary.Right.Rewrite(replace) },
            Paren paren => new Paren(paren.Inner.Rewrite(replace)),
            _ => this,
        };
    }

    /// <summary>How InfluxQL writes a type.</summary>
    internal static string TypeText(DataType type) => type switch
    {
        DataType.AnyField => "field",
        _ => type.ToString().ToLowerInvariant(),
    };
}
