using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Query;

namespace Trefoil.TimeSeries.Downsampling;

/// <summary>One run of a continuous query. Times are Unix nanoseconds.</summary>
/// <param name="FromNs">The start of its first interval.</param>
/// <param name="ToNs">The end of its last interval, exclusive. There is nothing to compute unless it is later.</param>
/// <param name="DueNs">The last tick that it stands for: the progress after it.</param>
internal readonly record struct QueryRun(long FromNs, long ToNs, long DueNs);

/// <summary>A parsed continuous query: when it is due, and which intervals a run computes. Immutable.</summary>
/// <remarks>It is due at ticks, which are the boundaries of EVERY, shifted by the offset and the time zone.</remarks>
internal sealed class ContinuousQuery
{
    /// <summary>Intervals that one run catches up on at most, where that does not change the result.</summary>
    public const int StepIntervals = 60;

    /// <summary>Of EVERY, FOR and the interval: 50 years, so that no sum of times overflows.</summary>
    private const long MaxNs = 50 * 365 * 86_400 * SecondNs;

    private const long SecondNs = 1_000_000_000;
    private readonly Statement.Select _select;
    private readonly Query.Windows _intervals;
    private readonly Query.Windows _ticks;
    private readonly long _forNs;
    private readonly long _lookBackNs;
    private readonly bool _mergesRuns;

    /// <exception cref="QueryFailure">It cannot be scheduled.</exception>
    public ContinuousQuery(Statement.CreateContinuous create)
    {
        var select = _select = create.Query;
        if (select.Dimensions.SelectMany(each => each.All()).Any(part => part is Expression.Call { Name: "now" }))
        {
            throw new QueryFailure("the offset of a continuous query's time() must not depend on now()");
        }

        var (interval, offset, _) = Dimensions.Of(select, new Folding(null, select.Zone), 0);
        var every = create.EveryNs > 0 ? create.EveryNs : interval;
        _forNs = Math.Max(create.ForNs, Math.Max(every, interval));
        if (_forNs > MaxNs)
        {
            throw new QueryFailure("the durations of a continuous query must be below 50 years");
        }

        _intervals = new(interval, offset, select.Zone, TimeRange.Earliest, TimeRange.Latest);
        _ticks = new(every, offset, select.Zone, TimeRange.Earliest, TimeRange.Latest);

        // A difference also reads the interval before its range.
        var calls = select.Fields.SelectMany(field => field.Expression.All()).OfType<Expression.Call>().ToList();
        _lookBackNs = calls.Exists(call => Functions.IsStream(call.Name)) ? interval : 0;

        // Limits, fills, subqueries and functions of aggregates give other values over a longer range.
        _mergesRuns = select is { Fill.Kind: FillKind.Null or FillKind.None } && select.Paging == default
            && select.Sources.All(source => source is Source.Measurement)
            && !calls.Exists(call =>
                call.Name == "integral"
                || (!MathFunctions.Has(call.Name) && call.Arguments.Any(argument => argument is Expression.Call)));
    }

    /// <summary>What it reads, also through subqueries.</summary>
    public IEnumerable<Source.Measurement> Sources => SourcesOf(_select);

    /// <summary>The first tick after a time.</summary>
    public long NextDue(long doneNs) => Math.Max(_ticks.At(doneNs).End, doneNs == long.MaxValue ? doneNs : doneNs + 1);

    /// <summary>How long the next run has been due; 0 if it is not.</summary>
    public long LagNs(long doneNs, long nowNs) => doneNs >= nowNs ? 0 : Math.Max(0, nowNs - NextDue(doneNs));

    /// <summary>Whether this query can read points that another writes.</summary>
    public bool Reads(ContinuousQuery other) => other._select.Target is { } target && Sources.Any(source =>
        (source.Database, source.Policy) == (target.Database, target.Policy)
        && (target.Name.Length > 0 ? source.Has(target.Name) : other.Sources.Any(copied =>
            copied.Pattern is null ? source.Has(copied.Name) : source.Pattern is not null || copied.Has(source.Name))));

    /// <summary>The last time at which a run has all that it needs of a query that it reads.</summary>
    /// <remarks>
    /// That one has made its runs up to then, and has closed the intervals in those that this one closes.
    /// </remarks>
    public long ReadyUntil(ContinuousQuery source, long sourceDoneNs)
    {
        var closedNs = source.Floor(source._ticks.At(sourceDoneNs).Start);
        return Math.Min(source.NextDue(sourceDoneNs), _intervals.At(closedNs).End) - 1;
    }

