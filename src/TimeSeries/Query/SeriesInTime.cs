using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Query;

/// <summary>SHOW with a time condition: a series counts only if it has a point at such a time.</summary>
internal static class SeriesInTime
{
    /// <summary>No point outside these times meets the condition.</summary>
    public static TimeBounds BoundsOf(Expression? condition)
    {
        if (!TimeConditions.AreIn(condition))
        {
            return TimeBounds.All;
        }

        var (_, range) = TimeRange.Split(condition, new Folding(null, null));
        return new(range.From ?? TimeRange.Earliest, range.To ?? TimeRange.Latest);
    }

    /// <summary>Says whether a series has such a point; null if there is no time in the condition.</summary>
    public static Func<Series, bool>? Test(
        Measurement measurement, Expression? condition, StoreReader reader, Budget budget)
    {
        if (!TimeConditions.AreIn(condition))
        {
            return null;
        }

        var (rest, range) = TimeRange.Split(condition, new Folding(null, null));
        var windows = new Windows(0, 0, null, range.From ?? TimeRange.Earliest, range.To ?? TimeRange.Latest);
        var fields = measurement.Fields;
        var read = !TimeConditions.AreIn(rest) ? null : new PointRead(
            0, new ReadRequest([.. fields.Select(Reference)], hasDriver: false, rest, budget), windows)
        { MaxRows = 1 };
        var access = new SeriesAccess(reader, 0, Descending: false, budget);
        return series => read is not null
            ? new SeriesSource(series, access).Pages(read, new(fields.Count)).Any()
            : fields.Any(field =>
            {
                budget.Stop.ThrowIfCancellationRequested();
                using var column = reader.Open(series, field, windows.From, windows.To);
                return column.MoveNext();
            });
    }

    private static Expression.Reference Reference(Field field) => new(field.Name, Typing.Of(field.Type));
}
