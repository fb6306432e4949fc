using Trefoil.Primitives;
using Trefoil.Sharding.Routing;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.TimeSeries.Store;

/// <summary>Limits of a <see cref="TimeSeriesPump"/>.</summary>
internal sealed record TimeSeriesPumpOptions
{
    /// <summary>Bytes of batches that wait at most; a batch that would exceed it is <see cref="WriteResult.Full"/>.</summary>
    public long MaxWaitingBytes { get; init; } = 64 << 20;

    /// <summary>A commit takes batches until it has so many bytes: later ones wait for the next, earlier ones do not wait for all.</summary>
    public long CommitBytes { get; init; } = 4 << 20;
}

/// <summary>The thread that owns a <see cref="TimeSeriesStore"/>: what is posted while it waits for the disk shares the next commit.</summary>
/// <remarks>Group commit without a timer: an idle store commits a batch at once, a busy one as many as came during the last sync. Any thread posts.</remarks>
internal sealed class TimeSeriesPump : IDisposable
{
    /// <summary>So many small writes fit into the queue many times over. A parcel of hints may have more.</summary>
    internal const int WritesAtOnce = 1024;

    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1); // how often points are looked for that are too old
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1); // so long without writes is idle
    private static readonly TimeSpan Slowdown = TimeSpan.FromSeconds(1); // after each commit
    private const long UpkeepPauseMs = 10_000; // from the end of a flush, while writes go on
    private const int ChangeBytes = 1000; // what a change counts as, about
    private static readonly WriteResult Full = new WriteResult.Full(), Closed = new WriteResult.Closed();
    private static readonly WriteResult NoRoom = new WriteResult.NoRoom();
    private readonly TimeSeriesStore _store;
    private readonly Func<HybridTime> _clock;
    private readonly Func<long> _wallMs;
    private readonly GroupCommitWriter<IPost> _writer;
#pragma warning disable CA2213 // It has no timer, and callers may use it after the pump has stopped.
    private readonly CancellationTokenSource _stopped = new();
