using Trefoil.Primitives;
using Trefoil.Sharding.Routing;
using Trefoil.Storage;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.TimeSeries.Store;

/// <summary>All points of this node: logged and synced before they are acknowledged, kept in memory by series, sealed into compressed blocks, recovered.</summary>
/// <remarks>
/// A synchronous core with one owner: stage any number of batches and changes, then <see cref="Commit"/>, which makes them durable with one write and one
/// sync and then visible; only after that may any of them be acknowledged. When <see cref="WantsSeal"/> says so, <see cref="BeginSeal"/>, run the task on another
/// thread, then <see cref="EndSeal"/>. <see cref="Read(IReadOnlySet{int}?)"/> may be called on any thread. After an exception of the
/// disk nothing can be staged: the process ends, and recovers what was acknowledged from the log.
/// </remarks>
public sealed class TimeSeriesStore : IDisposable
{
    /// <summary>Of <see cref="DigestWindows"/>: about 73 minutes.</summary>
    public const int WindowBits = ShardDigests.WindowBits;

    /// <summary>Of <see cref="DigestSlices"/>: about 69 seconds.</summary>
    public const int SliceBits = TouchedSlices.SliceBits;

    private readonly Wal _wal;
    private readonly IOrderedStore _ordered;
    private readonly TimeSeriesOptions _options;
    private readonly LogRecords _records;
    private readonly Catalog _catalog;
    private readonly ChangePlanner _planner;
    private readonly ShardDigests _digests;
    private readonly SchemaMutation _said;
    private readonly AgreedSchema _agreed;
    private Generations _generations;
    private ulong _visible;
    private bool _isSweepDue;
    private bool _failed;

    internal TimeSeriesStore(Wal wal, IOrderedStore ordered, TimeSeriesOptions options, LogRecords records)
    {
        (_wal, _ordered, _options, _records, _catalog) = (wal, ordered, options, records, records.Catalog);
        _planner = new ChangePlanner(_catalog, () => Read(_wal.NextLsn, null));
        _digests = new ShardDigests(records.Touched);
        _said = new SchemaMutation(_catalog, _planner, _options.MaxFieldsPerMeasurement);
        _agreed = new AgreedSchema(_catalog, _said, _planner, Apply);
        _generations = new Generations(records.Heads, null);
        _visible = wal.NextLsn - 1;
    }

    /// <summary>So much has come since the last seal that there should be another. Twice as much, and writers should wait for it.</summary>
    public bool WantsSeal => _visible > _ordered.AppliedLsn
        && (_records.IsSealDue || _isSweepDue || _records.ChangeBytes >= _options.SealBytes / 4);

    /// <summary>While nothing is written there should be a seal for less: blocks are read faster than heads, and there is less to replay.</summary>
    public bool WantsSealWhenIdle =>
        _visible > _ordered.AppliedLsn && _records.Heads.UnpackedBytes >= _options.SealBytes / 16;

    /// <summary>No seal is under way, everything staged is committed, and something came since the last seal.</summary>
    public bool CanSeal => _generations.Sealing is null && _visible == _wal.NextLsn - 1 && _visible > _ordered.AppliedLsn;

    /// <summary>What this node knows of all that nodes of a cluster agree on; null on a node by itself. For the owner.</summary>
    public SchemaRegisters? Agreed => _catalog.Agreed;

    /// <summary>Grows when databases, policies or types changed, so that points may be taken that were refused before. Any thread may ask.</summary>
    public long Rules => _agreed.Rules;

    /// <summary>Fields that have another type now than this node had given them, because nodes agree on it. Any thread may ask.</summary>
    public long ReplacedTypes => _agreed.ReplacedTypes;

    /// <summary>Which shard a point is in; null on a node that has always been by itself.</summary>
    public ShardPlacement? Placement => _catalog.Placement;

    /// <summary>Series of all databases; any thread may ask.</summary>
    public int SeriesCount => _catalog.Databases.Sum(database => database.SeriesCount);

