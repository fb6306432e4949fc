using Trefoil.Sharding.Ranges;
using Trefoil.Simulator.Nodes;
using Trefoil.TimeSeries.Ordering;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Simulator;

/// <summary>Checks that no acknowledged point is hidden, and that nothing refused or deleted is shown.</summary>
/// <remarks>It knows only what clients were told. <see cref="ReadOracle"/> checks its promises at every read.</remarks>
internal sealed class SchemaOracle(Simulation world)
{
    private readonly List<Statement> _statements = []; // without those that were refused
    private readonly List<(TypedPoint Point, TimeSpan At)> _undeleted = [];
    private readonly List<PromisedWrite> _promises = [];
    private (SimulatedNode? Node, TimeSpan At, ILookup<long, string> Fields) _shown;

    /// <summary>Records a statement, and returns what takes its result.</summary>
    public Action<ChangeResult> Begin(SimulatedNode node, StoreChange change)
    {
        var statement = new Statement(change, world.Now);
        _statements.Add(statement);
        return result => End(node, statement, result);
    }

    /// <summary>Returns the check of a read that begins now, for the moment at which its coordinator plans it.</summary>
    public Action BeginRead(SimulatedNode node)
    {
        var owed = _statements.FindAll(each => each is { IsAcknowledged: true, Change: StoreChange.CreatePolicy });
        return () =>
        {
            if (owed.Find(each => !HasPolicy(node, each)) is { } missed)
            {
                throw new OracleViolation($"n{node.Index} would plan a read without {missed.Change} of {missed.Began}");
            }
        };
    }

    public void Acknowledged(SimulatedNode node, TypedPoint point)
    {
        world.Counts.Add(SimulationCounts.Progress.SchemaWrites);
        _undeleted.Add((point, world.Now));
        Promise(node, point, $"{point}", owner => FieldsOn(owner, point).Contains(TypedPoint.Field) || MayBeDeleted(point));
    }

    /// <summary>A point was refused for its type.</summary>
    public void Refused(SimulatedNode node, TypedPoint point)
    {
        world.Counts.Add(SimulationCounts.Progress.SchemaConflicts);
        Promise(node, point, $"the refusal of {point}", owner => !FieldsOn(owner, point).Any());
    }

    /// <summary>Checks all promises on all owners, which must agree by now.</summary>
    /// <exception cref="OracleViolation">A promise is broken, or a dropped database is back.</exception>
    public void CheckEnd()
    {
        foreach (var node in world.Nodes.Where(node => node is { Up: true, Gone: false }))
        {
            var served = node.Points.Map.Ownership.Owned.Where(range => range.IsServedBy(node.Identity.Node)).ToList();
            if (_promises.Find(each => !each.IsForfeited && served.Any(each.IsIn) && !each.IsOn(node)) is { } broken)
            {
                throw new OracleViolation($"n{node.Index} ends without {broken.Name}");
            }

            CheckSums(node);
            using var reader = node.Points.Store.Read();
            if (reader.Databases.FirstOrDefault(database => !MayExist(database.Name)) is { } returned)
            {
                throw new OracleViolation($"n{node.Index} ends with the database {returned.Name}, which was dropped");
            }
        }
    }

    private static bool Deletes(StoreChange change, TypedPoint point) => change switch
    {
        StoreChange.DropDatabase drop => drop.Name == point.Database,
        StoreChange.DropMeasurement drop => drop.Database == point.Database && drop.Name == point.Measurement,
        StoreChange.Delete(var database, _, var fromNs, var toNs) =>
            database == point.Database && fromNs <= point.TimeNs && point.TimeNs <= toNs,
        _ => false,
    };

    /// <summary>A maintained sum that is wrong would hide a difference from repair.</summary>
    private static void CheckSums(SimulatedNode node)
    {
        var store = node.Points.Store;
        var summed = store.Shards().SelectMany(shard => store.SumWindows(shard, ulong.MaxValue, default).Values);
        var (count, scanned) = (summed.Sum(window => window.Count), ValuesIn(store, except: null).Count);
        if (count != scanned && node.Points.IsCommitted)
        {
            throw new OracleViolation($"n{node.Index} has sums of {count} values, but a scan finds {scanned}");
        }
    }

