using System.Text;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>Decides what follows from a <see cref="StoreChange"/>: the records that the log gets, or why it is refused.</summary>
/// <param name="catalog">As it is with everything staged.</param>
/// <param name="read">Opens a reader of the same.</param>
/// <param name="options">Gives the limit on series in memory.</param>
internal sealed class ChangePlanner(Catalog catalog, Func<StoreReader> read, TimeSeriesOptions options)
{
    public List<CatalogRecord> Records { get; } = [];

    public ChangeResult Plan(StoreChange change)
    {
        Records.Clear();
        return Excess(change) ?? change switch
        {
            StoreChange.CreateDatabase create => Create(create),
            StoreChange.DropDatabase drop => Drop(drop),
            StoreChange.CreatePolicy create => Create(create),
            StoreChange.AlterPolicy alter => Alter(alter),
            StoreChange.DropPolicy drop => Drop(drop),
            StoreChange.DropMeasurement drop => Drop(drop.Database, SeriesSelector.Measurement(drop.Name)),
            StoreChange.DropSeries drop => Drop(drop.Database, drop.Series),
            StoreChange.Delete delete => Delete(delete),
            _ => throw new InvalidOperationException($"No such change: {change}"),
        };
    }

    /// <summary>A deletion holds its series in memory until a flush. This refuses one with too many cold series.</summary>
    public ChangeResult? Excess(StoreChange change) => change switch
    {
        StoreChange.DropMeasurement drop => Excess(drop.Database, SeriesSelector.Measurement(drop.Name), TimeBounds.All),
        StoreChange.DropSeries drop => Excess(drop.Database, drop.Series, TimeBounds.All),
        StoreChange.Delete delete => Excess(delete.Database, delete.Series, new(delete.FromNs, delete.ToNs)),
        _ => null,
    };

    /// <summary>Takes points of series away; a series that has none left goes too.</summary>
    /// <param name="policies">Where.</param>
    /// <param name="selector">Which series.</param>
    /// <param name="fromNs">The first time, included.</param>
    /// <param name="toNs">The last time, included.</param>
    /// <param name="through">Values with a higher version stay.</param>
    public Deletion Delete(IEnumerable<Policy> policies, SeriesSelector selector, long fromNs, long toNs, ulong through = ulong.MaxValue)
    {
        using var reader = read();
        var late = new LateDeletion(reader, through);
        var (records, emptied, touched) = (new List<CatalogRecord>(), new List<int>(), new List<int>());
        foreach (var series in Select(reader, policies, selector, new(fromNs, toNs)))
        {
            var sparesAny = false;
            var pieces = through != ulong.MaxValue && catalog.FrontOf(series).Version > through ? late.Cut(series, fromNs, toNs, out sparesAny) : null;
            if (!sparesAny && !HasOthers(reader, series, fromNs, toNs))
            {
                emptied.Add(series.Number);
            }
            else if (pieces is not null)
            {
                records.AddRange(pieces);
            }
            else
            {
                touched.Add(series.Number);
            }
        }

        return new Deletion(
            [
                .. emptied.Count > 0 ? [new CatalogRecord.DropSeries([.. emptied.Order()])] : Array.Empty<CatalogRecord>(),
                .. touched.Count > 0 ? [new CatalogRecord.DeletePoints([.. touched.Order()], fromNs, toNs)] : Array.Empty<CatalogRecord>(),
                .. records,
            ],
            late.Rest.Batches(),
            emptied.Count + touched.Count);
    }

    /// <summary>Whether a deletion with these arguments would take any value.</summary>
    public bool Covers(IEnumerable<Policy> policies, SeriesSelector selector, long fromNs, long toNs, ulong through)
    {
        using var reader = read();
        var late = new LateDeletion(reader, through);
        return Select(reader, policies, selector, new(fromNs, toNs)).Exists(series => catalog.KeepsVersions
            ? late.Cut(series, fromNs, toNs, out _).Count > 0
            : series.Measurement.Named.Any(field => HasAny(reader, series, field, fromNs, toNs)));
    }

