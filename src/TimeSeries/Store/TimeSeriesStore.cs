using Trefoil.Primitives;
using Trefoil.Sharding.Routing;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.TimeSeries.Store;

/// <summary>This node's points: logged and synced before they are acknowledged, held in memory by series, flushed into
/// compressed blocks, and recovered at start.</summary>
/// <remarks>A synchronous core with a single owner. Stage any number of batches and changes, then call
/// <see cref="Commit"/>, which makes them durable with one write and one sync, then visible. Acknowledge them only
/// after that. When <see cref="WantsSeal"/> is true, call <see cref="BeginSeal"/>, run the task on another thread, then
/// call <see cref="EndSeal"/>. Any thread may call <see cref="Read(IReadOnlySet{int}?)"/>. After a disk exception
/// nothing can be staged: the process ends and recovers the acknowledged data from the WAL.</remarks>
internal sealed class TimeSeriesStore : IDisposable
{
    /// <summary>Window size of <see cref="DigestWindows"/>: about 73 minutes.</summary>
    public const int WindowBits = SumCell.WindowBits;

    /// <summary>Slice size of <see cref="DigestSlices"/>: about 69 seconds.</summary>
    public const int SliceBits = SumCell.SliceBits;

    /// <summary>Deleted points leave the ordered store with a flush, which a busy store begins after this time.</summary>
    private const long FlushAfterDeletionMs = 10_000;

    private readonly Wal _wal;
    private readonly IOrderedStore _ordered;
    private readonly TimeSeriesOptions _options;
    private readonly LogRecords _records;
    private readonly Catalog _catalog;
    private readonly ChangePlanner _planner;
    private readonly StoreParts _stored;
    private readonly SchemaMutation _said;
    private readonly AgreedSchema _agreed;
    private Generations _generations;
    private IndexUpkeep _upkeep;
    private bool _isSweepUnfinished;
    private ulong _visible;
    private bool _isSweepDue;
    private long? _deletedAtMs; // the first deletion since the last flush
    private volatile SchemaPosition? _position;
    private bool _failed;

    internal TimeSeriesStore(Wal wal, IOrderedStore ordered, TimeSeriesOptions options, LogRecords records)
    {
        (_wal, _ordered, _options, _records, _catalog) = (wal, ordered, options, records, records.Catalog);
        _planner = new ChangePlanner(_catalog, () => Read(_wal.NextLsn, null), options);
        _stored = records.Stored;
        Memory = new CatalogRoom(_catalog, _stored.Host);
        Rebuild = new SumRebuild(_stored.Sums, () => Read(), () => Volatile.Read(ref _visible));
        _said = new SchemaMutation(_catalog, _planner, _options.MaxFieldsPerMeasurement);
        _agreed = new AgreedSchema(_catalog, _said, _planner, Apply);
        _generations = new Generations(records.Memtable, null);
        _visible = wal.NextLsn - 1;
        _position = _catalog.Registers.Position;
        _deletedAtMs = _catalog.Dropped.Count > 0 ? 0 : null;
        _upkeep = new IndexUpkeep(_catalog, options, nowNs: long.MinValue);
        _isSweepUnfinished = HasDroppedPolicy;
    }

    /// <summary>True if a flush is due. Writers should slow down while the one before is still running.</summary>
    public bool WantsSeal => _visible > _ordered.AppliedLsn && (_records.IsFlushDue || _isSweepDue || HasManyChanges);

    /// <summary>So much is unflushed that nothing more may be written.</summary>
    internal bool IsFlushOverdue => _records.IsFlushOverdue || HasManyChanges;

    private bool HasManyChanges => _records.ChangeBytes >= _options.SealBytes / 4;

    /// <summary>A lower threshold for an idle store: blocks read faster than the memtable, and replay gets shorter.</summary>
    public bool WantsSealWhenIdle =>
        _visible > _ordered.AppliedLsn
        && (_records.Memtable.UnpackedBytes >= _options.SealBytes / 16 || (Removed is not null && _deletedAtMs is not null));

    /// <summary>False if the pause between two rounds of a fleet's reports should not count as idle.</summary>
    internal bool WantsFlushSoon => WantsSealWhenIdle && (!_records.HasFewRowsEach || _deletedAtMs is not null);

