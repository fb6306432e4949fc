namespace Trefoil.TimeSeries.InfluxQl;

/// <summary>Builds an expression from left to right, and keeps long runs of AND or OR shallow.</summary>
/// <remarks>Both are associative, so such a run becomes a balanced tree that can be walked by recursion.</remarks>
internal sealed class Chain(Expression first)
{
    /// <summary>Runs up to this length lean left, so they print as they were written.</summary>
    private const int MaxUnbalanced = 16;

    private readonly List<Expression> _terms = [first];
    private Operator _op;

    public Expression Result => Join(0, _terms.Count);

    /// <summary>Applies an operator to all that came before and one more operand.</summary>
    public void Add(Operator op, Expression right)
    {
        if (_terms.Count > 1 && (op != _op || !op.IsLogical()))
        {
            _terms[0] = Result;
            _terms.RemoveRange(1, _terms.Count - 1);
        }

        _op = op;
        _terms.Add(right);
    }

    private Expression Join(int start, int count)
    {
        var left = count <= MaxUnbalanced ? count - 1 : count / 2;
        return count == 1
            ? _terms[start]
            : new Expression.Binary(_op, Join(start, left), Join(start + left, count - left));
    }
}
