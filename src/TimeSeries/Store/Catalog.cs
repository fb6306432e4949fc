using Trefoil.Primitives;
using Trefoil.Sharding.Routing;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>Databases, policies, measurements and series, as the records of the log made them. One thread changes it, any thread reads what it shows.</summary>
/// <param name="stored">Has the cold index.</param>
/// <param name="isPartitioned">
/// Whether all blocks are in partitions, so that <see cref="DroppedPolicies"/> can find a policy's.
/// </param>
internal sealed partial class Catalog(IOrderedReader stored, Func<bool> isPartitioned)
{
    private readonly Dictionary<uint, Policy> _policies = []; // looked up, never walked
    private readonly Queue<int> _unmeasured = new();
    private readonly List<Series> _created = [];
    private readonly List<Series> _dropped = [];
    private readonly List<Measurement> _removed = [];
    private Database[] _databases = [];
    private volatile SeriesTable _series = new();
    private ulong _loadedVersion;
    private volatile IndexEpoch _epoch = new(firstSeries: 1);
    private ColdReader? _cold;

    /// <summary>By name.</summary>
    public IReadOnlyList<Database> Databases => Volatile.Read(ref _databases);

    /// <summary>Which shard a point is in; null until the store is placed.</summary>
    public ShardPlacement? Placement { get; private set; }

    /// <summary>Points of one series may be in different shards.</summary>
    public bool SplitsSeries { get; private set; }

    /// <summary>Other nodes have the same points: each value has a version, by which they agree.</summary>
    public bool KeepsVersions => Placement is not null;

    /// <summary>Whether flushes may store versions with the times. Once true it stays so.</summary>
    public bool HasInlineVersions { get; set; }

    /// <summary>No value has a higher version.</summary>
    public ulong HighestVersion { get; private set; }

    /// <summary>Shards that are being given away, until a write brings one of their series into memory.</summary>
    public HashSet<int> IdleShards { get; } = [];

    public WrittenTimes Written { get; private set; } = new(storedVersion: 0);

    /// <summary>The number of the next policy.</summary>
    public uint NextPolicy { get; private set; } = 1;

    /// <summary>Series made, or written to after they were cold, since the last <see cref="Saved"/>, and still there.</summary>
    public IEnumerable<Series> Created => _created.Where(series => series.IsLive);

    /// <summary>How many were made since, dropped or not.</summary>
    public int NewSeries => _created.Count;

    /// <summary>Those in memory.</summary>
    public SeriesTable Series => _series;

    /// <summary>Series dropped since.</summary>
    public IReadOnlyList<Series> Dropped => _dropped;

    /// <summary>Measurements without series since.</summary>
    public IReadOnlyList<Measurement> Removed => _removed;

    /// <summary>The number of the next series.</summary>
    public int NextSeries { get; private set; } = 1;

    /// <summary>The oldest whose flush has not ended.</summary>
    public IndexEpoch Epoch => _epoch;

    public IEnumerable<Policy> Policies => Databases.SelectMany(database => database.Policies);

    /// <summary>Its memory, with that of the agreed schema.</summary>
    public long Bytes
    {
        get
        {
            var bytes = Registers.Bytes + _series.Bytes;
            foreach (var database in Volatile.Read(ref _databases))
            {
                bytes += database.Bytes;
            }

            return bytes;
        }
    }

    private ColdReader Cold => _cold ??= new(stored, this, _epoch, ulong.MaxValue);

    public Database? Find(string database) => Array.Find(Volatile.Read(ref _databases), other => other.Name == database);

    public Policy? Find(uint policy) => _policies.GetValueOrDefault(policy);

    /// <summary>The series that a record writes to. A cold one returns to memory.</summary>
    public Series? FindSeries(Policy policy, ReadOnlySpan<byte> key, ulong id, int shard, ulong lsn) =>
        _series.Find(policy, key, id, shard)
        ?? (policy.MayHaveCold && Cold.Find(policy, key, shard) is { } cold ? InMemory(cold, lsn) : null);

    /// <summary>Whether the series exists in any shard.</summary>
    public bool HasSeries(Policy policy, ReadOnlySpan<byte> key, ulong id) =>
        _series.Find(policy, key, id) is not null || (policy.MayHaveCold && Cold.HasInAnyShard(policy, key));

    /// <summary>The shard of a point of the series with this key and id.</summary>
    public int ShardOf(ReadOnlySpan<byte> key, ulong id, long timeNs) => Placement?.ShardOf(Hash64.Of(SeriesKey.MeasurementOf(key)), id, timeNs) ?? 0;