    /// <summary>Memory that points take which are not sealed, in bytes, about.</summary>
    public long UnsealedBytes => _records.Heads.Bytes + (_generations.Sealing?.Bytes ?? 0);

    /// <summary>The continuous queries of the databases that exist. Any thread.</summary>
    internal IEnumerable<SchemaRecord.KeepQuery> ContinuousQueries =>
        _catalog.Registers.Queries.Where(query => _catalog.Find(query.Database) is not null);

    /// <summary>Gets every commit for the archive. Set it before anything is staged.</summary>
    internal ChangeBacklog? Backlog { get => _records.Backlog; set => _records.Backlog = value; }

    /// <summary>Opens what a log and an ordered store hold. On success both are this object's.</summary>
    /// <param name="disk">Where the log is.</param>
    /// <param name="directory">Of the log, as in <c>wal/ts</c>.</param>
    /// <param name="ordered">As it came back from its disk.</param>
    /// <param name="options">Limits.</param>
    public static StoreOpenResult Open(IDisk disk, string directory, IOrderedStore ordered, TimeSeriesOptions options)
    {
        ArgumentNullException.ThrowIfNull(ordered);
        ArgumentNullException.ThrowIfNull(options);
        return new StoreOpener(ordered, options).Open(disk, directory);
    }

    /// <summary>Takes the points of a batch in and puts them on their way to the log.</summary>
    /// <param name="database">Its name.</param>
    /// <param name="policy">The name of one of its retention policies; empty for the default one.</param>
    /// <param name="batch">Is marked where a point is refused or superseded, and may be cleared on return.</param>
    /// <param name="at">When this node took it; see <see cref="Merge"/>.</param>
    public WriteResult Stage(string database, string policy, PointBatch batch, HybridTime at)
    {
        ArgumentNullException.ThrowIfNull(batch);
        ThrowIfFailed();
        if (Find(database, policy, out var missing) is not { } target)
        {
            return missing!;
        }

        _failed = true;
        var result = _records.Take(_wal, target, batch, at, _generations.Sealing, _ordered);
        _failed = false;
        return result;
    }

    /// <summary>The policy that a write goes into; null, and the answer to it, if there is none. Any thread.</summary>
    /// <param name="database">Its name.</param>
    /// <param name="policy">The name of one of its retention policies; empty for the default one.</param>
    /// <param name="missing">What is not there.</param>
    public Policy? Find(string database, string policy, out WriteResult? missing)
    {
        var found = _catalog.Find(database);
        var target = found?.Find(policy);
        missing = found is null ? new WriteResult.NoDatabase(database) : target is null ? new WriteResult.NoPolicy(policy) : null;
        return target;
    }

    /// <summary>Takes in the points of a batch that some node of a cluster accepted, this one too.</summary>
    /// <remarks>
    /// In any order and any number of times: of two values for one point and field the one with the higher version stays, of equal versions the greater one, and within a batch the last; so
    /// all nodes that got the same batches end with the same. What was superseded counts as written. Only in a store with a <see cref="TimeSeriesOptions.Placement"/>; else what comes later stays.
    /// </remarks>
    /// <param name="database">Its name.</param>
    /// <param name="policy">The name of one of its retention policies; empty for the default one.</param>
    /// <param name="batch">Is marked where a point is refused, and may be cleared on return.</param>
    /// <param name="version"><see cref="HybridTime.Packed"/> of when it was accepted.</param>
    public WriteResult Merge(string database, string policy, PointBatch batch, ulong version) => Stage(database, policy, batch, HybridTime.Unpack(version, NodeId.None));

