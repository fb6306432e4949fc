using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>The store as it was when this was made: whole commits, and nothing that came later. One thread; dispose it.</summary>
/// <remarks>Series are to be selected first: what is dropped later can be read from those that were, and is not found any more. Names of fields and settings of policies are as they are now.
/// The names of measurements and tag keys include those of cold series in any shard.</remarks>
internal sealed class StoreReader : IDisposable
{
    private readonly Catalog _catalog;
    private readonly Generations _generations;
    private readonly IndexEpoch _epoch;
    private readonly UnpackSpace _space;
    private readonly ulong _lsn;
    private bool _isDisposed;

    internal StoreReader(
        Catalog catalog, IndexEpoch epoch, Generations generations, CursorPool cursors, ulong lsn,
        IReadOnlySet<int>? shards)
    {
        (_catalog, _generations, _epoch, _lsn) = (catalog, generations, epoch, lsn);
        _space = new UnpackSpace(cursors);
        Finder = FinderOf(shards);
    }

    internal SeriesFinder Finder { get; }

    internal Generations Generations => _generations;

    /// <summary>The record of the log up to which it sees.</summary>
    internal ulong Lsn => _lsn;

    /// <summary>By name.</summary>
    public IReadOnlyList<Database> Databases => _catalog.Databases;

    /// <summary>The database of this name; null if there is none.</summary>
    public Database? Find(string database) => _catalog.Find(database);

    /// <summary>The measurements of a policy that have series, by name.</summary>
    public IReadOnlyList<Measurement> Measurements(Policy policy)
    {
        return [.. policy.Measurements.Where(HasSeries).OrderBy(measurement => measurement.Name, StringComparer.Ordinal)];
    }

    /// <summary>The measurement of this name; null if there is none.</summary>
    public Measurement? Find(Policy policy, string measurement)
    {
        return policy.Find(measurement) is { } found && HasSeries(found) ? found : null;
    }

    /// <summary>The series of a measurement that a predicate holds for, null meaning all, in the order of their keys.</summary>
    /// <remarks>One whose points lie in several shards comes once for each, one after the other.</remarks>
    public IReadOnlyList<Series> Select(Measurement measurement, TagPredicate? where = null)
    {
        return Finder.Select(measurement, where, TimeBounds.All, loaded: null, CancellationToken.None);
    }

    /// <summary>The keys of the tags that series of a measurement have, in order.</summary>
    public IReadOnlyList<string> TagKeys(Measurement measurement)
    {
        var (keys, index) = (new HashSet<string>(), Finder.IndexOf(measurement));
        foreach (var key in index.Keys)
        {
            if (index.Values(key).Any(HasSeries))
            {
                keys.Add(key);
            }
        }

        keys.UnionWith(measurement.Cold.TagKeys.Keys);
        var sorted = new List<string>(keys);
        sorted.Sort(string.CompareOrdinal);
        return sorted;
    }

    /// <summary>The values of a tag that series of a measurement have, in order.</summary>
    public IReadOnlyList<string> TagValues(Measurement measurement, string key) =>
        TagValues(measurement, key, CancellationToken.None);

    internal IReadOnlyList<string> TagValues(Measurement measurement, string key, CancellationToken stop)
    {
        var values = Finder.IndexOf(measurement).SortedValues(key);
        var found = new List<string>(values.Length);
        foreach (var value in values)
        {
            if (HasSeries(value))
            {
                found.Add(value.TagValue);
            }
        }

        var hot = found.Count;
        foreach (var series in Finder.ColdOfEach(measurement, key))
        {
            stop.ThrowIfCancellationRequested();
            found.Add(series[key]);
        }

        return found.Count == hot ? found : [.. found.Distinct().Order(StringComparer.Ordinal)];
    }

    /// <summary>The values of a field of a series.</summary>
    /// <param name="series">What <see cref="Select(Measurement, TagPredicate?)"/> gave.</param>
    /// <param name="field">Of the series' measurement.</param>
    /// <param name="fromNs">The first time, included; <see cref="long.MinValue"/> for the beginning.</param>
    /// <param name="toNs">The last time, included; <see cref="long.MaxValue"/> for the end.</param>
    /// <param name="descending">The latest block first.</param>
    public ColumnCursor Open(Series series, Field field, long fromNs, long toNs, bool descending = false)
    {
        fromNs = Math.Max(fromNs, series.Measurement.Policy.CutoffNs);
        var column = new MemtableColumn(field, _space.Rent(), fromNs, toNs);
        Add(_generations.Flushing, series, column);
        Add(_generations.Current, series, column);
        column.Complete();
        return new ColumnCursor(field.Type, _space, new StoredColumn(_space, series.Stored, field, fromNs, toNs, descending), column, descending);
    }

    /// <summary>Those of all policies.</summary>
    internal IEnumerable<Series> AllSeries() =>
        Databases.SelectMany(database => database.Policies).SelectMany(policy => Finder.ByNumber(policy, TimeBounds.All));

    /// <summary>Reads whole rows, of one series after the other.</summary>
    internal SeriesRows Rows() => new(_generations.Flushing, _generations.Current, _space.Cursors, _lsn);

    /// <summary>The rows as they were at an LSN of the current memtable; for 0, when that was empty.</summary>
    internal SeriesRows EarlierRows(ulong lsn) => lsn == 0
        ? new(_generations.Flushing, null, _space.Cursors, _lsn)
        : new(_generations.Flushing, _generations.Current, _space.Cursors, lsn);

    internal SeriesFinder FinderOf(IReadOnlySet<int>? shards) => new(_catalog, _epoch, _space.Cursors.Snapshot, _lsn, shards);

    /// <inheritdoc/>
    public void Dispose()
    {
        if (!Interlocked.Exchange(ref _isDisposed, true))
        {
            _space.Dispose();
            _generations.Release();
        }
    }

    private void Add(Memtable? memtable, Series series, MemtableColumn column)
    {
        if (memtable?.Find(series) is { } chain)
        {
            column.Add(memtable, chain, _lsn);
        }
    }

    private bool HasSeries(Measurement measurement) =>
        HasSeries(Finder.IndexOf(measurement).All) || measurement.Cold.Count > 0;

    private bool HasSeries(SeriesList list)
    {
        foreach (var series in list)
        {
            if (Finder.Sees(series))
            {
                return true;
            }
        }

        return false;
    }
}