    /// <summary>The last record that is committed. Owner only.</summary>
    internal ulong VisibleLsn => _visible;

    /// <summary>The last record that a flush has stored.</summary>
    internal ulong FlushedLsn => _ordered.AppliedLsn;

    /// <summary>True if no flush is running, all staged data is committed, and some of it is unflushed.</summary>
    public bool CanSeal => _generations.Flushing is null && _visible == _wal.NextLsn - 1 && _visible > _ordered.AppliedLsn;

    /// <summary>This node's copy of the cluster's agreed schema; null until the store is placed. Owner only.</summary>
    public SchemaRegisters? Agreed => _catalog.Agreed;

    /// <summary>Plans and applies the changes that Raft orders. Owner only.</summary>
    internal AgreedSchema Schema => _agreed;

    /// <summary>The schema's position as of the last commit; null below feature level 5. Any thread.</summary>
    internal SchemaPosition? Position => _position;

    /// <summary>Whether it had databases of a cluster when it was opened.</summary>
    internal bool WasInCluster { get; init; }

    internal int MaxFields => _options.MaxFieldsPerMeasurement;

    internal ulong SchemaIndex => _position?.Index ?? 0;

    /// <summary>What a write's owners must reach. The fields of an index are visible before it is durable here.</summary>
    internal ulong VisibleSchemaIndex => Math.Max(SchemaIndex, Schema.BegunIndex);

    /// <summary>The time of the newest write. A deletion that is to cover it must be later. Any thread.</summary>
    internal HybridTime NewestWrite => HybridTime.Unpack(_catalog.HighestVersion, NodeId.None);

    /// <summary>Increases when databases, policies or types change, so that previously refused points may now be
    /// accepted. Any thread.</summary>
    public long Rules => _agreed.Rules;

    /// <summary>The number of fields whose local type was replaced by the cluster's agreed type. Any thread.</summary>
    public long ReplacedTypes => _agreed.ReplacedTypes;

    /// <summary>Names the fields that hold values of a type that has lost a conflict. Any thread.</summary>
    internal IEnumerable<string> TypeConflicts =>
        from database in _catalog.Databases
        from policy in database.Policies
        from measurement in policy.Measurements
        from loser in measurement.Conflicting
        select $"'{loser.Name}' of {database.Name}.{policy.Settings.Name}.{measurement.Name}";

    /// <summary>Maps points to shards; null until the store is placed.</summary>
    public ShardPlacement? Placement => _catalog.Placement;

    /// <summary>The memory of the catalog, and what is left for it.</summary>
    public CatalogRoom Memory { get; }

    /// <summary>Any thread.</summary>
    public bool HasDatabases => _catalog.Databases.Count > 0;

    /// <summary>The number of series in all databases. Any thread.</summary>
    public int SeriesCount => _catalog.Databases.Sum(database => database.SeriesCount);

    /// <summary>The number of series in the cold index, each once for every shard that it is in. Any thread.</summary>
    internal long ColdSeries => _catalog.Databases.SelectMany(database => database.Policies)
        .SelectMany(policy => policy.Measurements).Sum(measurement => (long)measurement.Cold.Count);

    /// <summary>Approximate memory used by unflushed points, in bytes.</summary>
    public long UnsealedBytes => _records.Memtable.Bytes + (_generations.Flushing?.Bytes ?? 0);

    /// <summary>There is work for a flush, even if no point has come: see <see cref="BeginUpkeep"/>.</summary>
    internal bool WantsUpkeep(bool hasRoom = true) =>
        _generations.Flushing is null
        && ((hasRoom && (_upkeep.IsDue || WantsCompaction)) || _isSweepUnfinished || WantsMigration);

    /// <summary>Less memory of removed series waits for a flush that is due for another reason.</summary>
    private bool WantsCompaction => _catalog.Series.DeadBytes >= 1 << 20 && Memory.IsWorthCompacting;

    internal SumRebuild Rebuild { get; }

    private bool WantsMigration => _ordered.AppliedLsn > 0 && _stored.Migration.IsDue;

    private bool HasDroppedPolicy => _stored.DroppedPolicies.Next(policy => _catalog.Find(policy) is not null) is not null;

