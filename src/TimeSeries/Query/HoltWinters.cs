using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Query;

/// <summary>holt_winters(): exponential smoothing of a level, a damped trend and a season.</summary>
/// <remarks>
/// The weights minimize the squared errors of the forecasts one interval ahead. The season is added to the level or,
/// if all values are positive and that fits better, multiplied with it.
/// </remarks>
internal sealed class HoltWinters
{
    private const int MaxRounds = 100;
    private const int TrendValues = 10;
    private const double MinStep = 1e-3;
    private const double MinDamping = 0.8;

    private readonly double[] _values; // one for each interval; NaN where it has none
    private readonly double[] _firstSeason;
    private readonly double[] _season;
    private readonly double _firstLevel;
    private readonly double _firstTrend;
    private readonly bool _multiplies;
    private readonly CancellationToken _stop;

    /// <summary>Starts from a line through the first two seasons, and their mean distances from it.</summary>
    private HoltWinters(double[] values, int period, bool multiplies, CancellationToken stop)
    {
        (_values, _multiplies, _stop) = (values, multiplies, stop);
        (_firstSeason, _season) = (new double[period], new double[period]);
        var span = period > 1 ? period : Math.Min(TrendValues, values.Length) / 2;
        var (first, second) = (Center(0, span), Center(span, span));
        _firstTrend = values.Length >= 2 * span && second is { } next
            ? (next.Value - first!.Value.Value) / (next.Index - first.Value.Index)
            : 0;
        _firstLevel = first!.Value.Value - (_firstTrend * (first.Value.Index + 1));
        for (var i = 0; i < period; i++)
        {
            _firstSeason[i] = new[] { i, i + period }.Where(at => period > 1 && Has(at))
                .Select(at => Remove(values[at], _firstLevel + (_firstTrend * (at + 1))))
                .DefaultIfEmpty(multiplies ? 1 : 0).Average();
        }
    }

    public static bool Has(string name) => name is "holt_winters" or "holt_winters_with_fit";

    /// <summary>The forecasts after the last value. Fewer than two values, or less than a season, give none.</summary>
    /// <param name="call">The function with its arguments.</param>
    /// <param name="rows">The aggregate's rows, earliest first.</param>
    /// <param name="windows">Their intervals.</param>
    /// <param name="wanted">It ends after so many rows; 0 is all.</param>
    /// <param name="budget">Of the statement.</param>
    public static RowTable Compute(Expression.Call call, RowTable rows, Windows windows, long wanted, Budget budget)
    {
        var ahead = ((Expression.Integer)call.Arguments[1]).Value;
        var period = Math.Max(1, ((Expression.Integer)call.Arguments[2]).Value);
        budget.CheckBuckets(ahead);
        var (result, series) = (rows.Like(), Regular(rows, windows, budget));
        if (series.Count < Math.Max(2, period))
        {
            return result;
        }

        using var memory = new Lease(budget);
        memory.Take(sizeof(double) * (series.Count + (4 * period)));
        double[] values = [.. Enumerable.Range(0, series.Count).Select(i => series[i][0].Float)];
        bool[] forms = period > 1 && !values.Any(value => value <= 0) ? [false, true] : [false];
        var (model, weights, _) = forms.Select(form => new HoltWinters(values, (int)period, form, budget.Stop).Fit())
            .MinBy(fit => fit.Error);
        var (time, index) = (series.Times[0], 0L);
        foreach (var forecast in model.Forecasts(weights))
        {
            if (index >= values.Length || call.Name != "holt_winters")
            {
                result.Add(time, Cell.Of(forecast));
            }

            var hasEnough = wanted > 0 && result.Count == wanted;
            if (hasEnough || ++index - values.Length == ahead || time > TimeRange.Latest - windows.Interval)
            {
                break;
            }

            time = windows.Next(time, descending: false);
        }

        return result;
    }

    /// <summary>One row for each interval from the first value to the last, with NaN in the gaps.</summary>
    private static RowTable Regular(RowTable rows, Windows windows, Budget budget)
    {
        var series = rows.Like();
        for (var i = 0; i < rows.Count; i++)
        {
            var start = windows.At(rows.Times[i]).Start;
            var isRepeated = series.Count > 0 && series.Times[^1] == start;
            if (!rows[i][0].IsNumber || !double.IsFinite(rows[i][0].Number) || isRepeated)
            {
                continue;
            }

            while (series.Count > 0 && windows.Next(series.Times[^1], descending: false) is var gap && gap < start)
            {
                budget.CheckBuckets(series.Count);
                series.Add(gap, Cell.Of(double.NaN));
            }

            series.Add(start, Cell.Of(rows[i][0].Number));
        }

        return series;
    }

    /// <summary>A compass search from the best point of a coarse grid.</summary>
    private (HoltWinters Model, double[] Weights, double Error) Fit()
    {
        double[] levels = [0.1, 0.5, 0.9], others = [0.02, 0.4];
        var grid = from level in levels
                   from trend in others
                   from season in others
                   select new[] { level, trend, season, 1 };
        var (best, error) = grid.Select(Scored).MinBy(tried => tried.Error);
        for (var (round, step) = (0, 0.2); round < MaxRounds && step > MinStep; round++)
        {
            var (near, lower) = Enumerable.Range(0, 2 * best.Length).Select(move =>
            {
                var (moved, at) = ((double[])best.Clone(), move / 2);
                moved[at] = Math.Clamp(moved[at] + (move % 2 == 0 ? step : -step), at == 3 ? MinDamping : 0, 1);
                return Scored(moved);
            }).MinBy(tried => tried.Error);
            (best, error, step) = lower < error ? (near, lower, step) : (best, error, step / 2);
        }

        return (this, best, error);
    }

    private (double[] Weights, double Error) Scored(double[] weights)
    {
        _stop.ThrowIfCancellationRequested();
        var error = _values.Zip(Forecasts(weights))
            .Sum(pair => double.IsNaN(pair.First) ? 0 : (pair.First - pair.Second) * (pair.First - pair.Second));
        return (weights, double.IsNaN(error) ? double.PositiveInfinity : error);
    }

    /// <summary>For each interval, without end, what the values before it predict.</summary>
    /// <param name="weights">Of a new value in the level, the trend and the season; then the trend's damping.</param>
    private IEnumerable<double> Forecasts(double[] weights)
    {
        var (level, trend) = (_firstLevel, _firstTrend);
        _firstSeason.CopyTo(_season, 0);
        for (var (i, at) = (0, 0); ; i++, at = at + 1 == _season.Length ? 0 : at + 1)
        {
            trend *= weights[3];
            level += trend;
            yield return _multiplies ? level * _season[at] : level + _season[at];
            if (Has(i))
            {
                var change = weights[0] * (Remove(_values[i], _season[at]) - level);
                (level, trend) = (level + change, trend + (weights[1] * change));
                _season[at] += _season.Length > 1 ? weights[2] * (Remove(_values[i], level) - _season[at]) : 0;
            }
        }
    }

    private bool Has(int index) => index < _values.Length && !double.IsNaN(_values[index]);

    private double Remove(double value, double part) => _multiplies ? value / part : value - part;

    /// <summary>The mean index and the mean value of some intervals; null if they have no value.</summary>
    private (double Index, double Value)? Center(int from, int count)
    {
        var known = Enumerable.Range(from, count).Where(Has);
        return known.Any() ? (known.Average(), known.Average(at => _values[at])) : null;
    }
}
