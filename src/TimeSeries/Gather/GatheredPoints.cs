using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Gather;

/// <summary>A query's view of the cluster's points. Databases and policies come from the local
/// <paramref name="reader"/>; measurements, series and points come from their owners.</summary>
/// <remarks>Each group is merged from the nodes' parts, series by series where points are needed, so the engine sees
/// the same rows in the same order as in a single store. <paramref name="budget"/> is the statement's.
/// <paramref name="ask"/> starts a query on some shards; with true, it skips those that cannot be read.</remarks>
internal sealed class GatheredPoints(
    StoreReader reader, Budget budget, ShardPlacement placement, OwnerChoice owners,
    Func<Messages.Question, IEnumerable<int>, bool, Gathering> ask) : IPoints
{
    /// <summary>Bytes of measurement names per query, far below the message size limit.</summary>
    private const int NameBytes = 1 << 20;

    private const string NamesMissing = "this answer may lack columns and tags that are empty throughout its time "
        + "range, because a shard of other times is unavailable";

    private readonly Dictionary<Measurement, IReadOnlyList<string>> _tagKeys = [];

    public string? Warning { get; private set; }

    public Database? Find(string database) => reader.Find(database);

    public IReadOnlyList<string> TagKeys(Measurement measurement) => _tagKeys[measurement];

    public IReadOnlyList<Measurement> Measurements(IReadOnlyList<Policy> policies, IReadOnlyList<Source> named) =>
        Measurements(policies, named, default, _ => true);

    public IReadOnlyList<Measurement> Measurements(
        IReadOnlyList<Policy> policies, IReadOnlyList<Source> named, TimeRange range,
        Predicate<IReadOnlyList<Measurement>> isEnough)
    {
        if (policies.Count == 0)
        {
            return [];
        }

        var found = new SortedDictionary<(int Policy, string Name), List<Part.Schema>>(Comparer<(int Policy, string Name)>.Create(
            (left, right) => left.Policy != right.Policy ? left.Policy.CompareTo(right.Policy) : string.CompareOrdinal(left.Name, right.Name)));
        var shards = ShardPruning.Of(placement, named, range);
        var measurements = Add(shards, isOptional: false);
        return ShardPruning.Of(placement, named, default).Except(shards).ToList() is [_, ..] others
            && !isEnough(measurements)
            ? Add(others, isOptional: true)
            : measurements;

        List<Measurement> Add(IEnumerable<int> asked, bool isOptional)
        {
            using var gathering = ask(QueryMessages.Of(policies, named), asked, isOptional);
            while (gathering.Next(lane => !lane.IsWhole) is { } part)
            {
                if (part is Part.Schema schema)
                {
                    found.TryAdd((schema.Policy, schema.Name), []);
                    found[(schema.Policy, schema.Name)].Add(schema);
                }
            }

            Warning ??= gathering.HasSkipped ? NamesMissing : null;
            return [.. found.Select(pair => Unite(policies[pair.Key.Policy], pair.Key.Name, pair.Value))];
        }
    }

    public IReadOnlyList<(string Node, IReadOnlyList<int> Shards)> Asked(GroupRequest request) =>
    [
        .. owners.Choose(ShardsOf(request.Paging is { SeriesLimit: 0, SeriesOffset: 0 } ? request : request with { Reads = [] }))
            .Select(pair => (Node: owners.NameOf(pair.Key), (IReadOnlyList<int>)pair.Value))
            .OrderBy(asked => asked.Node, StringComparer.Ordinal),
    ];

    public IEnumerable<Group> Groups(GroupRequest request) => request.Paging is { SeriesLimit: 0, SeriesOffset: 0 } ? Merged(request, isNew: true) : Cut(request);

    public Func<Measurement, IReadOnlyList<Series>> Series(IReadOnlyList<(Measurement Measurement, Expression? Condition)> measurements, Statement.ShowSchema statement)
    {
        var found = measurements.ToDictionary(pair => pair.Measurement, _ => new List<Series>());
        var kind = statement.Kind switch
        {
            SchemaKind.Series => Messages.SeriesQuestion.Types.Kind.Series,
            SchemaKind.TagKeys => Messages.SeriesQuestion.Types.Kind.TagKeys,
            SchemaKind.TagValues => Messages.SeriesQuestion.Types.Kind.TagValues,
            _ => Messages.SeriesQuestion.Types.Kind.Existence,
        };
        var keys = statement.HasKey is { } hasKey ? measurements.SelectMany(pair => TagKeys(pair.Measurement)).Distinct().Where(hasKey) : [];

        // The same condition may mean a tag in one measurement and a field in another.
        foreach (var same in measurements.GroupBy(pair => pair.Condition?.ToString()))
        {
            foreach (var some in Slices(same.Select(pair => pair.Measurement)))
            {
                var condition = same.First().Condition;
                var range = TimeRange.Split(TimeConditions.Divide(condition).Times, new Folding(null, null)).Range;
                using var gathering =
                    ask(QueryMessages.Of(some, condition, kind, keys), ShardsOf(some, condition, range), false);
                while (gathering.Next(lane => !lane.IsWhole) is { } part)
                {
                    if (part is Part.Tagged tagged)
                    {
                        found[some[tagged.Source]].Add(new Series(some[tagged.Source], TagReader.KeyOf(tagged.Tags)));
                    }
                }
            }
        }

        foreach (var series in found.Values)
        {
            series.Sort(Store.Series.Compare);
        }

        return measurement => [.. found[measurement].Where((series, i) => i == 0 || Store.Series.Compare(found[measurement][i - 1], series) != 0)];
    }

    /// <summary>A request without reads lists the groups, including series with no points in the range.</summary>
    private SortedSet<int> ShardsOf(GroupRequest request) => ShardsOf(
        request.Measurements, request.Condition, request.Reads.Count == 0 ? default : new TimeRange(
            request.Reads.Min(read => read.Windows.From), request.Reads.Max(read => read.Windows.To)));

    private SortedSet<int> ShardsOf(IEnumerable<Measurement> measurements, Expression? condition, TimeRange range) =>
        ShardPruning.Of(placement, measurements.Select(each => (each.Name, TagKeys(each))), condition, range);

    /// <summary>Merges the nodes' schemas of a measurement. While they briefly disagree on a field's type, the usual
    /// type precedence decides.</summary>
    private Measurement Unite(Policy policy, string name, List<Part.Schema> parts)
    {
        var measurement = new Measurement(policy, name);
        foreach (var same in parts.SelectMany(part => part.Fields).GroupBy(field => field.Name))
        {
            measurement.Add(same.Key, same.MinBy(field => Typing.Of(field.Type))!.Type);
        }

        _tagKeys[measurement] = [.. parts.SelectMany(part => part.TagKeys).Distinct().Order(StringComparer.Ordinal)];
        return measurement;
    }

    /// <summary>Merges all nodes' groups in order, reading further from a node only once its group is consumed. The
    /// request has no SLIMIT. <paramref name="isNew"/> means that its series are not counted yet.</summary>
    private IEnumerable<Group> Merged(GroupRequest request, bool isNew)
    {
        var byName = request.Descending
            ? request.Measurements.OrderByDescending(measurement => measurement.Name, StringComparer.Ordinal)
            : request.Measurements.OrderBy(measurement => measurement.Name, StringComparer.Ordinal);
        foreach (var some in Slices(byName))
        {
            var question = QueryMessages.Of(request with { Measurements = some });
            question.Groups.ByTime = request is { Paging: { Limit: 0, Offset: 0 }, Reads: [{ Request.HasDriver: false }] };
            using var gathering = ask(question, ShardsOf(request with { Measurements = some }), false);
            gathering.CountsSeries = isNew;
            foreach (var group in Merged(gathering, request.Descending))
            {
                yield return group;
            }
        }
    }

    /// <summary>A group streamed by time is yielded repeatedly, each time with the span all nodes have sent.</summary>
    private static IEnumerable<Group> Merged(Gathering gathering, bool descending)
    {
        var (group, given) = (default(Group), long.MinValue);
        bool IsAtGroup(Lane lane) => group is not null && lane.Group?.CompareTo(group) == 0;
        while (true)
        {
            while (gathering.Next(lane => !lane.IsWhole && lane.Through <= (IsAtGroup(lane) ? given : long.MinValue))
                is { } part)
            {
                // // A node that replaces a failed one restarts the group, so drop what was already yielded.
                foreach (var lane in part is Part.Progress ? gathering.Lanes.Where(IsAtGroup) : [])
                {
                    lane.TakeGroup(given, given);
                    lane.Release();
                }
            }

            var waiting = gathering.Lanes.Where(lane => lane.Group is not null).ToList();
            if ((descending ? waiting.MaxBy(lane => lane.Group) : waiting.MinBy(lane => lane.Group)) is not { } next)
            {
                yield break;
            }

            if (!IsAtGroup(next))
            {
                (group, given) = (new Group(next.Group!.Name, next.Group.Tags), long.MinValue);
            }

            waiting = waiting.FindAll(IsAtGroup);
            var through = waiting.Min(lane => lane.Through);
            group!.Sources.Clear();
            group.Sources.AddRange(waiting.SelectMany(lane => lane.TakeGroup(given, through)).Order());
            given = through;
            yield return group;
            waiting.ForEach(lane => lane.Release());
        }
    }

    /// <summary>SLIMIT: lists the groups first, then reads only the selected ones.</summary>
    private IEnumerable<Group> Cut(GroupRequest request)
    {
        var groups = new GroupSet(budget);
        foreach (var measurement in request.Measurements)
        {
            var paging = request.Paging with { SeriesLimit = 0, SeriesOffset = 0 };
            var one = request with { Measurements = [measurement], Paging = paging };
            var wanted = request.Paging.CutSeries(Merged(one with { Reads = [], Descending = false }, isNew: true)).Select(group => new Group(group.Name, group.Tags)).ToList();
            if (wanted.Count > 0)
            {
                groups.Add(Merged(one with { First = wanted[0], Last = wanted[^1] }, isNew: false));
            }
        }

        return request.Descending ? groups.InOrder.Reverse() : groups.InOrder;
    }

    /// <summary>Splits measurements into batches that fit one query. Adjacent ones with the same name stay together,
    /// because they may share groups.</summary>
    private static IEnumerable<List<Measurement>> Slices(IEnumerable<Measurement> measurements)
    {
        var (slice, bytes) = (new List<Measurement>(), 0);
        foreach (var measurement in measurements)
        {
            if (bytes > NameBytes && measurement.Name != slice[^1].Name)
            {
                yield return slice;
                (slice, bytes) = ([], 0);
            }

            slice.Add(measurement);
            bytes += 3 * (measurement.Name.Length + measurement.Policy.Settings.Name.Length + measurement.Policy.Database.Name.Length + 4);
        }

        if (slice.Count > 0)
        {
            yield return slice;
        }
    }
}