    /// <summary>The continuous queries of the databases that exist. Any thread.</summary>
    internal IEnumerable<SchemaRecord.KeepQuery> ContinuousQueries =>
        _catalog.Registers.Queries.Where(query => _catalog.Find(query.Database) is not null);

    internal TimeSeriesOptions Options => _options;

    /// <summary>Whether all nodes take a quorum write as groups. A group must be of one shard.</summary>
    internal bool TakesGroupWrites => Position is not null && !_catalog.SplitsSeries;

    /// <summary>Raised on the owner's thread when a flush has removed points, whose room a compaction can free.</summary>
    internal Action<Garbage>? Removed { get; set; }

    /// <summary>Gets every commit for the archive. Set it before anything is staged.</summary>
    internal ChangeBacklog? Backlog { get => _records.Backlog; set => _records.Backlog = value; }

    /// <summary>Recovers a store from the WAL in <paramref name="directory"/> (such as <c>wal/ts</c>) and a freshly
    /// opened ordered store. On success the store owns both.</summary>
    public static StoreOpenResult Open(
        IDisk disk, string directory, IOrderedStore ordered, TimeSeriesOptions options, IStoreHost host)
    {
        return new StoreOpener(ordered, options, host).Open(disk, directory);
    }

    /// <summary>Finds a write's retention policy; an empty <paramref name="policy"/> means the default. If there is
    /// none, returns null and sets <paramref name="missing"/> to the write's result. Any thread.</summary>
    public Policy? Find(string database, string policy, out WriteResult? missing)
    {
        var found = _catalog.Find(database);
        var target = found?.Find(policy);
        missing = found is null ? new WriteResult.NoDatabase(database) : target is null ? new WriteResult.NoPolicy(policy) : null;
        return target;
    }

    /// <summary>Stages a batch that any node of the cluster accepted, including this one. <paramref name="version"/> is
    /// the <see cref="HybridTime.Packed"/> time of acceptance. An empty <paramref name="policy"/> means the default
    /// retention policy. Refused points are marked in <paramref name="batch"/>, which may be cleared on
    /// return.</summary>
    /// <remarks>Commutative and idempotent, so nodes that receive the same batches converge. For each point and field,
    /// the higher version wins, then the greater value; within a batch the last value wins. Superseded values count as
    /// written. This requires a <see cref="TimeSeriesOptions.Placement"/>; without one, the last arrival
    /// wins. No limit applies, because the write's coordinator has applied them.</remarks>
    public WriteResult Merge(string database, string policy, PointBatch batch, ulong version)
    {
        ThrowIfFailed();
        if (Find(database, policy, out var missing) is not { } target)
        {
            return missing!;
        }

        _failed = true;
        var result = _records.Take(_wal, target, batch, HybridTime.Unpack(version, NodeId.None), _generations.Flushing);
        _failed = false;
        return result;
    }

    /// <summary>So many new series of a usual size can exceed no limit. Any thread.</summary>
    internal int RoomIn(string database) => _catalog.Find(database) is { } found
        ? (int)Math.Min(LimitCheck.RoomIn(found, _options), Memory.Free / CatalogCost.LargeSeries)
        : 0;

    /// <summary>The points of each batch that exceed a limit if the batches are stored in this order.</summary>
    /// <remarks>The memory for the others is added to <paramref name="reserved"/>.</remarks>
    internal List<PointRefusal>[] Admit(
        string database, string policy, IReadOnlyList<PointBatch> batches, CatalogRoom.Reservation? reserved = null)
    {
        var (check, target) = (new LimitCheck(_catalog, _options, Memory), Find(database, policy, out _));
        List<PointRefusal>[] refusals = [.. batches.Select(batch => target is null ? [] : check.Admit(target, batch))];
        var hasLostRoom = reserved?.TryAdd(check.AdmittedBytes) == false;
        return hasLostRoom ? Admit(database, policy, batches, reserved) : refusals;
    }

    /// <summary>Whether the batches exceed a limit on series or tag values that flushes may make room under.</summary>
    internal bool NeedsCooling(string database, string policy, IReadOnlyList<PointBatch> batches, HybridTime now) =>
        RoomIn(database) < batches.Sum(batch => batch.Count)
        && (_generations.Flushing is not null || Memory.IsWorthCompacting
            || _upkeep.MayCoolMany(now.PhysicalMs * 1_000_000))
        && Admit(database, policy, batches).SelectMany(refusals => refusals)
            .Any(refusal => refusal.Kind != RefusalKind.FieldLimit);