    private static List<(long TimeNs, string Field)> ValuesIn(
        TimeSeriesStore store, string? except = SimulatedPoints.Database)
    {
        using var reader = store.Read();
        var columns =
            from series in reader.AllSeries()
            where series.Measurement.Policy.Database.Name != except
            from field in series.Measurement.Fields
            select (series, field);
        List<(long, string)> values = [];
        foreach (var (series, field) in columns)
        {
            using var cursor = reader.Open(series, field, long.MinValue, long.MaxValue);
            while (cursor.MoveNext())
            {
                values.AddRange(cursor.Times.ToArray().Select(timeNs => (timeNs, field.Name)));
            }
        }

        return values;
    }

    private void End(SimulatedNode node, Statement statement, ChangeResult result)
    {
        var outcome = (result as ChangeResult.Refused)?.Error ?? "done";
        world.Note("schema", node.Index, -1, 0, $"{statement.Change} of {statement.Began}: {outcome}");
        if (result == SchemaCoordinator.Unknown)
        {
            world.Counts.Add(SimulationCounts.Progress.SchemaDoubts);
            statement.DoubtedAt = world.Now;
        }
        else if (result is ChangeResult.Refused)
        {
            world.Counts.Add(SimulationCounts.Progress.SchemaRefusals);
            _statements.Remove(statement);
        }
        else
        {
            world.Counts.Add(SimulationCounts.Progress.SchemaChanges);
            Acknowledged(node, statement);
        }
    }

    private void Acknowledged(SimulatedNode node, Statement statement)
    {
        world.Nodes.Where(each => each.Up).ToList().ForEach(CheckSums);
        statement.IsAcknowledged = true;
        statement.SettledAt = world.Now;

        // Whatever was in doubt before a deletion began has been applied with it, or can no longer be committed.
        foreach (var earlier in _statements.Where(each => statement.Change.RemovesPoints && each.DoubtedAt < statement.Began))
        {
            earlier.SettledAt ??= world.Now;
        }

        foreach (var deleted in _undeleted.FindAll(each => each.At < statement.Began && Deletes(statement.Change, each.Point)))
        {
            _undeleted.Remove(deleted);
            Promise(node, deleted.Point, $"the deletion of {deleted.Point}", owner => !FieldsOn(owner, deleted.Point).Any());
        }
    }

    private bool HasPolicy(SimulatedNode node, Statement created)
    {
        var (database, policy, _) = (StoreChange.CreatePolicy)created.Change;
        return node.Points.Store.Find(database, policy.Name, out _) is not null || _statements.Exists(each =>
            each.MayFollow(created.Began) && each.Change == new StoreChange.DropDatabase(database));
    }

    private bool MayBeDeleted(TypedPoint point) =>
        _statements.Exists(each => each.MayFollow(point.Began) && Deletes(each.Change, point));

    private bool MayExist(string database)
    {
        var lastDrop =
            _statements.FindLast(each => each.IsAcknowledged && each.Change == new StoreChange.DropDatabase(database));
        return database == SimulatedPoints.Database || _statements.Exists(each =>
            each.Change == new StoreChange.CreateDatabase(database) && each.MayFollow(lastDrop?.Began ?? TimeSpan.Zero));
    }

    private void Promise(SimulatedNode node, TypedPoint point, string name, Func<SimulatedNode, bool> holdsOn)
    {
        var shard = point.ShardIn(node.Points.Map.Placement);
        world.Note("schema", node.Index, -1, (ulong)point.Number, $"promises {name} in shard {shard}");
        _promises.Add(new(name, range => range.Shard == shard, owner => owner.Up && holdsOn(owner)));
        world.Reads.Acknowledged(RangeKind.TimeSeries, node.Points.Map.Ownership, _promises[^1]);
    }

    /// <summary>The names under which a query on a node finds a point's value.</summary>
    private IEnumerable<string> FieldsOn(SimulatedNode node, TypedPoint point)
    {
        if (_shown.Node != node || _shown.At != world.Now)
        {
            _shown = (node, world.Now, ValuesIn(node.Points.Store).ToLookup(value => value.TimeNs, value => value.Field));
        }

        return _shown.Fields[point.TimeNs];
    }

    private sealed class Statement(StoreChange change, TimeSpan began)
    {
        public StoreChange Change => change;

        public TimeSpan Began => began;

        public bool IsAcknowledged { get; set; }

        /// <summary>When its client was told that its outcome is unknown, or gave up waiting.</summary>
        public TimeSpan DoubtedAt { get; set; } = began + TimeSpan.FromMinutes(2);

        /// <summary>From when it has had all its effect, if any.</summary>
        public TimeSpan? SettledAt { get; set; }

        public bool MayFollow(TimeSpan instant) => !(SettledAt < instant);
    }
}
