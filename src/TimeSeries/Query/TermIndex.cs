namespace Trefoil.TimeSeries.Query;

/// <summary>Terms of an OR with bounds on one cell. A point is tried only against those that include it.</summary>
/// <remarks>It is an interval tree in an array: the middle of each span is the root of that span.</remarks>
internal sealed class TermIndex
{
    private readonly int _slot;
    private readonly (TermBounds Bounds, PointFilter Filter)[] _terms; // by their lower bounds
    private readonly double[] _highest; // the highest upper bound in each root's span

    public TermIndex(int slot, IEnumerable<(TermBounds Bounds, PointFilter Filter)> terms)
    {
        _slot = slot;
        _terms = [.. terms.OrderBy(term => term.Bounds.Low)];
        _highest = new double[_terms.Length];
        Measure(0, _terms.Length);
    }

    public bool Holds(ReadOnlySpan<Cell> cells) => Holds(cells, TermBounds.KeyOf(cells[_slot]), 0, _terms.Length);

    private bool Holds(ReadOnlySpan<Cell> cells, double key, int start, int end)
    {
        var root = (start + end) / 2;
        if (start == end || key < _terms[start].Bounds.Low || key > _highest[root])
        {
            return false;
        }

        var (bounds, filter) = _terms[root];
        return (key >= bounds.Low && key <= bounds.High && filter(cells))
            || Holds(cells, key, start, root)
            || Holds(cells, key, root + 1, end);
    }

    private double Measure(int start, int end)
    {
        if (start == end)
        {
            return double.NegativeInfinity;
        }

        var root = (start + end) / 2;
        var ofOthers = Math.Max(Measure(start, root), Measure(root + 1, end));
        return _highest[root] = Math.Max(_terms[root].Bounds.High, ofOthers);
    }
}