    /// <summary>Stages a <see cref="Blocks.GroupBatch"/> of another node, by the rules of <see cref="Merge"/>. Its
    /// version is the highest in it. Null if it is malformed, or if this store keeps no versions.</summary>
    internal WriteResult? MergeGroups(VersionedPoints groups)
    {
        ThrowIfFailed();
        if (Find(groups.Database, groups.Policy, out var missing) is not { } target || !_catalog.KeepsVersions)
        {
            return missing;
        }

        _failed = true;
        using var reader = Read(_wal.NextLsn, null);
        var result = _records.TakeGroups(_wal, target, groups, new Lazy<SeriesRows>(reader.Rows));
        _failed = false;
        return result;
    }

    /// <summary>Applies a change and stages it for the WAL.</summary>
    public ChangeResult Stage(StoreChange change, HybridTime at)
    {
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

        var isArchived = Backlog is { IsOn: true } || _wal.Hold is { IsOn: true };
        var said = isArchived ? _said.Of(change, at).Records : null;
        var result = _planner.Plan(change);
        if (_planner.Records.Count > 0)
        {
            Apply(_planner.Records, at, said);
        }

        return result;
    }

    /// <summary>Drops all points of a shard that other nodes own. Does nothing and returns false if they no longer
    /// match <paramref name="digest"/>: the sum of the owners' <see cref="DigestWindows"/> over all versions.</summary>
    public bool LetGo(int shard, ulong digest, HybridTime at) =>
        BeginLetGo(shard, digest, at) && ColdSeriesOf(shard).All(numbers => ContinueLetGo(shard, numbers, at));

    /// <summary>The numbers of a shard's cold series, in bounded batches. Any thread.</summary>
    internal IEnumerable<int[]> ColdSeriesOf(int shard) => ColdBatches.Of(() => Read(new HashSet<int> { shard }));

    /// <summary>Drops cold series, unless the shard has got points since <see cref="BeginLetGo"/>.</summary>
    internal bool ContinueLetGo(int shard, int[] numbers, HybridTime at)
    {
        var isUntouched = _catalog.IdleShards.Contains(shard);
        if (isUntouched)
        {
            Apply([new CatalogRecord.DropSeries(numbers)], at);
            _isSweepDue = true; // Dropped series stay in memory until a flush.
        }

        return isUntouched;
    }

    /// <summary>Checks the digest as <see cref="LetGo"/> does, and drops the series that are in memory.</summary>
    internal bool BeginLetGo(int shard, ulong digest, HybridTime at)
    {
        Commit(); // what is staged counts
        if (DigestWindows(shard, ulong.MaxValue).Values.Aggregate(0ul, (sum, window) => sum + window) != digest)
        {
            return false;
        }

        using var reader = Read(new HashSet<int> { shard });
        var hot = _catalog.Policies.SelectMany(policy => reader.Finder.Hot(policy, TimeBounds.All));
        Apply([new CatalogRecord.DropSeries([.. hot.Select(series => series.Number).Order()])], at);
        _catalog.IdleShards.Add(shard);
        return true;
    }

    /// <summary>Merges other nodes' records of databases, policies, fields and deletions, in any order and any number
    /// of times. <paramref name="at"/> is the current time.</summary>
    public SchemaAnswer Agree(IReadOnlyList<SchemaRecord> records, HybridTime at)
    {
        ThrowIfFailed();
        return _agreed.MergeFromPeer(records, at);
    }

