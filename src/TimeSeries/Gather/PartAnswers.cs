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
    /// <summary>The queries that this node coordinates.</summary>
    public RunningQueries? Running { get; init; }

    /// <summary>Kills a query, or lists all.</summary>
    public static IEnumerable<Part> Queries(Messages.QueriesQuestion question, RunningQueries running)
    {
        running.Kill(question.Kill);
        foreach (var query in question.Kill == 0 ? running.Rows() : [])
        {
            var table = new RowTable(query.Length);
            table.Add(0, query);
            yield return new Part.Rows(0, 0, [], table);
        }
    }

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
        using var budget = new Budget(limits with { MaxSeries = int.MaxValue }, stop);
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

    private IEnumerable<Part> Parts(Messages.Question question, StoreReader reader, Budget budget) => question.AboutCase switch
    {
        Messages.Question.AboutOneofCase.Schema => Schema(question.Schema, reader, budget),
        Messages.Question.AboutOneofCase.Groups => Groups(question.Groups, reader, budget),
        Messages.Question.AboutOneofCase.Series => Series(question.Series, reader, budget),
        Messages.Question.AboutOneofCase.Queries when Running is not null => Queries(question.Queries, Running),
        _ => [new Part.Refused(AskedGroups.Unknown("the query").Message)],
    };

    private static IEnumerable<Part> Schema(Messages.SchemaQuestion question, StoreReader reader, Budget budget)
    {
        var points = new StoredPoints(reader, budget);
        var compiler = new PatternCompiler();
        IReadOnlyList<Source> named =
        [
            .. question.Names.Select(name => new Source.Measurement("", "", name)),
            .. question.Patterns.Select(pattern => new Source.Measurement("", "", "",
                Expression.Pattern.Compile(pattern, compiler, allowsDotNet: false, out _)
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
        var request = AskedGroups.Read(question, [.. found.Select(source => source.Measurement)], budget);
        foreach (var group in new StoredPoints(reader, budget).Groups(request))
        {
            yield return new Part.Begin(group.Name, [.. group.Tags.Select(tag => tag.Value)]);
            var parts = request.Reads.SelectMany(read => read.Function.Length > 0
                ? Sums(read, group, budget)
                : Rows(read, group, question, budget));
            foreach (var part in parts)
            {
                yield return part is Part.Rows rows ? rows with { Source = found[rows.Source].Place } : part;
            }
        }
    }

    private static IEnumerable<Part> Sums(PointRead read, Group group, Budget budget)
    {
        using var memory = new Lease(budget);
        var partials = new PartialWindows(read.Function, read.Windows, memory);
        foreach (var source in group.InAnyOrder)
        {
            if (!source.TryAdd(read, partials) && Typing.FieldOf(read.Request.Shown[0].Type) is { } type)
            {
                // Elsewhere the field has another type, and values count as what the query takes them for.
                partials.Add(source, read, type, budget);
            }
        }

        foreach (var windows in partials.Sums(PartWriter.MaxRows))
        {
            yield return new Part.Sums(read.Index, windows);
        }
    }

    /// <summary>Pages of points, series by series; or by time: the series that is furthest behind goes next.</summary>
    private static IEnumerable<Part> Rows(PointRead read, Group group, Messages.GroupQuestion question, Budget budget)
    {
        var (width, count) = (read.Request.Width, group.Sources.Count);
        using var memory = new Lease(budget);
        var room = new RowTable(width, memory) { PageRows = budget.PageRows(width, question.ByTime ? count : 1) };
        var (sent, behind) = (0, new PriorityQueue<(SeriesSource Source, IEnumerator<RowTable>? Pages), long>());
        foreach (var (place, source) in group.Sources.Cast<SeriesSource>().Index())
        {
            behind.Enqueue((source, null), question.ByTime ? long.MinValue : place);
        }

        memory.Take((long)count * RowMerge.BytesPerSource);
        while (behind.TryDequeue(out var next, out var order))
        {
            if (question.ByTime && sent >= count && order > long.MinValue)
            {
                sent = 0;
                yield return new Part.Progress(RowTable.Order(order, question.Descending));
            }

            if ((next.Pages ?? next.Source.Pages(read, room).GetEnumerator()) is var pages && pages.MoveNext())
            {
                var rows = new RowTable(width);
                rows.Add(pages.Current);
                if (pages.Current.IsFull)
                {
                    order = question.ByTime ? RowTable.Order(rows.Times[^1], question.Descending) : order;
                    behind.Enqueue((next.Source, pages), order);
                }

                sent++;
                yield return new Part.Rows(read.Index, next.Source.Place, next.Source.Series.Tags, rows);
            }
        }
    }

    private static IEnumerable<Part> Series(Messages.SeriesQuestion question, StoreReader reader, Budget budget)
    {
        var condition = AskedGroups.Condition(question.Condition);
        Func<string, bool> hasKey = question.Keys.ToHashSet().Contains;
        var kind = question.Kind switch
        {
            Messages.SeriesQuestion.Types.Kind.Series => SchemaKind.Series,
            Messages.SeriesQuestion.Types.Kind.TagKeys => SchemaKind.TagKeys,
            Messages.SeriesQuestion.Types.Kind.TagValues => SchemaKind.TagValues,
            _ => SchemaKind.Measurements,
        };
        foreach (var (place, measurement) in Find(question.Sources, reader))
        {
            var isIndexed = kind == SchemaKind.TagValues && condition is null;
            var selected = isIndexed ? []
                : new StoredPoints(reader, budget).Shown(measurement, condition, kind, hasKey);
            if (kind == SchemaKind.Series)
            {
                foreach (var series in selected)
                {
                    yield return new Part.Tagged(place, series.Tags);
                }
            }
            else if (isIndexed || selected.Count > 0)
            {
                var tags = isIndexed ? TagValues.Of(reader, measurement, hasKey, budget)
                    : kind == SchemaKind.TagKeys
                    ? [.. selected.SelectMany(series => series.Tags).Select(tag => new Tag(tag.Key, "")).Distinct()]
                    : TagValues.Of(selected, key => kind == SchemaKind.TagValues && hasKey(key));
                for (var at = 0; at == 0 || at < tags.Length; at += PartWriter.MaxRows)
                {
                    yield return new Part.Tagged(place, tags[at..Math.Min(tags.Length, at + PartWriter.MaxRows)]);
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
            select (source.Index, found.Value)];
}