    public bool HasValues(Measurement measurement, Field field)
    {
        using var reader = read();
        return reader.Select(measurement).Any(series => HasAny(reader, series, field, long.MinValue, long.MaxValue));
    }

    public static ChangeResult.Refused NoDatabase(string name) => new($"database not found: {name}");

    public static ChangeResult.Refused? Check(RetentionPolicy policy) =>
        policy.Name.Length == 0 ? new ChangeResult.Refused("retention policy name required")
        : IsTooLong(policy.Name) ? new ChangeResult.Refused($"retention policy name is longer than {CatalogRecord.MaxName} bytes")
        : policy.DurationNs is not 0 and < RetentionPolicy.HourNs ? new ChangeResult.Refused("retention policy duration must be at least 1h0m0s")
        : policy.DurationNs != 0 && policy.ShardGroupDurationNs > policy.DurationNs
            ? new ChangeResult.Refused("retention policy duration must be greater than the shard duration")
        : null;

    private static bool IsTooLong(string name) => Encoding.UTF8.GetByteCount(name) > CatalogRecord.MaxName;

    private ChangeResult.Refused? Excess(string database, SeriesSelector selector, TimeBounds times)
    {
        var most = Math.Max(options.MaxSeriesPerDatabase, options.DeletableSeries);
        var measurements = (catalog.Find(database)?.Policies ?? []).SelectMany(policy => policy.Measurements)
            .Where(measurement => measurement.Cold.MayHave(times) && selector.Has(measurement.Policy, measurement.Name));
        if (measurements.Sum(measurement => (long)measurement.Cold.Count) <= most)
        {
            return null;
        }

        using var reader = read();
        var cold = measurements.SelectMany(measurement => reader.Finder.Stored.Candidates(measurement, selector.Where, times));
        return cold.Where(series => selector.Where?.Holds(series) != false).Skip(most).Any()
            ? new($"this would load more than {most} series into memory: "
                + "delete shorter ranges of time, the oldest first, or drop the retention policy")
            : null;
    }

    private ChangeResult Create(StoreChange.CreateDatabase create)
    {
        var wanted = create.Policy ?? new RetentionPolicy(RetentionPolicy.DefaultName);
        if (create.Name.Length == 0)
        {
            return new ChangeResult.Refused("database name required");
        }

        if (IsTooLong(create.Name))
        {
            return new ChangeResult.Refused($"database name is longer than {CatalogRecord.MaxName} bytes");
        }

        if (Check(wanted) is { } problem)
        {
            return problem;
        }

        if (catalog.Find(create.Name) is { } database)
        {
            return create.Policy is null || database.Find(wanted.Name)?.Settings == wanted
                ? new ChangeResult.Done()
                : new ChangeResult.Refused("retention policy conflicts with an existing policy");
        }

        Records.Add(new CatalogRecord.KeepDatabase(create.Name));
        Records.Add(new CatalogRecord.KeepPolicy(create.Name, catalog.NextPolicy, wanted, IsDefault: true));
        return new ChangeResult.Done();
    }

    private ChangeResult.Done Drop(StoreChange.DropDatabase drop)
    {
        if (catalog.Find(drop.Name) is not { } database)
        {
            return new ChangeResult.Done();
        }

        Records.Add(new CatalogRecord.DropDatabase(drop.Name));
        return new ChangeResult.Done(database.SeriesCount);
    }

    private ChangeResult Create(StoreChange.CreatePolicy create)
    {
        if (catalog.Find(create.Database) is not { } database)
        {
            return NoDatabase(create.Database);
        }

        if (Check(create.Policy) is { } problem)
        {
            return problem;
        }

        var known = database.Find(create.Policy.Name);
        if (known is not null && known.Settings != create.Policy)
        {
            return new ChangeResult.Refused("retention policy already exists");
        }

        Records.Add(new CatalogRecord.KeepPolicy(create.Database, known?.Number ?? catalog.NextPolicy, create.Policy, create.MakeDefault));
        return new ChangeResult.Done();
    }