    /// <summary>Puts the points into the shards of a cluster. Returns the reason for a refusal, or null.</summary>
    /// <param name="placement">That of the cluster.</param>
    /// <param name="at">The time of the records that this makes.</param>
    /// <param name="others">The schema of a cluster that the store is new to; null if there is none.</param>
    /// <param name="position">Where the store begins in that cluster; null if it stays where it is.</param>
    public string? Place(
        ShardPlacement placement, HybridTime at, SchemaRegisters? others = null, SchemaPosition? position = null)
    {
        ThrowIfFailed();
        var strangers = others?.SharesRecordWith(_catalog.Registers) == false ? others : null;
        var keepsSeriesWhole = !_catalog.SplitsSeries && !placement.SplitsSeries;
        var refusal = (keepsSeriesWhole ? null : _catalog.Misplaced(placement))
            ?? (strangers is null ? null : LoneSchema.Conflict(_catalog.Databases, strangers))
            ?? (strangers is null ? null : _agreed.DeletionConflict(strangers));
        if (refusal is not null)
        {
            return refusal;
        }

        if (_catalog.Placement != placement)
        {
            Apply([new CatalogRecord.Place(placement)], at);
        }

        Begin(at, strangers);
        if (position is not null)
        {
            _agreed.Advance([], position, at);
        }

        return null;
    }

    /// <summary>Call it before any staging, then <see cref="Commit"/>. See <see cref="AgreedSchema.Begin"/>.</summary>
    public void Begin(HybridTime at, SchemaRegisters? strangers = null)
    {
        ThrowIfFailed();
        if (Agreed is null)
        {
            return;
        }

        if (_stored.Host.HasPeers)
        {
            _stored.Sums.Activate();
        }

        _agreed.Begin(at, strangers);
    }

