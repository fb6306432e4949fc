using System.Text;
using Trefoil.Primitives;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>Databases, policies, measurements and series, as the records of the log made them. One thread changes it, any thread reads what it shows.</summary>
internal sealed partial class Catalog
{
    private readonly Dictionary<uint, Policy> _policies = []; // looked up, never walked
    private readonly List<Series?> _series = [null]; // by number, for records that name series so; null where one was dropped
    private readonly List<Series> _created = [];
    private readonly List<Series> _dropped = [];
    private readonly List<Measurement> _removed = [];
    private readonly KeyChunks _keys = new();
    private Database[] _databases = [];
    private ulong _loadedVersion;

    /// <summary>By name.</summary>
    public IReadOnlyList<Database> Databases => Volatile.Read(ref _databases);

    /// <summary>Which shard a point is in; null on a node by itself.</summary>
    public ShardPlacement? Placement { get; private set; }

    /// <summary>Points of one series may be in different shards.</summary>
    public bool SplitsSeries { get; private set; }

    /// <summary>Other nodes have the same points: each value has a version, by which they agree.</summary>
    public bool KeepsVersions => Placement is not null;

    /// <summary>No value has a higher version.</summary>
    public ulong HighestVersion { get; private set; }

    /// <summary>The number of the next policy.</summary>
    public uint NextPolicy { get; private set; } = 1;

    /// <summary>Series made since the last <see cref="Saved"/>, and still there.</summary>
    public IEnumerable<Series> Created => _created.Where(series => series.Until == ulong.MaxValue);

    /// <summary>How many were made since, dropped or not.</summary>
    public int NewSeries => _created.Count;

    /// <summary>Series dropped since.</summary>
    public IReadOnlyList<Series> Dropped => _dropped;

    /// <summary>Measurements without series since.</summary>
    public IReadOnlyList<Measurement> Removed => _removed;

    /// <summary>The number of the next series.</summary>
    public int NextSeries => _series.Count;

    public Database? Find(string database) => Array.Find(Volatile.Read(ref _databases), other => other.Name == database);

    public Policy? Find(uint policy) => _policies.GetValueOrDefault(policy);

    public Series? FindSeries(int number) => number < _series.Count ? _series[number] : null;

    /// <summary>The shard of a point of the series with this key and id.</summary>
    public int ShardOf(ReadOnlySpan<byte> key, ulong id, long timeNs) => Placement?.ShardOf(Hash64.Of(SeriesKey.MeasurementOf(key)), id, timeNs) ?? 0;

    /// <summary>Makes a series of a measurement whose fields are known already.</summary>
    public Series Create(Policy policy, ReadOnlySpan<byte> key, ulong id, int shard, ulong lsn)
    {
        var series = Add(policy, NextSeries, key, id, shard, lsn);
        series.LastGroup = default(GroupExtent);
        series.Front = KeepsVersions ? new SeriesFront(0, knowsLast: true) : null;
        _created.Add(series);
        return series;
    }

    /// <summary>Values of this version are on their way into the store.</summary>
    public void Reach(ulong version) => HighestVersion = Math.Max(HighestVersion, version);

    /// <summary>How far a series has come: of one that was there before the store was opened no more is known than of the store.</summary>
    public SeriesFront FrontOf(Series series) => series.Front ??= new SeriesFront(_loadedVersion, knowsLast: false);

    /// <summary>Takes in a series that was saved; they come in the order of their numbers.</summary>
    /// <param name="policy">Where it is.</param>
    /// <param name="number">Its own.</param>
    /// <param name="key">Its own.</param>
    /// <param name="shard">Its own; null if that follows from the key.</param>
    public void Load(Policy policy, int number, ReadOnlySpan<byte> key, int? shard)
    {
        Continue(NextPolicy, number);
        var id = SeriesKey.IdOf(key);
        Add(policy, number, key, id, shard ?? ShardOf(key, id, 0), lsn: 0);
    }

    /// <summary>The series that are loaded have values up to this version.</summary>
    public void Load(ulong highestVersion) => HighestVersion = _loadedVersion = highestVersion;

    /// <summary>Numbers up to these have been given out.</summary>
    public void Continue(uint nextPolicy, int nextSeries)
    {
        NextPolicy = nextPolicy;
        while (_series.Count < nextSeries)
        {
            _series.Add(null);
        }
    }

    /// <summary>Everything that changed is on its way into the ordered store.</summary>
    public void Saved()
    {
        _created.Clear();
        _dropped.Clear();
        _removed.Clear();
    }