#pragma warning restore CA2213
    private readonly Queue<(ulong Lsn, Task Work)> _chores = []; // each runs once its LSN is flushed
    private volatile bool _hasRebuildFailed;
    private Thread? _rebuilder;
    private Thread? _flusher; // with those below: the pump's thread, and this one while it runs
    private SealTask? _flushing;
    private IOException? _flushFailure;
    private bool _isFlushed;
    private long _committedMs;
    private long _flushedMs;

    /// <summary>Starts it. Nobody else may stage or commit.</summary>
    /// <param name="store">Read by others, written by this only. It is not closed by this.</param>
    /// <param name="options">Limits.</param>
    /// <param name="clock">Read on the pump's thread, once for each batch and change.</param>
    /// <param name="wallMs">Nothing expires by a later time, since the clock may follow a peer's that is ahead.</param>
    /// <param name="fatal">Told of a failing disk; it must end the process.</param>
    public TimeSeriesPump(
        TimeSeriesStore store, TimeSeriesPumpOptions options, Func<HybridTime> clock, Func<long> wallMs,
        Action<IOException> fatal)
    {
        (_store, _clock, _wallMs) = (store, clock, wallMs);
        _writer = new(new WriteSize(options.MaxWaitingBytes), new WriteSize(options.CommitBytes), Commit, fatal)
        {
            Starting = Begin,
            Committed = Flush,
            Stopping = EndSeal,
            IdleTimeout = () => _flusher is null && (_store.WantsFlushSoon || _store.WantsUpkeep()) ? Pause : Minute,
        };
        _writer.Start("time-series");
    }

    /// <summary>Refuses points while the disk is full. Set it before the first post.</summary>
    internal CopyGate Room { get; set; } = new(new DiskRoom());

    /// <summary>Bytes that wait now.</summary>
    public long WaitingBytes => _writer.Queued.Bytes;

    /// <summary>Batches that found the queue full.</summary>
    public long Refused => _writer.Refused;

    /// <summary>Commits so far, each one sync.</summary>
    public long Commits => _writer.Commits;

    /// <summary>Hands points over that some node accepted, see <see cref="TimeSeriesStore.Merge"/>. Completes when
    /// they are durable and visible.</summary>
    /// <param name="database">Its name.</param>
    /// <param name="policy">The name of one of its retention policies; empty for the default one.</param>
    /// <param name="batch">Not to be touched before the end; its bytes may be read meanwhile, to be sent to others.</param>
    /// <param name="version"><see cref="HybridTime.Packed"/> of when it was accepted.</param>
    /// <exception cref="IOException">The disk failed: whether they are stored is unknown.</exception>
    public Task<WriteResult> MergeAsync(string database, string policy, PointBatch batch, ulong version)
    {
        var post = new Post<WriteResult>(
            PointBatch.QueuedSize(batch.Bytes.Length), _ => _store.Merge(database, policy, batch, version));
        return Room.TryCopy() ? _writer.PostAsync(post, Full, Closed) : Task.FromResult(NoRoom);
    }

    /// <summary>Hands copied groups over, see <see cref="TimeSeriesStore.MergeGroups"/>; otherwise as
    /// <see cref="MergeAsync"/>.</summary>
    internal Task<WriteResult?> MergeGroupsAsync(VersionedPoints groups) => Room.TryCopy()
        ? _writer.PostAsync(new Post<WriteResult?>(groups.Points.Length, _ => _store.MergeGroups(groups)), Full, Closed)
        : Task.FromResult<WriteResult?>(NoRoom);

    /// <summary>See <see cref="TimeSeriesStore.Admit"/>. Null if too much waits, or the server is shutting down.</summary>
    internal Task<List<PointRefusal>[]?> AdmitAsync(
        string database, string policy, IReadOnlyList<PointBatch> batches, CatalogRoom.Reservation? reserved = null)
    {
        var post = new Post<List<PointRefusal>[]?>(ChangeBytes, at =>
        {
            CoolSeries(database, policy, batches, at);
            return _store.Admit(database, policy, batches, reserved);
        });
        return _writer.PostAsync(post, whenFull: null, whenClosed: null);
    }

    /// <summary>Has all points of a shard taken away that come to a digest: see <see cref="TimeSeriesStore.LetGo"/>. False if they are still there.</summary>
    /// <exception cref="IOException">The disk failed: whether they are there is unknown.</exception>
    public Task<bool> LetGoAsync(int shard, ulong digest) => LetGoAsync(shard, digest, static () => true);

    /// <summary>The same in bounded steps, each of which first asks whether the shard is still not this node's.</summary>
    internal Task<bool> LetGoAsync(int shard, ulong digest, Func<bool> isStray) =>
        DedicatedThreads.Background.RunAsync(() => LetGoInStepsAsync(shard, digest, isStray));

    private async Task<bool> LetGoInStepsAsync(int shard, ulong digest, Func<bool> isStray)
    {
        // Stale sums may take long to rebuild, and cold series to find, which must not hold up writes.
        RebuildSums(shard);
        var goesOn = await StepAsync(at => !_store.Rebuild.IsDue(shard) && _store.BeginLetGo(shard, digest, at));
        using var cold = _store.ColdSeriesOf(shard).GetEnumerator();
        while (goesOn && cold.MoveNext())
        {
            goesOn = await StepAsync(at => _store.ContinueLetGo(shard, cold.Current, at));
        }

        return goesOn;

        Task<bool> StepAsync(Func<HybridTime, bool> step) => _writer.PostAsync(
            new Post<bool>(ChangeBytes, at =>
            {
                _store.Commit();
                return isStray() && step(at);
            }),
            whenFull: false, whenClosed: false);
    }

    /// <summary>Has the points put into the shards of a cluster: see <see cref="TimeSeriesStore.Place"/>. Why not; null if they are.</summary>
    /// <exception cref="IOException">The disk failed: whether they are is unknown.</exception>
    public Task<string?> PlaceAsync(ShardPlacement placement, SchemaRegisters? others, SchemaPosition? position) =>
        _writer.PostAsync(
            new Post<string?>(0, at => _store.Place(placement, at, others, position)),
            whenFull: null, // A post without bytes is never too much.
            whenClosed: "the server is shutting down");

    /// <summary>Hands a change over; completes when it is durable and visible.</summary>
    /// <exception cref="IOException">The disk failed: whether it is made is unknown.</exception>
    public Task<ChangeResult> ChangeAsync(StoreChange change) =>
        _writer.PostAsync(
            new Post<ChangeResult>(ChangeBytes, at => _store.Stage(change, at)),
            whenFull: new ChangeResult.Refused("the write queue is full: try again"),
            whenClosed: new ChangeResult.Refused("the server is shutting down"));

    /// <summary>Hands over what other nodes say that all are to agree on; completes when it is durable and in force. Null: too much waits for the disk, or the server is shutting down.</summary>
    /// <exception cref="IOException">The disk failed: whether it is taken is unknown.</exception>
    public Task<SchemaAnswer?> AgreeAsync(IReadOnlyList<SchemaRecord> records) =>
        _writer.PostAsync(new Post<SchemaAnswer?>(ChangeBytes * records.Count, at => _store.Agree(records, at)), whenFull: null, whenClosed: null);

    /// <summary>Looks at what nodes agree on, which belongs to the thread of this pump. Null as in <see cref="AgreeAsync"/>. Only in a store with a <see cref="TimeSeriesOptions.Placement"/>.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public Task<T?> LookAsync<T>(Func<SchemaRegisters, T> look)
        where T : class =>
        _writer.PostAsync(new Post<T?>(ChangeBytes, _ => look(_store.Agreed!)), whenFull: null, whenClosed: null);

    /// <summary>Runs work on the store's thread and commits it. Null if the server is shutting down.</summary>
    /// <remarks>A full queue does not refuse it, so a caller must have only one such post at a time.</remarks>
    internal Task<T?> RunAsync<T>(Func<HybridTime, T> work)
        where T : class =>
        _writer.PostAsync(new Post<T?>(0, work), whenFull: null, whenClosed: null);

    /// <summary>Flushes all that is committed, and runs work before the next flush begins.</summary>
    /// <remarks>The work holds up writes. If the pump stops first, the task never completes.</remarks>
    internal async Task AfterFlushAsync(Action work)
    {
        var chore = new Task(work, TaskCreationOptions.RunContinuationsAsynchronously);
        await RunAsync(_ =>
        {
            _store.Commit();
            _chores.Enqueue((_store.VisibleLsn, chore));
            return chore;
        });
        await chore;
    }

    /// <summary>Takes no more posts, commits those that wait, ends the thread.</summary>
    public void Dispose()
    {
        _writer.Dispose();
        _stopped.Cancel();
        _rebuilder?.Join();
    }

    private void RebuildSums(int? shard)
    {
        try
        {
            _store.Rebuild.Finish(shard, _stopped.Token);
        }
        catch (Exception error) when (error is OperationCanceledException or OrderedStoreFailure or OutOfMemoryException)
        {
            _hasRebuildFailed = true; // The next query of the sums tries again, and reports the failure.
        }
    }

    private void StartRebuild()
    {
        if (_rebuilder?.IsAlive != true && !_hasRebuildFailed && _store.Rebuild.IsDue())
        {
            _rebuilder = new Thread(() => RebuildSums(shard: null)) { IsBackground = true, Name = "time-series-sums" };
            _rebuilder.StartAs(WorkPriority.Background);
        }
    }

    private void Begin()
    {
        if (_store.Agreed is not null)
        {
            _store.Begin(_clock());
            _store.Commit();
            StartRebuild();
        }
    }

    private void Commit(List<IPost> group)
    {
        foreach (var post in group)
        {
            post.Stage(_clock());
        }

        var now = _clock();
        _committedMs = now.PhysicalMs;
        _store.Expire(new(Math.Min(now.PhysicalMs, _wallMs()), now.Counter, now.Node));
        _store.Commit();
    }

    /// <summary>Flushes on a thread of its own, while more is written.</summary>
    private void Flush(bool isIdle)
    {
        if (Volatile.Read(ref _isFlushed) || (_store.WantsSeal && WaitForFlush()))
        {
            EndSeal();
        }

        StartRebuild();
        while (_flusher is null && _chores.TryPeek(out var chore) && chore.Lsn <= _store.FlushedLsn)
        {
            _chores.Dequeue().Work.RunSynchronously(TaskScheduler.Default);
        }

        var isUpkeepDue = (isIdle || _committedMs - _flushedMs >= UpkeepPauseMs) && _store.WantsUpkeep(Room.AdmitsWrites);
        var isDue = _store.WantsSeal || (isIdle && _store.WantsSealWhenIdle) || _chores.Count > 0;
        if (_flusher is null && (isDue || isUpkeepDue))
        {
            StartFlush(isUpkeepDue ? _store.BeginUpkeep(_clock()) : _store.BeginSeal());
        }
        else if (_flusher is null && isIdle)
        {
            _store.Rest();
        }
    }

    /// <summary>Slows writes down while the next flush is due. True once no flush is running.</summary>
    /// <remarks>
    /// If writes stopped at once, those in progress would time out and come again as hints. Slow ones make admission
    /// refuse others early.
    /// </remarks>
    private bool WaitForFlush() => _flusher?.Join(_store.IsFlushOverdue ? Timeout.InfiniteTimeSpan : Slowdown) ?? true;

    /// <summary>
    /// An import or restore adds ended series faster than they become cold. Before a limit refuses its batches, the
    /// writer therefore waits for the flushes that move those series out of memory.
    /// </summary>
    private void CoolSeries(string database, string policy, IReadOnlyList<PointBatch> batches, HybridTime now)
    {
        for (; Room.AdmitsWrites && _store.NeedsCooling(database, policy, batches, now); now = _clock())
        {
            _store.Commit();
            if (_flusher is null)
            {
                StartFlush(_store.BeginUpkeep(now));
            }

            EndSeal();
        }
    }

    private void StartFlush(SealTask task)
    {
        _flushing = task;
        _flusher = new Thread(RunFlush) { IsBackground = true, Name = "time-series-seal" };
        _flusher.StartAs(WorkPriority.Request);
    }

    private void RunFlush()
    {
        try
        {
            _flushing!.Run();
        }
        catch (IOException failure)
        {
            _flushFailure = failure;
        }

        Volatile.Write(ref _isFlushed, true);
        _writer.Wake();
    }

    private void EndSeal()
    {
        if (_flusher is null)
        {
            return;
        }

        _flusher.Join();
        if (_flushFailure is not null)
        {
            throw _flushFailure;
        }

        _store.EndSeal(_flushing!, _clock());
        _store.Commit();
        (_flusher, _flushing, _isFlushed, _flushedMs) = (null, null, false, _committedMs);
    }

    private interface IPost : IPendingWrite
    {
        void Stage(HybridTime at);
    }

    private sealed class Post<T>(long bytes, Func<HybridTime, T> stage) : PendingWrite<T>(new WriteSize(bytes)), IPost
    {
        public void Stage(HybridTime at) => Result = stage(at);
    }
}