    /// <summary>Makes a change and puts it on its way to the log.</summary>
    public ChangeResult Stage(StoreChange change, HybridTime at)
    {
        ArgumentNullException.ThrowIfNull(change);
        ThrowIfFailed();
        if (Agreed is not null || change is StoreChange.CreateQuery or StoreChange.DropQuery)
        {
            return _agreed.Stage(change, at);
        }

        // Without shards, a dropped database leaves no record that would end its continuous queries.
        if (change is StoreChange.DropDatabase(var dropped))
        {
            _agreed.Merge([.. ContinuousQueries.Where(query => query.Database == dropped)
                .Select(query => new SchemaRecord.DropQuery(dropped, query.Name, at))], at);
        }

        var said = Backlog is { IsOn: true } ? _said.Of(change, at).Records : [];
        var result = _planner.Plan(change);
        if (_planner.Records.Count > 0)
        {
            _records.Touch(_planner.Records, _wal.NextLsn);
            Apply(_planner.Records, at);
            Backlog?.Stage(_wal.NextLsn - 1, said);
        }

        return result;
    }

    /// <summary>Takes all points of a shard away, which other nodes keep; false, and nothing happens, if they do not come to a digest any more.</summary>
    /// <param name="shard">Which.</param>
    /// <param name="digest">The sum of <see cref="DigestWindows"/>, of all versions, of what the others have.</param>
    /// <param name="at">When.</param>
    public bool LetGo(int shard, ulong digest, HybridTime at)
    {
        Commit(); // what is staged counts
        if (DigestWindows(shard, ulong.MaxValue).Values.Aggregate(0ul, (sum, window) => sum + window) != digest)
        {
            return false;
        }

        using var reader = Read(new HashSet<int> { shard });
        List<CatalogRecord> records = [new CatalogRecord.DropSeries([.. reader.AllSeries().Select(series => series.Number).Order()])];
        _records.Touch(records, _wal.NextLsn);
        Apply(records, at);
        return true;
    }

    /// <summary>Takes in what other nodes of a cluster say of databases, policies, fields and deletions, in any order and any number of times.</summary>
    /// <param name="records">As they were said.</param>
    /// <param name="at">Now.</param>
    public SchemaAnswer Agree(IReadOnlyList<SchemaRecord> records, HybridTime at)
    {
        ArgumentNullException.ThrowIfNull(records);
        ThrowIfFailed();
        return _agreed.Merge(records, at);
    }

    /// <summary>Other nodes keep points too, from now on: what is here gets shards, what comes gets versions. Returns why that cannot be; null if it is so, for as long as there are series.</summary>
    /// <remarks>In <paramref name="others"/> is what these have agreed on already; null if that is nothing.</remarks>
    public string? Place(ShardPlacement placement, HybridTime at, SchemaRegisters? others = null)
    {
        ThrowIfFailed();
        var refusal = _catalog.Misplaced(placement) ?? (others is null ? null : LoneSchema.Conflict(_catalog.Databases, others));
        if (refusal is null && _catalog.Placement != placement)
        {
            Apply([new CatalogRecord.Place(placement)], at);
            Begin(at, others);
        }

        return refusal;
    }

    /// <summary>Call it once before anything is staged, and <see cref="Commit"/> after it: in a cluster, what a node by itself had becomes what it says to others.</summary>
    public void Begin(HybridTime at, SchemaRegisters? others = null)
    {
        ThrowIfFailed();
        if (Agreed is not null)
        {
            _agreed.Begin(at, others);
        }
    }

    /// <summary>Lets go of points that are too old for their retention policies. Call it every minute, and <see cref="Commit"/> after it.</summary>
    public void Expire(HybridTime now)
    {
        ThrowIfFailed();
        _catalog.Registers.Forget(now.PhysicalMs);
        var records = Expiry.Records(_catalog, now.PhysicalMs * 1_000_000);
        if (records.Count > 0)
        {
            _records.Touch(records, _wal.NextLsn);
            Apply(records, now);
            _isSweepDue = Expiry.Due(_catalog).Any();
        }
    }