    /// <summary>The run that follows the progress <paramref name="doneNs"/>; null if none is due.</summary>
    /// <param name="doneNs">All ticks up to here are done.</param>
    /// <param name="nowNs">Later ticks are not due.</param>
    /// <param name="retainedNs">The sources have no points before this time.</param>
    /// <param name="isCautious">The shortest run is wanted, since a longer one may have exceeded a limit.</param>
    /// <param name="readyNs">Later ticks wait for the queries that this one reads.</param>
    public QueryRun? Next(
        long doneNs, long nowNs, long retainedNs = long.MinValue, bool isCautious = false, long readyNs = long.MaxValue)
    {
        if (doneNs >= nowNs || NextDue(doneNs) > nowNs)
        {
            return null;
        }

        // A partly expired interval would get a wrong value. Only the newest is computed from whatever is left, and
        // only until one run has seen it closed.
        var (interval, every) = (_intervals.Interval, _ticks.Interval);
        var open = Floor(_ticks.At(nowNs).Start);
        var newest = _ticks.At(doneNs).Start >= open ? open : Floor(open - 1);
        var oldest = retainedNs > 0 ? Math.Min(Ceiling(retainedNs + _lookBackNs), newest) : long.MinValue;
        doneNs = Math.Max(doneNs, oldest);

        var first = NextDue(doneNs);
        if (first > readyNs)
        {
            return null;
        }

        var step = _mergesRuns && !isCautious ? Math.Min(interval, MaxNs / StepIntervals) * StepIntervals : interval;
        var until = Math.Min(Math.Min(nowNs, readyNs), doneNs + Math.Max(step, SecondNs));
        var last = Math.Max(first, _ticks.At(until).Start);

        // FOR counts on the zone's clock. The interval of the previous tick was still open then, so it is computed
        // again even where EVERY and the interval do not divide each other.
        var reach = first - _forNs;
        var shift = _intervals.ZoneOffset(first) - _intervals.ZoneOffset(reach);
        var from = Math.Min(Ceiling(reach + (Math.Abs(shift) < interval ? shift : 0)), Floor(_ticks.At(doneNs).Start));
        var (start, end) = _intervals.At(last);
        return new QueryRun(Math.Max(from, oldest), every < interval && last - start >= every ? end : start, last);
    }

    /// <summary>The statement of a run. As in InfluxDB, its range replaces the query's conditions on time.</summary>
    public Statement.Select Over(QueryRun run)
    {
        var time = new Expression.Reference("time");
        var range = new Expression.Binary(
            Operator.And,
            new Expression.Binary(Operator.GreaterOrEqual, time, new Expression.Integer(run.FromNs)),
            new Expression.Binary(Operator.Less, time, new Expression.Integer(run.ToNs)));
        return _select with
        {
            Condition = WithoutTime(_select.Condition) is { } rest
                ? new Expression.Binary(Operator.And, new Expression.Paren(rest), range)
                : range,
        };
    }

    private static Expression? WithoutTime(Expression? condition) => condition switch
    {
        Expression.Binary { Op: Operator.And or Operator.Or } both =>
            (WithoutTime(both.Left), WithoutTime(both.Right)) switch
            {
                ({ } left, { } right) => new Expression.Binary(both.Op, left, right),
                var (left, right) => left ?? right,
            },
        Expression.Paren paren => WithoutTime(paren.Inner) is { } inner ? new Expression.Paren(inner) : null,
        Expression.Binary binary when IsTime(binary.Left) || IsTime(binary.Right) => null,
        _ => condition,
    };

    private static bool IsTime(Expression side) =>
        side is Expression.Reference name && name.Name.Equals("time", StringComparison.OrdinalIgnoreCase);

    private static IEnumerable<Source.Measurement> SourcesOf(Statement.Select select) => select.Sources
        .SelectMany(source => source is Source.Subquery inner ? SourcesOf(inner.Select) : [(Source.Measurement)source]);

    private long Floor(long timeNs) => _intervals.At(timeNs).Start;

    private long Ceiling(long timeNs) => _intervals.At(timeNs - 1).End;
}
