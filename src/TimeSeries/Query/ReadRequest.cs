using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Query;

/// <summary>Which cells are wanted of points, and of which points.</summary>
internal sealed class ReadRequest
{
    /// <param name="references">What a row shows.</param>
    /// <param name="hasDriver">Only points that have the first of them are wanted; else points that have any.</param>
    /// <param name="condition">What has to hold for a point; null means nothing.</param>
    /// <param name="budget">Of the statement.</param>
    public ReadRequest(
        IReadOnlyList<Expression.Reference> references, bool hasDriver, Expression? condition, Budget budget)
    {
        budget.Hold(condition);
        (Shown, HasDriver) = (references, hasDriver);
        var asked = condition?.All().OfType<Expression.Reference>().Distinct().ToList() ?? [];
        References = [.. references, .. asked];
        TimeSlot = asked.IndexOf(TimeConditions.Time) is >= 0 and var time ? Width + time : -1;
        if (condition is not null)
        {
            var slots = asked.Index().ToDictionary(pair => pair.Item, pair => Width + pair.Index);
            var filters = new PointFilters(slots, budget.Stop);

            // Terms of time alone were passed down to the subquery: its rows may be stamped with an earlier time.
            var ofRows = TimeSlot < 0 ? condition : TimeConditions.Divide(condition).Others;
            Filter = ofRows is null ? null : filters.Compile(ofRows);
            SeriesFilter = TagConditions.Rest(condition) is { } rest ? filters.Compile(rest) : null;
        }
    }

    /// <summary>What a row shows, then what the condition asks for.</summary>
    public IReadOnlyList<Expression.Reference> References { get; }

    /// <summary>What a row shows.</summary>
    public IReadOnlyList<Expression.Reference> Shown { get; }

    /// <summary>How many cells a row shows.</summary>
    public int Width => Shown.Count;

    public bool HasDriver { get; }

    /// <summary>The cell that the filters take the point's time from; negative if they need none.</summary>
    public int TimeSlot { get; }

    /// <summary>For a subquery's rows, over the cells of all references; null if every point is wanted.</summary>
    public PointFilter? Filter { get; }

    /// <summary>The same for points of series, which were chosen by their tags.</summary>
    public PointFilter? SeriesFilter { get; }
}
