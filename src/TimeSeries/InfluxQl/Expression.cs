using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Trefoil.TimeSeries.Patterns;

namespace Trefoil.TimeSeries.InfluxQl;

/// <summary>A piece of a condition, a column or a dimension. <see cref="object.ToString"/> gives it as InfluxQL, and is what tells two of them apart.</summary>
internal abstract record Expression
{
    /// <summary>The deepest tree that is accepted from outside. Walks over expressions recurse.</summary>
    internal const int MaxHeight = 1000;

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
        public override string ToString()
        {
            // Stored queries are parsed again, and this format keeps only 15 digits. InfluxQL has no exponents.
            var text = Value.ToString("0.000################", CultureInfo.InvariantCulture);
            for (var digits = 15; !Value.Equals(double.Parse(text, CultureInfo.InvariantCulture)); digits++)
            {
                var decimals = Math.Max(3, digits - (int)Math.Log10(Math.Abs(Value)));
                text = Value.ToString($"F{decimals}", CultureInfo.InvariantCulture);
            }

            return text;
        }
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
    public sealed record Pattern : Literal
    {
        private readonly PatternMatcher? _matcher;
        private readonly Regex? _regex;

        private Pattern(PatternMatcher matcher, string source) => (_matcher, Source) = (matcher, source);

        private Pattern(Regex regex, string source) => (_regex, Source) = (regex, source);

        /// <summary>The text between the slashes.</summary>
        public string Source { get; }

        /// <summary>Compiles a pattern in RE2 syntax; null and the reason if it is none.</summary>
        /// <param name="source">The text between the slashes.</param>
        /// <param name="compiler">One for all patterns of a query.</param>
        /// <param name="allowsDotNet">For a deletion that 0.1.0 may have stored: what is not RE2 is .NET's.</param>
        /// <param name="error">Why it is no RE2 pattern.</param>
        internal static Pattern? Compile(string source, PatternCompiler compiler, bool allowsDotNet, out string error)
        {
            try
            {
                return compiler.Compile(source, out error) is { } matcher ? new Pattern(matcher, source)
                    : allowsDotNet ? new Pattern(DotNetRegex(source), source)
                    : null;
            }
            catch (Exception refusal) when (refusal is ArgumentException or NotSupportedException)
            {
                error = refusal.Message;
                return null;
            }
        }

        internal bool IsMatch(string text, CancellationToken stop = default) =>
            _matcher?.IsMatch(text, stop) ?? _regex!.IsMatch(text);

        private static Regex DotNetRegex(string source) => new(
            source.Replace("(?P<", "(?<", StringComparison.Ordinal),
            RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);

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
        public override string ToString() => Print(new StringBuilder()).ToString();
    }

    /// <summary>left op right</summary>
    public sealed record Binary(Operator Op, Expression Left, Expression Right) : Expression
    {
        /// <inheritdoc/>
        public override string ToString() => Print(new StringBuilder()).ToString();
    }

    /// <summary>(inner): kept, for errors quote what was written.</summary>
    public sealed record Paren(Expression Inner) : Expression
    {
        /// <inheritdoc/>
        public override string ToString() => Print(new StringBuilder()).ToString();
    }

    private bool HasParts => this is Call or Binary or Paren;

    /// <summary>This and all that is in it, from the outside in.</summary>
    public IEnumerable<Expression> All() => HasParts ? Walk().Select(step => step.Part) : [this];

    /// <summary>The same with each part replaced by what <paramref name="replace"/> gives for it; null means: look inside.</summary>
    public Expression Rewrite(Func<Expression, Expression?> replace)
    {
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
        DataType.Float => "float",
        DataType.Integer => "integer",
        DataType.Unsigned => "unsigned",
        DataType.String => "string",
        DataType.Boolean => "boolean",
        DataType.Tag => "tag",
        DataType.AnyField => "field",
        _ => "unknown",
    };

    /// <summary>The levels of the tree, measured without recursion.</summary>
    internal int Height() => HasParts ? Walk().Max(step => step.Level) : 1;

    private IEnumerable<(Expression Part, int Level)> Walk()
    {
        var pending = new Stack<(Expression Part, int Level)>();
        pending.Push((this, 1));
        while (pending.TryPop(out var step))
        {
            yield return step;
            IReadOnlyList<Expression> parts = step.Part switch
            {
                Call call => call.Arguments,
                Binary binary => [binary.Left, binary.Right],
                Paren paren => [paren.Inner],
                _ => [],
            };
            for (var i = parts.Count - 1; i >= 0; i--)
            {
                pending.Push((parts[i], step.Level + 1));
            }
        }
    }

    /// <summary>-x is a product, and folding drops parentheses: they are added where precedence needs them.</summary>
    private StringBuilder Print(StringBuilder text, int precedence = 0)
    {
        switch (this)
        {
            case Binary binary when binary.Op.Precedence() < precedence:
                return Print(text.Append('(')).Append(')');
            case Binary(var op, var left, var right):
                left.Print(text, op.Precedence()).Append(' ').Append(op.Text()).Append(' ');
                return right.Print(text, op.Precedence() + 1);
            case Paren paren:
                return paren.Inner.Print(text.Append('(')).Append(')');
            case Call call:
                text.Append(call.Name).Append('(');
                for (var i = 0; i < call.Arguments.Count; i++)
                {
                    call.Arguments[i].Print(text.Append(i == 0 ? "" : ", "));
                }

                return text.Append(')');
            default:
                return text.Append(ToString());
        }
    }
}