    /// <summary>Makes a record of the log true, at its LSN; what it says about points goes into the heads, if there are any.</summary>
    public void Apply(CatalogRecord record, ulong lsn, Heads? heads)
    {
        switch (record)
        {
            case CatalogRecord.KeepDatabase(var name) when Find(name) is null:
                Volatile.Write(ref _databases, [.. _databases.Append(new Database(name)).OrderBy(other => other.Name, StringComparer.Ordinal)]);
                break;
            case CatalogRecord.DropDatabase(var name) when Find(name) is { } database:
                foreach (var policy in database.Policies)
                {
                    Drop(policy, lsn);
                }

                Volatile.Write(ref _databases, [.. _databases.Where(other => other != database)]);
                break;
            case CatalogRecord.KeepPolicy policy when Find(policy.Database) is { } database:
                Keep(database, policy);
                break;
            case CatalogRecord.DropPolicy(var number) when Find(number) is { } policy:
                Drop(policy, lsn);
                break;
            case CatalogRecord.DropSeries(var numbers):
                Drop([.. numbers.Distinct().Select(FindSeries).OfType<Series>()], lsn);
                break;
            case CatalogRecord.DeletePoints(var numbers, var from, var to):
                foreach (var series in numbers.Select(FindSeries).OfType<Series>())
                {
                    heads?.Delete(series, from, to, lsn);
                }

                break;
            case CatalogRecord.Expire(var number, var cutoff):
                Find(number)?.Expire(cutoff);
                break;
            case CatalogRecord.Place(var placement):
                Place(placement);
                break;
            default:
                ApplyAgreed(record, heads);
                break;
        }
    }

    /// <summary>Why points may not be placed so; null if they may.</summary>
    /// <remarks>Where there are series their shards stay: other nodes look for them there. A node by itself has none yet, and may join a cluster that keeps series whole.</remarks>
    public string? Misplaced(ShardPlacement? wanted) =>
        Placement == wanted
        || Databases.All(database => database.SeriesCount == 0)
        || (Placement is null && wanted is { SplitsSeries: false })
            ? null
            : $"The points in this node's store were placed by {PlacementCodec.Describe(Placement)}, and it is started with {PlacementCodec.Describe(wanted)}. "
                + "Restore the previous settings or start it standalone. To change the layout, export the points, restart each affected node with an empty data directory, and import them.";

    /// <summary>Readers may be under way: shards are asked for by other nodes alone, and these come later.</summary>
    private void Place(ShardPlacement? placement)
    {
        (Placement, SplitsSeries) = (placement, placement is { SplitsSeries: true });
        Agreed ??= placement is null ? null : Registers;
        foreach (var series in _series.OfType<Series>())
        {
            series.Shard = ShardOf(series.Key, series.Id, 0);

            // No front has noted the rows that the heads have of it.
            FrontOf(series).Cover(version: 0, long.MaxValue);
        }
    }

    private Series Add(Policy policy, int number, ReadOnlySpan<byte> key, ulong id, int shard, ulong lsn)
    {
        var measurement = policy.Take(Encoding.UTF8.GetString(SeriesKey.MeasurementOf(key)));
        var series = new Series(number, measurement, _keys.Add(key), id, shard, lsn);
        policy.Series.Add(series);
        measurement.Add(series);
        policy.Database.MostTagValues = Math.Max(policy.Database.MostTagValues, measurement.Index.MostValues);
        _series.Add(series);
        return series;
    }

    private void Keep(Database database, CatalogRecord.KeepPolicy record)
    {
        var policy = Find(record.Number);
        if (policy is null)
        {
            policy = new Policy(record.Number, database, record.Settings, long.MinValue);
            database.Add(policy);
            _policies.Add(record.Number, policy);
            NextPolicy = Math.Max(NextPolicy, record.Number + 1);
        }

        policy.Change(record.Settings);
        if (record.IsDefault)
        {
            database.Prefer(policy);
        }
    }

    private void Drop(Policy policy, ulong lsn)
    {
        foreach (var measurement in policy.Measurements)
        {
            Forget(measurement);
        }

        Drop([.. policy.Series.All()], lsn);
        policy.Database.Remove(policy);
        _policies.Remove(policy.Number);
    }

    private void Drop(Series[] dropped, ulong lsn)
    {
        foreach (var series in dropped)
        {
            series.Drop(lsn);
            series.Measurement.Policy.Series.Remove(series);
            _series[series.Number] = null;
            _dropped.Add(series);
        }

        foreach (var group in dropped.GroupBy(series => series.Measurement))
        {
            group.Key.Forget(group.Count());
            if (group.Key is { LiveSeries: 0, IsAgreed: false })
            {
                // Without series it has no name either, and its fields may come back with other types.
                Remove(group.Key);
            }
        }
    }

    private void Remove(Measurement measurement)
    {
        measurement.Policy.Remove(measurement);
        _removed.Add(measurement);
    }
}
