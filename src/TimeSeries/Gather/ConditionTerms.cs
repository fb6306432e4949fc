using Google.Protobuf.Collections;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Patterns;
using Trefoil.TimeSeries.Query;

namespace Trefoil.TimeSeries.Gather;

/// <summary>Conditions as messages: operands before their operator, so that a long chain of ORs is a long list and not a deep one.</summary>
/// <remarks>Not as text: it would be read back by the rules of precedence, which parts that the planner made do not follow.</remarks>
internal static class ConditionTerms
{
    private const int MaxArguments = 16; // no function takes more than a few

    /// <summary>Appends the terms of a condition; of null there are none.</summary>
    public static void Write(Expression? condition, RepeatedField<Messages.Term> terms)
    {
        switch (condition)
        {
            case null:
                return;
            case Expression.Paren paren:
                Write(paren.Inner, terms);
                break;
            case Expression.Binary binary:
                Write(binary.Left, terms);
                Write(binary.Right, terms);
                break;
            case Expression.Call call:
                call.Arguments.ToList().ForEach(argument => Write(argument, terms));
                break;
        }

        terms.Add(TermOf(condition));
    }

    /// <summary>Reads a condition, null if there are no terms. False if they are none, or too deep.</summary>
    public static bool TryRead(IEnumerable<Messages.Term> terms, out Expression? condition)
    {
        var (operands, patterns) = (new Stack<Expression>(), new PatternCompiler());
        foreach (var term in terms)
        {
            if (Read(term, operands, patterns) is not { } read)
            {
                condition = null;
                return false;
            }

            operands.Push(read);
        }

        condition = operands.Count == 1 ? operands.Peek() : null;
        return operands.Count <= 1 && (condition?.Height() ?? 0) <= Expression.MaxHeight;
    }

    public static Messages.Reference Write(Expression.Reference reference) =>
        new() { Name = reference.Name, Type = reference.Type == DataType.Unknown ? "" : Expression.TypeText(reference.Type) };

    /// <summary>Null if there is no such type.</summary>
    public static Expression.Reference? Read(Messages.Reference reference) => reference.Type.Length == 0
        ? new Expression.Reference(reference.Name)
        : Enum.GetValues<DataType>().Where(type => Expression.TypeText(type) == reference.Type).Select(type => new Expression.Reference(reference.Name, type)).FirstOrDefault();

    private static Messages.Term TermOf(Expression expression) => expression switch
    {
        Expression.Reference time when time == TimeConditions.Time => new() { PointTime = true },
        Expression.Reference reference => new() { Reference = Write(reference) },
        Expression.Number number => new() { Number = number.Value },
        Expression.Integer integer => new() { Integer = integer.Value },
        Expression.Unsigned unsigned => new() { Unsigned = unsigned.Value },
        Expression.Boolean boolean => new() { Boolean = boolean.Value },
        Expression.Text text => new() { Text = text.Value },
        Expression.Duration duration => new() { DurationNs = duration.Ns },
        Expression.Time time => new() { TimeNs = time.Ns },
        Expression.Pattern pattern => new() { Pattern = pattern.Source },
        Expression.Binary binary => new() { Operator = binary.Op.Text() },
        Expression.Call call => new() { Call = new Messages.Call { Name = call.Name, Arguments = (uint)call.Arguments.Count } },
        Expression.Paren => new() { Parentheses = true },
        _ => new() { DurationNs = 0 }, // a wildcard: like a duration it compares with nothing
    };

    private static Expression? Read(Messages.Term term, Stack<Expression> operands, PatternCompiler patterns)
    {
        if (term.TermCase != Messages.Term.TermOneofCase.Operator)
        {
            return ReadOperand(term, operands, patterns);
        }

        if (!operands.TryPop(out var right) || !operands.TryPop(out var left)
            || Operators.Parse(term.Operator) is not (>= 0 and var op))
        {
            return null;
        }

        return new Expression.Binary(op, left, right);
    }

    private static Expression? ReadOperand(Messages.Term term, Stack<Expression> operands, PatternCompiler patterns)
    {
        switch (term.TermCase)
        {
            case Messages.Term.TermOneofCase.Reference:
                return Read(term.Reference);
            case Messages.Term.TermOneofCase.PointTime:
                return TimeConditions.Time;
            case Messages.Term.TermOneofCase.Number:
                return new Expression.Number(term.Number);
            case Messages.Term.TermOneofCase.Integer:
                return new Expression.Integer(term.Integer);
            case Messages.Term.TermOneofCase.Unsigned:
                return new Expression.Unsigned(term.Unsigned);
            case Messages.Term.TermOneofCase.Boolean:
                return new Expression.Boolean(term.Boolean);
            case Messages.Term.TermOneofCase.Text:
                return new Expression.Text(term.Text);
            case Messages.Term.TermOneofCase.DurationNs:
                return new Expression.Duration(term.DurationNs);
            case Messages.Term.TermOneofCase.TimeNs:
                return new Expression.Time(term.TimeNs);
            case Messages.Term.TermOneofCase.Pattern:
                return Expression.Pattern.Compile(term.Pattern, patterns, allowsDotNet: false, out _);
            case Messages.Term.TermOneofCase.Parentheses:
                return operands.TryPop(out var inner) ? new Expression.Paren(inner) : null;
            case Messages.Term.TermOneofCase.Call when term.Call.Arguments <= Math.Min(operands.Count, MaxArguments):
                var arguments = new Expression[term.Call.Arguments];
                for (var i = arguments.Length - 1; i >= 0; i--)
                {
                    arguments[i] = operands.Pop();
                }

                return new Expression.Call(term.Call.Name, arguments);
            default:
                return null;
        }
    }
}
