using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Gather;

/// <summary>The points of a cluster. Databases and policies are what this node knows; measurements, series and points are asked of those who keep them.</summary>
/// <remarks>
/// Each group is put together from what the nodes have of it, series by series where points are needed, so that the engine sees what it would see in one store: the same
/// rows in the same order.
/// </remarks>
/// <param name="reader">This node's store, for databases and policies.</param>
/// <param name="budget">Of the statement.</param>
/// <param name="placement">Which shard a point is in.</param>
/// <param name="owners">Whom to ask.</param>
/// <param name="ask">Begins to ask some shards; with true, it leaves out those that cannot be read.</param>
internal sealed class GatheredPoints(
    StoreReader reader, Budget budget, ShardPlacement placement, OwnerChoice owners,
    Func<Messages.Question, IEnumerable<int>, bool, Gathering> ask) : IPoints
{
    /// <summary>Bytes of measurements' names in one question: far below the longest message.</summary>
    private const int NameBytes = 1 << 20;

    private readonly Dictionary<Measurement, IReadOnlyList<string>> _tagKeys = [];

    /// <summary>See <see cref="Gatherer.StreamsPoints"/>.</summary>
    public bool StreamsPoints { get; init; }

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

    /// <summary>Without reads the groups themselves are wanted, and they include series without points in the range.</summary>
    private SortedSet<int> ShardsOf(GroupRequest request) => ShardsOf(
        request.Measurements, request.Condition, request.Reads.Count == 0 ? default : new TimeRange(
            request.Reads.Min(read => read.Windows.From), request.Reads.Max(read => read.Windows.To)));

    private SortedSet<int> ShardsOf(IEnumerable<Measurement> measurements, Expression? condition, TimeRange range) =>
        ShardPruning.Of(placement, measurements.Select(each => (each.Name, TagKeys(each))), condition, range);

    /// <summary>What the nodes know of a measurement, as one. Where they disagree about a field, which they do not for long, the type counts that is preferred elsewhere too.</summary>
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

    /// <summary>The groups of all nodes in their order. Each node is read on only when its group was taken.</summary>
    /// <param name="request">Without SLIMIT.</param>
    /// <param name="isNew">Its series were not counted yet.</param>
    private IEnumerable<Group> Merged(GroupRequest request, bool isNew)
    {
        var byName = request.Descending
            ? request.Measurements.OrderByDescending(measurement => measurement.Name, StringComparer.Ordinal)
            : request.Measurements.OrderBy(measurement => measurement.Name, StringComparer.Ordinal);
        foreach (var some in Slices(byName))
        {
            var question = QueryMessages.Of(request with { Measurements = some });
            question.Groups.ByTime = StreamsPoints
                && request is { Paging: { Limit: 0, Offset: 0 }, Reads: [{ Request.HasDriver: false }] };
            using var gathering = ask(question, ShardsOf(request with { Measurements = some }), false);
            gathering.CountsSeries = isNew;
            foreach (var group in Merged(gathering, request.Descending))
            {
                yield return group;
            }
        }
    }

    /// <summary>A group whose points come by time is given several times, each with what all nodes have sent.</summary>
    private static IEnumerable<Group> Merged(Gathering gathering, bool descending)
    {
        var (group, given) = (default(Group), long.MinValue);
        bool IsAtGroup(Lane lane) => group is not null && lane.Group?.CompareTo(group) == 0;
        while (true)
        {
            while (gathering.Next(lane => !lane.IsWhole && lane.Through <= (IsAtGroup(lane) ? given : long.MinValue))
                is { } part)
            {
                // A node that replaces a lost one begins the group again: what was given already is dropped.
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

    /// <summary>SLIMIT: which groups there are is asked first, then those are read which are wanted.</summary>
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

    /// <summary>As many as one question has room for. Neighbours of one name stay together, for their groups may be the same.</summary>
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