    private ChangeResult Alter(StoreChange.AlterPolicy alter)
    {
        if (catalog.Find(alter.Database) is not { } database)
        {
            return NoDatabase(alter.Database);
        }

        if (alter.Name.Length == 0 || database.Find(alter.Name) is not { } known)
        {
            return new ChangeResult.Refused($"retention policy not found: {alter.Name}");
        }

        var settings = known.Settings with
        {
            DurationNs = alter.DurationNs ?? known.Settings.DurationNs,
            ShardGroupDurationNs = alter.ShardGroupDurationNs ?? known.Settings.ShardGroupDurationNs,
            Replicas = alter.Replicas ?? known.Settings.Replicas,
        };
        if (Check(settings) is { } problem)
        {
            return problem;
        }

        Records.Add(new CatalogRecord.KeepPolicy(alter.Database, known.Number, settings, alter.MakeDefault));
        return new ChangeResult.Done();
    }

    private ChangeResult Drop(StoreChange.DropPolicy drop)
    {
        if (catalog.Find(drop.Database) is not { } database)
        {
            return NoDatabase(drop.Database);
        }

        if (drop.Name.Length == 0 || database.Find(drop.Name) is not { } policy)
        {
            return new ChangeResult.Done();
        }

        Records.Add(new CatalogRecord.DropPolicy(policy.Number));
        return new ChangeResult.Done(policy.SeriesCount);
    }

    private ChangeResult Drop(string name, SeriesSelector series)
    {
        if (catalog.Find(name) is not { } database)
        {
            return NoDatabase(name);
        }

        using var reader = read();
        var dropped = Select(reader, database.Policies, series, TimeBounds.All);
        if (dropped.Count > 0)
        {
            Records.Add(new CatalogRecord.DropSeries(Numbers(dropped)));
        }

        return new ChangeResult.Done(dropped.Count);
    }

    private ChangeResult Delete(StoreChange.Delete delete)
    {
        if (catalog.Find(delete.Database) is not { } database)
        {
            return NoDatabase(delete.Database);
        }

        var deletion = Delete(database.Policies, delete.Series, delete.FromNs, delete.ToNs);
        Records.AddRange(deletion.Records);
        return new ChangeResult.Done(deletion.Series);
    }

    /// <summary>The times only spare it the reading of cold series.</summary>
    private static List<Series> Select(
        StoreReader reader, IEnumerable<Policy> policies, SeriesSelector series, TimeBounds times) =>
        [.. policies
            .SelectMany(reader.Measurements)
            .Where(measurement => series.Has(measurement.Policy, measurement.Name))
            .SelectMany(measurement => reader.Finder.Select(
                measurement, series.Where, measurement.Cold.Count > 0 ? times : TimeBounds.All, null, default))];

    private static int[] Numbers(IEnumerable<Series> series) => [.. series.Select(each => each.Number).Order()];

    /// <summary>Whether a series has points outside a range: one that has none left is gone, as in InfluxDB.</summary>
    private static bool HasOthers(StoreReader reader, Series series, long fromNs, long toNs)
    {
        foreach (var field in series.Measurement.Named)
        {
            if ((fromNs > long.MinValue && HasAny(reader, series, field, long.MinValue, fromNs - 1))
                || (toNs < long.MaxValue && HasAny(reader, series, field, toNs + 1, long.MaxValue)))
            {
                return true;
            }
        }

        return false;
    }

    private static bool HasAny(StoreReader reader, Series series, Field field, long fromNs, long toNs)
    {
        using var cursor = reader.Open(series, field, fromNs, toNs);
        return cursor.MoveNext();
    }
}

/// <summary>What a deletion comes to.</summary>
/// <param name="Records">Take the points away.</param>
/// <param name="Rest">What they take too much, to be stored again.</param>
/// <param name="Series">How many series lose all points of the time, or all that they have.</param>
internal sealed record Deletion(IReadOnlyList<CatalogRecord> Records, IReadOnlyList<VersionedPoints> Rest, int Series);