    /// <summary>Makes everything staged durable, then visible. On return all of it may be acknowledged.</summary>
    public void Commit()
    {
        ThrowIfFailed();
        if (_visible == _wal.NextLsn - 1)
        {
            return;
        }

        _failed = true;
        _wal.Commit(sync: true);
        Volatile.Write(ref _visible, _wal.NextLsn - 1);
        Backlog?.Commit(_visible);
        _failed = false;
    }

    /// <summary>Turns the <see cref="Backlog"/> on, after committing what is staged.</summary>
    internal ChangeBacklog StartBacklog()
    {
        Commit();
        Backlog!.Start(_visible);
        return Backlog;
    }

    /// <summary>Takes what came since the last seal aside. Everything staged is committed, and the seal before has ended.</summary>
    public SealTask BeginSeal()
    {
        ThrowIfFailed();
        if (!CanSeal)
        {
            throw new InvalidOperationException("A seal begins when the one before has ended, everything staged is committed, and something came since.");
        }

        var task = new SealTask(_ordered, _records, _visible, _options.SealBatchBytes);
        Volatile.Write(ref _generations, new Generations(_records.Heads, task.Heads));
        (_isSweepDue, _records.ChangeBytes) = (false, 0);
        return task;
    }

    /// <summary>The task has run: readers find it in the ordered store from here on, and the log behind it is deleted.</summary>
    /// <param name="task">What <see cref="BeginSeal"/> gave.</param>
    /// <param name="at">When: series may end with it that have no points left, and that is logged.</param>
    public void EndSeal(SealTask task, HybridTime at)
    {
        ArgumentNullException.ThrowIfNull(task);
        ThrowIfFailed();
        if (_generations.Sealing != task.Heads)
        {
            throw new InvalidOperationException("Not the seal that this store waits for.");
        }

        Volatile.Write(ref _generations, new Generations(_records.Heads, null));
        task.Heads.Release();
        var emptied = task.Emptied.Where(series => series.Until == ulong.MaxValue && _records.Heads.Find(series) is null).Select(series => series.Number).Order().ToArray();
        if (emptied.Length > 0)
        {
            Apply([new CatalogRecord.DropSeries(emptied)], at);
        }

        _failed = true;
        Trim();
        _failed = false;
    }

    /// <summary>Lets go of memory that is kept for further writes. No seal is under way.</summary>
    internal void Rest() => _records.Space.Trim();

    /// <summary>The store as of the last commit, for one thread. Dispose it.</summary>
    /// <param name="shards">Only series of these are seen; null for all.</param>
    public StoreReader Read(IReadOnlySet<int>? shards = null) => Read(null, shards);

    /// <summary>Shards that have series here, ascending. Any thread.</summary>
    public IReadOnlyCollection<int> Shards()
    {
        using var reader = Read();
        return new SortedSet<int>(reader.AllSeries().Select(series => series.Shard));
    }

    /// <summary>One shard as of the last commit, as other nodes compare it. For one thread; dispose it.</summary>
    public ShardReader ReadShard(int shard) => new(Read(new HashSet<int> { shard }));

    /// <summary>What the points of a shard come to, by windows of 2^<see cref="WindowBits"/> ns, each under its first nanosecond; those without points are left out.</summary>
    /// <remarks>Windows that nothing has touched since the last question are remembered: that reads all of the shard the first time. Any thread.</remarks>
    /// <param name="shard">Which.</param>
    /// <param name="through">Values with a higher version do not count: they may be on their way to other nodes.</param>
    /// <param name="cancel">Ends it early with an <see cref="OperationCanceledException"/>.</param>
    public SortedDictionary<long, ulong> DigestWindows(int shard, ulong through, CancellationToken cancel = default) =>
        _digests.Windows(shard, () => ReadShard(shard), through, cancel);

