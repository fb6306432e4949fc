using System.Globalization;

namespace Trefoil.TimeSeries.InfluxQl;

/// <summary>Conditions, columns and dimensions.</summary>
internal sealed partial class Parser
{
    private static readonly Expression Nothing = new Expression.Boolean(false);

    /// <summary>A whole expression, which is refused if its tree is too deep to walk.</summary>
    private Expression WholeFormula()
    {
        var place = _lexer.Position;
        var formula = Formula();
        if (formula.Height() <= Expression.MaxHeight)
        {
            return formula;
        }

        Fail($"an expression has more than {Expression.MaxHeight} levels of operators: shorten the one", place);
        return Nothing;
    }

    /// <summary>Operands with operators between them; which binds tighter decides how they are put together.</summary>
    private Expression Formula(int precedence = 0)
    {
        if (++_depth > MaxDepth)
        {
            Fail($"the query is nested deeper than {MaxDepth} levels");
        }

        var chain = new Chain(Operand());
        while (true)
        {
            var token = _lexer.Next();
            if (token.Kind != TokenKind.Operator || Operators.Parse(token.Text) is var op && op.Precedence() <= precedence)
            {
                _lexer.Back(token);
                _depth--;
                return chain.Result;
            }

            chain.Add(op, op is Operator.Matches or Operator.MatchesNot ? RequirePattern() : Formula(op.Precedence()));
        }
    }

    private Expression Operand()
    {
        var token = _lexer.Next();
        switch (token.Kind)
        {
            case TokenKind.Punctuation when token.Text == "(":
                var inner = Formula();
                RequireSign(")");
                return new Expression.Paren(inner);
            case TokenKind.Identifier when _lexer.Peek == '(':
                return Call(token.Text);
            case TokenKind.Identifier:
                _lexer.Back(token);
                return Reference();
            case TokenKind.Keyword when token.Text == "DISTINCT":
                return Distinct();
            case TokenKind.Keyword when token.Text is "TRUE" or "FALSE":
                return new Expression.Boolean(token.Text == "TRUE");
            case TokenKind.Text:
                return new Expression.Text(token.Text);
            case TokenKind.Number:
                return new Expression.Number(double.Parse(token.Text, CultureInfo.InvariantCulture));
            case TokenKind.Integer:
                return WholeNumber(token);
            case TokenKind.Duration:
                var (ns, error) = Durations.Parse(token.Text);
                if (error is not null)
                {
                    Fail(error);
                }

                return new Expression.Duration(ns);
            case TokenKind.Operator when token.Text == "*":
                return Wildcard();
            case TokenKind.Operator when token.Text is "+" or "-":
                return Signed(token);
            case TokenKind.Parameter:
                return Parameter(token);
            default:
                Expected(token, "identifier", "string", "number", "bool");
                return Nothing;
        }
    }

    private Expression WholeNumber(Token token)
    {
        if (long.TryParse(token.Text, CultureInfo.InvariantCulture, out var value))
        {
            return new Expression.Integer(value);
        }

        if (ulong.TryParse(token.Text, CultureInfo.InvariantCulture, out var large))
        {
            return new Expression.Unsigned(large);
        }

        Fail("unable to parse integer", token.Place);
        return Nothing;
    }

    private Expression Signed(Token sign)
    {
        var next = _lexer.Next();
        _lexer.Back(next);
        if (next.Kind is not (TokenKind.Number or TokenKind.Integer or TokenKind.Duration or TokenKind.Identifier) && !next.Is(TokenKind.Punctuation, "("))
        {
            Expected(next, "identifier", "number", "duration", "(");
            return Nothing;
        }

        var operand = Operand();
        if (sign.Text == "+" && operand is Expression.Literal)
        {
            return operand;
        }

        switch (operand)
        {
            case Expression.Number number:
                return new Expression.Number(-number.Value);
            case Expression.Integer integer:
                return new Expression.Integer(-integer.Value);
            case Expression.Duration duration:
                return new Expression.Duration(-duration.Ns);
            case Expression.Unsigned { Value: 1ul << 63 }:
                return new Expression.Integer(long.MinValue);
            case Expression.Unsigned large:
                Fail($"constant -{large.Value} underflows int64");
                return Nothing;
            default:
                return new Expression.Binary(Operator.Multiply, new Expression.Integer(sign.Text == "-" ? -1 : 1), operand);
        }
    }