    /// <summary>Drops points older than their retention policy. Call every minute, then <see cref="Commit"/>.</summary>
    public void Expire(HybridTime now)
    {
        ThrowIfFailed();
        _catalog.Registers.Forget(now.PhysicalMs);
        var records = Expiry.Records(_catalog, now.PhysicalMs * 1_000_000);
        if (records.Count > 0)
        {
            Apply(records, now);
            _isSweepDue = Expiry.Due(_catalog).Any();
        }

        _isSweepDue |= Removed is not null && now.PhysicalMs - _deletedAtMs >= FlushAfterDeletionMs;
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
        _position = _catalog.Registers.Position;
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

    /// <summary>Sets unflushed data aside. All staged data must be committed and the previous flush finished.</summary>
    public SealTask BeginSeal() => SetAside(_upkeep);

    /// <summary>Begins a flush. Each flush has its own LSN, so this logs an empty record if nothing else has come.</summary>
    internal SealTask BeginUpkeep(HybridTime at)
    {
        if (!CanSeal)
        {
            Apply([], at);
            Commit();
        }

        return BeginSeal();
    }

    private SealTask SetAside(IndexUpkeep? upkeep)
    {
        ThrowIfFailed();
        if (!CanSeal)
        {
            throw new InvalidOperationException("A seal begins when the one before has ended, everything staged is committed, and something came since.");
        }

        if (Removed is not null && _deletedAtMs is not null)
        {
            _wal.StartSegment(); // Otherwise one later record would keep a whole segment of deleted points on the disk.
        }

        var task = new SealTask(_records, _visible, upkeep);
        if (upkeep is not null && Memory.IsWorthCompacting)
        {
            task.RetiredBytes = _catalog.Series.Bytes;
            _stored.Host.CountMemtable(task.RetiredBytes);
            _catalog.Compact();
        }

        Volatile.Write(ref _generations, new Generations(_records.Memtable, task.Memtable));
        (_isSweepDue, _deletedAtMs, _records.ChangeBytes) = (false, null, 0);
        return task;
    }

    /// <summary>Finishes a task from <see cref="BeginSeal"/> that has run: readers now use the ordered store, and the
    /// flushed WAL is deleted. Series left without points may end, which is logged with the time
    /// <paramref name="at"/>.</summary>
    public void EndSeal(SealTask task, HybridTime at)
    {
        ThrowIfFailed();
        if (_generations.Flushing != task.Memtable)
        {
            throw new InvalidOperationException("Not the seal that this store waits for.");
        }

        var emptied = task.Sweeps.SelectMany(sweep => sweep.Emptied)
            .Where(series => series.IsLive && _records.Memtable.Find(series) is null)
            .Select(series => series.Number).Distinct().Order().ToArray();
        _isSweepUnfinished = task.Sweeps.Aggregate(HasDroppedPolicy, (any, sweep) => sweep.End() || any);
        foreach (var sweep in task.Sweeps.Where(sweep => sweep.WasOvertaken))
        {
            _stored.Sums.Invalidate(sweep.Policy, sweep.Expired, _visible);
        }

        _upkeep.End(_records.Memtable, _wal.NextLsn);
        _catalog.Flushed(); // Before the memtable goes: a reader with the old epoch looks for new series only there.
        Volatile.Write(ref _generations, new Generations(_records.Memtable, null));
        task.Memtable.Release();
        _stored.Host.CountMemtable(-task.RetiredBytes);
        _records.Space.Limit(_stored.Host.MemtableLimit);
        if (emptied.Length > 0)
        {
            Apply([new CatalogRecord.DropSeries(emptied)], at);
        }

        _upkeep = new IndexUpkeep(_catalog, _options, at.PhysicalMs * 1_000_000);
        _failed = true;
        Trim();
        _failed = false;
        ReportRemoval(task);
    }

    private void ReportRemoval(SealTask task) => task.Garbage.ForEach(garbage => Removed?.Invoke(garbage));

    /// <summary>Frees the memory reserved for further writes. No flush may be running.</summary>
    internal void Rest() => _records.Space.Trim();

    /// <summary>A single-threaded, disposable reader as of the last commit. It sees only the series in
    /// <paramref name="shards"/>, or all if that is null.</summary>
    public StoreReader Read(IReadOnlySet<int>? shards = null) => Read(null, shards);

    /// <summary>Shards that have series here, ascending; all shards if some series are cold. Any thread.</summary>
    public IReadOnlyCollection<int> Shards()
    {
        using var reader = Read();
        var policies = reader.Databases.SelectMany(database => database.Policies);
        var hot = policies.SelectMany(policy => reader.Finder.Hot(policy, TimeBounds.All));
        var shards = new SortedSet<int>(hot.Select(series => series.Shard));
        return ColdSeries > 0 ? [.. Enumerable.Range(0, Placement?.ShardCount ?? 1)] : shards;
    }

    /// <summary>A single-threaded, disposable reader of a shard's committed data, for anti-entropy repair.</summary>
    public ShardReader ReadShard(int shard) => new(Read(new HashSet<int> { shard }));

    /// <summary>Digests of a shard's points per window of 2^<see cref="WindowBits"/> ns, keyed by the window's first
    /// nanosecond. Empty windows are omitted. Versions above <paramref name="through"/> are ignored, since they may
    /// still be in flight to other nodes.</summary>
    /// <remarks>Flushes maintain the digests, so usually no flushed point is read. Cancellation
    /// throws <see cref="OperationCanceledException"/>. Any thread.</remarks>
    public SortedDictionary<long, ulong> DigestWindows(int shard, ulong through, CancellationToken cancel = default) =>
        new(SumWindows(shard, through, cancel).ToDictionary(window => window.Key, window => window.Value.Digest));

    /// <summary>The same as <see cref="DigestWindows"/>, with the number of values.</summary>
    internal SortedDictionary<long, DigestSum> SumWindows(int shard, ulong through, CancellationToken cancel) =>
        Sum(new(shard, WindowBits, through, cancel));

    /// <summary>The sums of one shard, or of all, as of the last commit. It first helps to rebuild stale ones.</summary>
    internal SumView ViewSums(int? shard, CancellationToken cancel)
    {
        Rebuild.Finish(shard, cancel);
        return _stored.Sums.View(() => Read(), shard);
    }

    private SortedDictionary<long, DigestSum> Sum(SumQuery query)
    {
        using var view = ViewSums(query.Shard, query.Cancel);
        return view.Sums(query);
    }

    /// <summary>Digests per slice of 2^<see cref="SliceBits"/> ns for the window that starts at nanosecond
    /// <paramref name="window"/>. Versions above <paramref name="through"/> are ignored. Cancellation throws
    /// <see cref="OperationCanceledException"/>.</summary>
    public SortedDictionary<long, ulong> DigestSlices(int shard, long window, ulong through, CancellationToken cancel = default) =>
        new(Sum(new(shard, SliceBits, through, cancel) { Windows = TimeBounds.Around(window, WindowBits) })
            .ToDictionary(slice => slice.Key, slice => slice.Value.Digest));

    /// <summary>Closes the WAL and the ordered store as they are. Uncommitted data is lost, as in a crash.</summary>
    public void Dispose()
    {
        Rebuild.Dispose();
        _wal.Dispose();
        _ordered.Dispose();
    }

    /// <summary>Shuts down cleanly: flushes everything, so any WAL damage is distinguishable from a torn tail.</summary>
    public void Close()
    {
        Commit();
        if (_visible > _ordered.AppliedLsn)
        {
            var task = SetAside(upkeep: null);
            task.Run();
            ReportRemoval(task);
        }
        else if (_stored.Sums.Capture() is { } sums)
        {
            var batch = new OrderedBatch();
            _stored.Sums.Save(sums, batch);
            _ordered.Write(batch);
            _ordered.Flush();
        }

        Trim();
        _wal.Seal(mark: 0);
        Dispose();
    }

    /// <summary>Deletes the flushed part of the WAL. Only whole files can be dropped, and never the last one, so a fully
    /// flushed WAL is reset instead. A reset would void what is held, so a held WAL begins a new file.</summary>
    private void Trim()
    {
        var flushed = _ordered.FlushedLsn;
        var isAllFlushed = flushed == _wal.NextLsn - 1 && _wal.FirstLsn < _wal.NextLsn;
        if (isAllFlushed && _wal.Hold is not { IsOn: true })
        {
            _wal.Reset(_wal.NextLsn);
            return;
        }

        if (isAllFlushed)
        {
            _wal.StartSegment();
        }

        _wal.DropBefore(flushed + 1);
    }

    private void Apply(List<CatalogRecord> records, HybridTime at) =>
        Apply(records, at, [.. records.OfType<CatalogRecord.Agree>().Select(agreed => agreed.Record)]);

    /// <summary><paramref name="schema"/> is what an archive gets for the records; null if that is unknown.</summary>
    private void Apply(List<CatalogRecord> records, HybridTime at, IReadOnlyList<SchemaRecord>? schema)
    {
        _failed = true;
        if (records.Exists(record => record.DeletesPoints))
        {
            _deletedAtMs ??= at.PhysicalMs;
        }

        var lsn = _records.Append(_wal, records, at, schema);
        records.ForEach(record => _records.Apply(record, lsn));
        Backlog?.Stage(lsn, schema ?? []);
        _failed = false;
    }

    private void Apply(List<CatalogRecord> records, IReadOnlyList<VersionedPoints> rest, HybridTime at)
    {
        if (rest.Count > 0)
        {
            _wal.Commit(sync: false); // so that what follows is in one group of the log: a crash leaves all of it or nothing
        }

        Apply(records, at);
        var batch = new PointBatch();
        foreach (var points in rest)
        {
            batch.TryLoad(points.Points.Span);
            Merge(points.Database, points.Policy, batch, points.Version);
        }
    }

    /// <summary>Null means the last commit for <paramref name="lsn"/> and all for <paramref name="shards"/>.</summary>
    private StoreReader Read(ulong? lsn, IReadOnlySet<int>? shards)
    {
        while (true)
        {
            // The memtables and the snapshot must match: retry if a flush began or ended between reading them.
            var generations = Volatile.Read(ref _generations);
            if (!generations.TryHold())
            {
                continue;
            }

            var (epoch, through) = (_catalog.Epoch, lsn ?? Volatile.Read(ref _visible));
            var snapshot = _stored.Blocks.Read(firstUnflushed: epoch.FirstSeries);
            if (generations == Volatile.Read(ref _generations))
            {
                return new StoreReader(_catalog, epoch, generations, snapshot, through, shards);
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

/// <summary>The points not known to be in the ordered store.</summary>
/// <param name="Current">Receives writes.</param>
/// <param name="Flushing">Being written to the ordered store, which may already hold the same data.</param>
internal sealed record Generations(Memtable Current, Memtable? Flushing)
{
    /// <summary>False if a later flush has ended, so the memory of these memtables may have been reused.</summary>
    public bool TryHold()
    {
        if (!Current.TryHold())
        {
            return false;
        }

        if (Flushing?.TryHold() == false)
        {
            Current.Release();
            return false;
        }

        return true;
    }

    public void Release()
    {
        Current.Release();
        Flushing?.Release();
    }
}