    /// <summary>The same of one window by slices of 2^<see cref="SliceBits"/> ns.</summary>
    /// <param name="shard">Which.</param>
    /// <param name="window">Its first nanosecond.</param>
    /// <param name="through">Values with a higher version do not count.</param>
    /// <param name="cancel">Ends it early with an <see cref="OperationCanceledException"/>.</param>
    public SortedDictionary<long, ulong> DigestSlices(int shard, long window, ulong through, CancellationToken cancel = default) =>
        _digests.Slices(shard, window, () => ReadShard(shard), through, cancel);

    /// <summary>Closes log and ordered store as they are: what was not committed is lost, as by a crash.</summary>
    public void Dispose()
    {
        _wal.Dispose();
        _ordered.Dispose();
    }

    /// <summary>A clean end: everything is sealed, and damage to any of the log would be told from a torn tail.</summary>
    public void Close()
    {
        Commit();
        if (_visible > _ordered.AppliedLsn)
        {
            BeginSeal().Run();
        }

        Trim();
        _wal.Seal(mark: 0);
        Dispose();
    }

    /// <summary>Deletes what of the log is sealed. Whole files go, and the last one never does: where all is sealed, the log begins anew.</summary>
    private void Trim()
    {
        var flushed = _ordered.FlushedLsn;
        if (flushed == _wal.NextLsn - 1 && _wal.FirstLsn < _wal.NextLsn)
        {
            _wal.Reset(_wal.NextLsn);
        }
        else
        {
            _wal.DropBefore(flushed + 1);
        }
    }

    private void Apply(List<CatalogRecord> records, HybridTime at)
    {
        _failed = true;
        var lsn = _records.Append(_wal, records, at);
        records.ForEach(record => _catalog.Apply(record, lsn, _records.Heads));
        Backlog?.Stage(lsn, records.OfType<CatalogRecord.Agree>().Select(agreed => agreed.Record));
        _failed = false;
    }

    private void Apply(List<CatalogRecord> records, IReadOnlyList<VersionedPoints> rest, HybridTime at)
    {
        if (rest.Count > 0)
        {
            _wal.Commit(sync: false); // so that what follows is in one group of the log: a crash leaves all of it or nothing
        }

        _records.Touch(records, _wal.NextLsn);
        Apply(records, at);
        var batch = new PointBatch();
        foreach (var points in rest)
        {
            batch.TryLoad(points.Points.Span);
            Merge(points.Database, points.Policy, batch, points.Version);
        }
    }

    /// <param name="lsn">What to see; null for what is committed.</param>
    /// <param name="shards">The same for shards.</param>
    private StoreReader Read(ulong? lsn, IReadOnlySet<int>? shards)
    {
        while (true)
        {
            // Heads and snapshot must fit: if a seal began or ended between the two, once more.
            var generations = Volatile.Read(ref _generations);
            if (!generations.TryHold())
            {
                continue;
            }

            var through = lsn ?? Volatile.Read(ref _visible);
            var snapshot = _ordered.Snapshot();
            if (generations == Volatile.Read(ref _generations))
            {
                return new StoreReader(_catalog, generations, snapshot, through, shards);
            }

            snapshot.Dispose();
            generations.Release();
        }
    }

    private void ThrowIfFailed()
    {
        if (_failed)
        {
            throw new InvalidOperationException("The time series store failed while it wrote: what it holds is unknown until it is opened again.");
        }
    }
}

/// <summary>What is not in the ordered store, or not known to be.</summary>
/// <param name="Current">What is written to.</param>
/// <param name="Sealing">What is on its way into the ordered store, and may be there already: it says the same.</param>
internal sealed record Generations(Heads Current, Heads? Sealing)
{
    /// <summary>False if a later seal has ended, and the memory of these heads may be in use again.</summary>
    public bool TryHold()
    {
        if (!Current.TryHold())
        {
            return false;
        }

        if (Sealing?.TryHold() == false)
        {
            Current.Release();
            return false;
        }

        return true;
    }

    public void Release()
    {
        Current.Release();
        Sealing?.Release();
    }
}
