using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Patterns;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Gather;

/// <summary>What one store has of an answer: all that a node computes for a query of another node, or of its own.</summary>
/// <param name="store">What is read.</param>
/// <param name="limits">What one question may cost here. Series are counted by who asks: only it knows how many there are.</param>
/// <param name="hasCaughtUp">This node has what was written while it was away.</param>
internal sealed class PartAnswers(TimeSeriesStore store, QueryLimits limits, Func<bool> hasCaughtUp)
{
    /// <summary>The answer, part by part as it is computed. It ends with <see cref="Part.End"/> or <see cref="Part.Refused"/>, or is <see cref="Part.Behind"/>. One thread at a time.</summary>
    /// <param name="question">What is asked.</param>
    /// <param name="stop">Nobody wants to know any more: it throws.</param>
    public IEnumerable<Part> Answer(Messages.Question question, CancellationToken stop)
    {
        if (!question.EvenIfBehind && !hasCaughtUp())
        {
            yield return new Part.Behind();
            yield break;
        }

        using var reader = store.Read(question.Shards.Select(shard => (int)shard).ToHashSet());
        var budget = new Budget(limits with { MaxSeries = int.MaxValue }, stop);
        using var parts = Parts(question, reader, budget).GetEnumerator();
        var (points, series) = (0L, 0);
        Part part;
        do
        {
            try
            {
                part = parts.MoveNext() ? parts.Current : new Part.End();
            }
            catch (QueryFailure failure)
            {
                part = new Part.Refused(failure.Message);
            }

            yield return part with { Points = budget.Points - points, Series = budget.Series - series };
            (points, series) = (budget.Points, budget.Series);
        }
        while (part is not (Part.End or Part.Refused));
    }

    private static IEnumerable<Part> Parts(Messages.Question question, StoreReader reader, Budget budget) => question.AboutCase switch
    {
        Messages.Question.AboutOneofCase.Schema => Schema(question.Schema, reader, budget),
        Messages.Question.AboutOneofCase.Groups => Groups(question.Groups, reader, budget),
        Messages.Question.AboutOneofCase.Series => Series(question.Series, reader, budget),
        _ => [new Part.Refused(AskedGroups.Unknown("the question").Message)],
    };

    private static IEnumerable<Part> Schema(Messages.SchemaQuestion question, StoreReader reader, Budget budget)
    {
        var points = new StoredPoints(reader, budget);
        var compiler = new PatternCompiler();
        IReadOnlyList<Source> named =
        [
            .. question.Names.Select(name => new Source.Measurement("", "", name)),
            .. question.Patterns.Select(pattern => new Source.Measurement("", "", "",
                Expression.Pattern.Compile(pattern, compiler, allowsDotNet: true, out _)
                ?? throw AskedGroups.Unknown("a pattern"))),
        ];
        foreach (var (place, name) in question.Policies.Index())
        {
            if (reader.Find(question.Database)?.Find(name) is not { } policy)
            {
                continue;
            }

            foreach (var measurement in points.Measurements([policy], named))
            {
                yield return new Part.Schema(place, measurement.Name, measurement.Fields, reader.TagKeys(measurement));
            }
        }
    }

    private static IEnumerable<Part> Groups(Messages.GroupQuestion question, StoreReader reader, Budget budget)
    {
        var found = Find(question.Sources, reader);
        var request = AskedGroups.Read(question, [.. found.Select(source => source.Measurement)]);
        foreach (var group in new StoredPoints(reader, budget).Groups(request))
        {
            yield return new Part.Begin(group.Name, [.. group.Tags.Select(tag => tag.Value)]);
            foreach (var part in request.Reads.SelectMany(read => read.Function.Length > 0 ? Sums(read, group, budget) : Rows(read, group, request.Descending)))
            {
                yield return part is Part.Rows rows ? rows with { Source = found[rows.Source].Place } : part;
            }
        }
    }

    private static IEnumerable<Part> Sums(PointRead read, Group group, Budget budget)
    {
        var partials = new PartialWindows(read.Function, read.Windows);
        foreach (var source in group.Sources)
        {
            if (!source.TryAdd(read, partials) && Typing.FieldOf(read.Request.Shown[0].Type) is { } type)
            {
                // Elsewhere the field has another type, and values count as what the query takes them for.
                read.Space.Clear();
                source.Read(read, read.Space);
                partials.Add(read.Space, type, budget);
            }
        }

        return partials.Sums(PartWriter.MaxRows).Select(windows => new Part.Sums(read.Index, windows));
    }

    /// <summary>Series by series, and long ones in pieces: each goes on where the one before ended.</summary>
    private static IEnumerable<Part> Rows(PointRead read, Group group, bool descending)
    {
        var atOnce = Math.Clamp(PartWriter.MaxCells / Math.Max(1, read.Request.Width), 1, PartWriter.MaxRows);
        foreach (var source in group.Sources.Cast<SeriesSource>())
        {
            var (left, over) = (read.End.Length > 0 ? 1 : read.MaxRows == 0 ? long.MaxValue : read.MaxRows, read.Windows);
            while (left > 0)
            {
                var rows = new RowTable(read.Request.Width);
                source.Read(read with { MaxRows = Math.Min(left, atOnce), Windows = over }, rows);
                left = rows.Count < atOnce ? 0 : left - rows.Count;
                if (rows.Count > 0)
                {
                    yield return new Part.Rows(read.Index, source.Place, source.Series.Tags, rows);
                    over = descending ? over.Over(over.From, rows.Times[^1] - 1) : over.Over(rows.Times[^1] + 1, over.To);
                }
            }
        }
    }

    private static IEnumerable<Part> Series(Messages.SeriesQuestion question, StoreReader reader, Budget budget)
    {
        var predicate = TagConditions.Of(AskedGroups.Condition(question.Condition));
        var keys = question.Keys.ToHashSet();
        foreach (var (place, measurement) in Find(question.Sources, reader))
        {
            var selected = reader.Select(measurement, predicate);
            budget.TakeSeries(selected.Count);
            if (question.Kind == Messages.SeriesQuestion.Types.Kind.Series)
            {
                foreach (var series in selected)
                {
                    yield return new Part.Tagged(place, series.Tags);
                }
            }
            else if (selected.Count > 0)
            {
                IEnumerable<Tag> tags = question.Kind switch
                {
                    Messages.SeriesQuestion.Types.Kind.TagKeys => selected.SelectMany(series => series.Tags).Select(tag => new Tag(tag.Key, "")).Distinct(),
                    Messages.SeriesQuestion.Types.Kind.TagValues => selected.SelectMany(series => series.Tags).Where(tag => keys.Contains(tag.Key)).Distinct(),
                    _ => [],
                };
                foreach (var some in tags.Chunk(PartWriter.MaxRows).DefaultIfEmpty([]))
                {
                    yield return new Part.Tagged(place, some);
                }
            }
        }
    }

    /// <summary>Those that this node has, with their places in the question.</summary>
    private static List<(int Place, Measurement Measurement)> Find(IEnumerable<Messages.Source> sources, StoreReader reader) =>
        [.. from source in sources.Index()
            let policy = reader.Find(source.Item.Database)?.Find(source.Item.Policy)
            let found = policy is null ? null : reader.Find(policy, source.Item.Measurement)
            where found is not null
            select (source.Index, found)];
}
