using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Query;

/// <summary>Whether a condition holds for the cells of a point.</summary>
internal delegate bool PointFilter(ReadOnlySpan<Cell> slots);

/// <summary>Makes filters. They stop at the deciding term, and search a long OR by a <see cref="TermIndex"/>.</summary>
/// <param name="slots">The cell of each reference.</param>
/// <param name="stop">Interrupts patterns.</param>
internal sealed class PointFilters(IReadOnlyDictionary<Expression.Reference, int> slots, CancellationToken stop)
{
    /// <summary>A run of fewer terms tries them all.</summary>
    private const int FewTerms = 8;

    public PointFilter Compile(Expression condition) =>
        IsPredicate(condition) ? Logical(condition) : Computed(condition);

    /// <summary>It is true, false or null. Any other operand makes an AND or OR false, whatever the rest.</summary>
    private static bool IsPredicate(Expression condition) => condition switch
    {
        Expression.Paren paren => IsPredicate(paren.Inner),
        Expression.Binary(var op, var left, var right) when op.IsLogical() => IsPredicate(left) && IsPredicate(right),
        Expression.Binary binary => binary.Op.IsComparison(),
        _ => condition is Expression.Boolean,
    };

    /// <summary>The operands of a run of one operator, without their parentheses.</summary>
    private static List<Expression> Terms(Expression run, Operator op)
    {
        var terms = new List<Expression>();
        for (var pending = new Stack<Expression>([run]); pending.TryPop(out var term);)
        {
            switch (term)
            {
                case Expression.Paren paren:
                    pending.Push(paren.Inner);
                    break;
                case Expression.Binary binary when binary.Op == op:
                    pending.Push(binary.Right);
                    pending.Push(binary.Left);
                    break;
                default:
                    terms.Add(term);
                    break;
            }
        }

        return terms;
    }

    /// <summary>The reference that a term compares by != with a number or a text; null for any other term.</summary>
    private static (Expression.Reference Reference, bool IsText)? Excluded(Expression term) =>
        term is Expression.Binary(Operator.NotEqual, Expression.Reference reference, var right)
        && Folding.Constant(right) is { Kind: not CellKind.Boolean } value
            ? (reference, value.Kind == CellKind.Text)
            : null;

    /// <summary>An OR is decided by its first true term, and an AND by its first false one.</summary>
    private static PointFilter Run(PointFilter[] filters, bool deciding) => cells =>
    {
        foreach (var filter in filters)
        {
            if (filter(cells) == deciding)
            {
                return deciding;
            }
        }

        return !deciding;
    };

    private PointFilter Logical(Expression condition) => condition switch
    {
        Expression.Paren paren => Logical(paren.Inner),
        Expression.Binary { Op: Operator.And } => Run([.. Both(Terms(condition, Operator.And))], deciding: false),
        Expression.Binary { Op: Operator.Or } => Run([.. Either(Terms(condition, Operator.Or))], deciding: true),
        _ => Computed(condition),
    };

    private PointFilter Computed(Expression condition)
    {
        int SlotOf(Expression part) => part is Expression.Reference reference ? slots[reference] : -1;
        var formula = Formulas.Compile(condition, SlotOf, floatDivision: false, stop);
        return cells => formula(cells) is { Kind: CellKind.Boolean, Boolean: true };
    }

    /// <summary>Many comparisons of one reference by != are searched like the OR of their opposites.</summary>
    private IEnumerable<PointFilter> Both(List<Expression> terms) =>
        terms.Count < FewTerms ? terms.Select(Logical) : terms.GroupBy(Excluded).SelectMany(same =>
            same.Key is null ? same.Select(Logical) : NoneOf([.. same.Cast<Expression.Binary>()]));

    /// <summary>The first term stays, because none holds for a value that is missing or of another kind.</summary>
    private PointFilter[] NoneOf(List<Expression.Binary> terms)
    {
        var isOneOf = Run([.. Either([.. terms.Select(term => term with { Op = Operator.Equal })])], deciding: true);
        return [Computed(terms[0]), cells => !isOneOf(cells)];
    }

    /// <summary>Each term goes into the index of that one of its references which tells most terms apart.</summary>
    private IEnumerable<PointFilter> Either(List<Expression> terms)
    {
        if (terms.Count < FewTerms)
        {
            return terms.Select(Logical);
        }

        var bounds = terms.ConvertAll(term => TermBounds.Of(Terms(term, Operator.And)));
        var variety = bounds.SelectMany(each => each).Distinct().CountBy(bound => bound.Reference).ToDictionary();
        var chosen = bounds.Select(each => each.MaxBy(bound => variety[bound.Reference]));
        return chosen.Zip(terms.Select(Logical), (bound, filter) => (Bounds: bound, Filter: filter))
            .GroupBy(term => term.Bounds?.Reference)
            .SelectMany(same => same.Key is null
                ? same.Select(term => term.Filter)
                : [new TermIndex(slots[same.Key], same!).Holds]);
    }
}