    private Expression.Reference Reference()
    {
        var name = string.Join('.', Path());
        var token = _lexer.NextRaw();
        if (!token.Is(TokenKind.Punctuation, "::"))
        {
            _lexer.Back(token);
            return new Expression.Reference(name);
        }

        var type = _lexer.NextRaw();
        DataType? cast = (type.Kind, type.Text.ToLowerInvariant()) switch
        {
            (TokenKind.Identifier, "float") => DataType.Float,
            (TokenKind.Identifier, "integer") => DataType.Integer,
            (TokenKind.Identifier, "unsigned") => DataType.Unsigned,
            (TokenKind.Identifier, "string") => DataType.String,
            (TokenKind.Identifier, "boolean") => DataType.Boolean,
            (TokenKind.Keyword, "field") => DataType.AnyField,
            (TokenKind.Keyword, "tag") => DataType.Tag,
            _ => null,
        };
        if (cast is null)
        {
            string[] known = ["float", "integer", "unsigned", "string", "boolean", "field", "tag"];
            Expected(type, type.Kind == TokenKind.Identifier ? known : [.. known.Where(name => name != "unsigned")]);
        }

        return new Expression.Reference(name, cast ?? DataType.Unknown);
    }

    private Expression.Wildcard Wildcard()
    {
        var token = _lexer.NextRaw();
        if (!token.Is(TokenKind.Punctuation, "::"))
        {
            _lexer.Back(token);
            return new Expression.Wildcard();
        }

        var type = _lexer.NextRaw();
        if (type.Kind != TokenKind.Keyword || type.Text is not ("FIELD" or "TAG"))
        {
            Expected(type, "field", "tag");
        }

        return new Expression.Wildcard(type.Text == "TAG" ? DataType.Tag : DataType.AnyField);
    }

    /// <summary>DISTINCT value, or distinct(value): the same from here on.</summary>
    private Expression.Call Distinct()
    {
        var token = _lexer.NextRaw();
        if (token.Is(TokenKind.Punctuation, "("))
        {
            _lexer.Back(token);
            return Call("distinct");
        }

        if (token.Kind != TokenKind.Space)
        {
            Expected(token, "(", "identifier");
        }

        return new Expression.Call("distinct", [new Expression.Reference(Name())]);
    }

    /// <summary>The lexer stands at the parenthesis.</summary>
    private Expression.Call Call(string name)
    {
        RequireSign("(");
        var arguments = new List<Expression>();
        if (Pattern() is { } first)
        {
            arguments.Add(first);
        }
        else if (AcceptSign(")"))
        {
            return new Expression.Call(name.ToLowerInvariant(), arguments);
        }
        else
        {
            arguments.Add(Formula());
        }

        while (AcceptSign(","))
        {
            arguments.Add(Pattern() ?? Formula());
        }

        RequireSign(")");
        return new Expression.Call(name.ToLowerInvariant(), arguments);
    }

    /// <summary>A pattern if one is next. Only the rules know where a slash begins a pattern and where it divides.</summary>
    private Expression? Pattern()
    {
        var space = _lexer.NextRaw();
        if (space.Kind != TokenKind.Space)
        {
            _lexer.Back(space);
        }

        if (!_lexer.BeginsPattern())
        {
            return null;
        }

        var token = _lexer.Pattern();
        if (token.Kind == TokenKind.Bad)
        {
            Fail("bad regex: ", token.Place);
            return Nothing;
        }

        if (Expression.Pattern.Compile(token.Text, _patterns, AllowsDotNetPatterns, out var error) is { } pattern)
        {
            return pattern;
        }

        Fail($"error parsing regexp: {error}", token.Place);
        return Nothing;
    }

    private Expression RequirePattern()
    {
        if (Pattern() is { } pattern)
        {
            return pattern;
        }

        Expected(_lexer.Next(), "regex");
        return Nothing;
    }

    private Expression Parameter(Token token)
    {
        if (token.Text.Length == 1)
        {
            Fail("empty bound parameter");
            return Nothing;
        }

        switch (parameters?.GetValueOrDefault(token.Text[1..]))
        {
            case string value when (_boundLength += value.Length) > MaxBoundLength:
                Fail($"the bound parameters add more than {MaxBoundLength} characters to the query", token.Place);
                return Nothing;
            case string value:
                return new Expression.Text(value);
            case double value:
                return new Expression.Number(value);
            case long value:
                return new Expression.Integer(value);
            case bool value:
                return new Expression.Boolean(value);
            default:
                Fail($"missing parameter: {token.Text[1..]}");
                return Nothing;
        }
    }
}