    /// <summary>Makes a series of a measurement whose fields are known already.</summary>
    public Series Create(Policy policy, ReadOnlySpan<byte> key, ulong id, int shard, ulong lsn)
    {
        policy.SeriesCount += HasOtherPart(policy, key, id) ? 0 : 1;
        var state = SeriesState.Of(NextSeries++, shard, lsn) with { KnowsBounds = true, LastGroupRows = 0 };
        if (KeepsVersions)
        {
            state.Front.Begin(version: 0);
            state.Front.Know(long.MinValue);
        }

        var series = Add(policy, key, id, state);
        _created.Add(series);
        return series;
    }

    /// <summary>Values of this version are on their way into the store.</summary>
    public void Reach(ulong version) => HighestVersion = Math.Max(HighestVersion, version);

    /// <summary>How far a series has come: of one that was loaded from disk no more is known than of the store.</summary>
    public ref SeriesFront FrontOf(Series series)
    {
        ref var front = ref series.Front;
        if (!front.HasBegun)
        {
            front.Begin(_loadedVersion);
        }

        return ref front;
    }

    /// <summary>Takes in a series that was saved; they come in the order of their numbers.</summary>
    /// <param name="policy">Where it is.</param>
    /// <param name="number">Its own.</param>
    /// <param name="key">Its own.</param>
    /// <param name="shard">Its own; null if that follows from the key.</param>
    public void Load(Policy policy, int number, ReadOnlySpan<byte> key, int? shard)
    {
        var id = SeriesKey.IdOf(key);
        policy.SeriesCount += SplitsSeries && _series.Find(policy, key, id) is not null ? 0 : 1;
        Add(policy, key, id, SeriesState.Of(number, shard ?? ShardOf(key, id, 0), since: 0) with { WasLoaded = true });
        _unmeasured.Enqueue(number);
    }

    /// <summary>The next of the series that were loaded without their bounds.</summary>
    public Series[] TakeUnmeasured(int most)
    {
        List<Series> taken = [];
        while (taken.Count < most && _unmeasured.TryDequeue(out var number))
        {
            taken.AddRange(_series.Find(number) is { } series ? [series] : []);
        }

        _unmeasured.TrimExcess();
        return [.. taken];
    }

    /// <summary>The series that are loaded have values up to this version.</summary>
    public void Load(ulong highestVersion) =>
        (HighestVersion, _loadedVersion, Written) = (highestVersion, highestVersion, new(highestVersion));

    /// <summary>All series are loaded, and numbers up to these have been given out.</summary>
    public void Continue(uint nextPolicy, int nextSeries)
    {
        (NextPolicy, NextSeries) = (nextPolicy, nextSeries);
        (_epoch, _cold) = (new IndexEpoch(nextSeries), null);
        Cold.Mark(_series.All);
    }

    /// <summary>Everything that changed is on its way into the ordered store.</summary>
    public void Saved()
    {
        _created.Clear();
        _dropped.Clear();
        _removed.Clear();
        _epoch.Last.End(NextSeries);
    }

    /// <summary>Frees series that a flush has put into the cold index. Readers from an LSN on find them there.</summary>
    /// <param name="evicted">They have not changed since the flush began.</param>
    /// <param name="kept">They have, so the next flush saves them as series in memory again.</param>
    /// <param name="lsn">Of the next record.</param>
    public void Evict(Series[] evicted, IEnumerable<Series> kept, ulong lsn)
    {
        _created.AddRange(kept);
        _epoch.Evict(evicted);
        _loadedVersion = evicted.Length > 0 ? HighestVersion : _loadedVersion;
        foreach (var group in evicted.GroupBy(series => series.Measurement))
        {
            Forget(group.Key, group.Count(series => Unlink(series, lsn)));
        }
    }

    /// <summary>Frees the memory of removed series. The memtable must be empty, and no flush may have started.</summary>
    public void Compact() => _series = _series.Compacted();

    /// <summary>The ordered store has all that was <see cref="Saved"/>.</summary>
    public void Flushed() => (_epoch, _cold) = (_epoch.Last, null);

    /// <summary>Makes a record of the log true, at its LSN; what it says about points goes into the memtable, if there is one.</summary>
    public void Apply(CatalogRecord record, ulong lsn, Memtable? memtable, SumInvalidation? sums = null)
    {
        sums?.Note(record, lsn);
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
                Drop(Losing(numbers, TimeBounds.All), lsn);
                break;
            case CatalogRecord.DeletePoints(var numbers, var from, var to):
                foreach (var series in Losing(numbers, new(from, to)))
                {
                    memtable?.Delete(InMemory(series, lsn), from, to, lsn);
                }

                break;
            case CatalogRecord.Expire(var number, var cutoff):
                Find(number)?.Expire(cutoff);
                break;
            case CatalogRecord.Place(var placement):
                Place(placement);
                break;
            default:
                ApplyAgreed(record, memtable);
                break;
        }

        Series[] Losing(int[] numbers, TimeBounds times)
        {
            var losing = Array.FindAll(FindSeries(numbers), series => series.Bounds.Overlaps(times));
            sums?.Note(losing, times, lsn, memtable!.Removals);
            return losing;
        }
    }

    /// <summary>Why points may not be placed so; null if they may.</summary>
    /// <remarks>Where there are series their shards stay: other nodes look for them there. A store without shards may get those that keep series whole.</remarks>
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
        IdleShards.Clear();
        Agreed ??= placement is null ? null : Registers;
        foreach (var series in _series.All)
        {
            series.Shard = ShardOf(series.Key, series.Id, 0);

            // No front has noted the rows that the memtable has of it.
            FrontOf(series).Cover(version: 0, long.MaxValue);
        }
    }

    private Series[] FindSeries(int[] numbers)
    {
        int[] cold = [.. numbers.Distinct().Where(number => number is > 0 and < int.MaxValue && _series.Find(number) is null)];
        return [.. numbers.Distinct().Select(_series.Find).OfType<Series>(), .. cold.Length > 0 ? Cold.Find(cold) : []];
    }

    private bool HasOtherPart(Policy policy, ReadOnlySpan<byte> key, ulong id) => SplitsSeries && HasSeries(policy, key, id);

    private Series InMemory(Series found, ulong lsn)
    {
        if (_series.Find(found.Number) is not { } series)
        {
            series = Add(found.Measurement.Policy, found.Key, found.Id, SeriesState.Of(found.Number, found.Shard, lsn));
            series.Know(found.Bounds);
            series.IsInColdIndex = true;
            _created.Add(series);
        }

        return series;
    }

    /// <summary>Ends a series. False if it was read from the cold index, and so was in no table.</summary>
    private bool Unlink(Series series, ulong lsn)
    {
        var isInMemory = _series.Find(series.Number) == series;
        series.Drop(lsn);
        if (isInMemory)
        {
            _series.Remove(series);
        }

        return isInMemory;
    }

    /// <summary>So many series have left memory. The index forgets them once they are the majority.</summary>
    private void Forget(Measurement measurement, int count)
    {
        measurement.LiveSeries -= count;
        measurement.Policy.LiveSeries -= count;
        if (_series.IndexOf(measurement).All.Count > 2L * measurement.LiveSeries)
        {
            _series.Reindex(measurement);
        }
    }

    private Series Add(Policy policy, ReadOnlySpan<byte> key, ulong id, in SeriesState state)
    {
        var measurement = policy.Take(SeriesKey.MeasurementOf(key));
        IdleShards.Remove(state.Shard);
        measurement.LiveSeries++;
        policy.LiveSeries++;
        return _series.Add(measurement, key, id, state);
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

        Drop([.. _series.In(policy)], lsn);
        if (isPartitioned())
        {
            _removed.AddRange(policy.Measurements); // They stay in the policy, for readers that have begun.
        }
        else if (policy.MayHaveCold)
        {
            Drop([.. Cold.ByNumber(policy, TimeBounds.All, first: 0)], lsn);
        }

        policy.Database.Remove(policy);
        _policies.Remove(policy.Number);
    }

    private void Drop(Series[] dropped, ulong lsn)
    {
        foreach (var group in dropped.GroupBy(series => series.Measurement))
        {
            var measurement = group.Key;
            Forget(measurement, group.Count(series => Drop(series, lsn)));
            measurement.Cold = measurement.Cold.Without(group);
            if (measurement is { IsEmpty: true, IsAgreed: false })
            {
                // Without series it has no name either, and its fields may come back with other types.
                Remove(measurement);
            }
        }
    }

    /// <summary>True if it was in memory.</summary>
    private bool Drop(Series series, ulong lsn)
    {
        var (policy, wasInMemory) = (series.Measurement.Policy, Unlink(series, lsn));
        _dropped.Add(series);
        if (series.IsInColdIndex)
        {
            _epoch.Last.Drop(series);
        }

        policy.SeriesCount -= HasOtherPart(policy, series.Key, series.Id) ? 0 : 1;
        return wasInMemory;
    }

    private void Remove(Measurement measurement)
    {
        measurement.Policy.Remove(measurement);
        _removed.Add(measurement);
    }
}
