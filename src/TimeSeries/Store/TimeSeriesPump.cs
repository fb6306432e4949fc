using Trefoil.Primitives;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.TimeSeries.Store;

/// <summary>Limits of a <see cref="TimeSeriesPump"/>.</summary>
public sealed record TimeSeriesPumpOptions
{
    /// <summary>Bytes of batches that wait at most; a batch that would exceed it is <see cref="WriteResult.Full"/>.</summary>
    public long MaxWaitingBytes { get; init; } = 64 << 20;

    /// <summary>A commit takes batches until it has so many bytes: later ones wait for the next, earlier ones do not wait for all.</summary>
    public long CommitBytes { get; init; } = 4 << 20;
}

/// <summary>The thread that owns a <see cref="TimeSeriesStore"/>: what is posted while it waits for the disk shares the next commit.</summary>
/// <remarks>Group commit without a timer: an idle store commits a batch at once, a busy one as many as came during the last sync. Any thread posts.</remarks>
public sealed class TimeSeriesPump : IDisposable
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1); // how often points are looked for that are too old
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1); // so long without writes is idle
    private const int ChangeBytes = 1000; // what a change counts as, about
    private readonly Lock _gate = new();
    private readonly Queue<Post> _waiting = []; // bounded by bytes
    private readonly AutoResetEvent _wanted = new(false);
    private readonly TimeSeriesStore _store;
    private readonly TimeSeriesPumpOptions _options;
    private readonly Func<HybridTime> _clock;
    private readonly Action<IOException> _fatal;
    private readonly Thread _thread;
    private long _waitingBytes;
    private long _refused;
    private long _commits;
    private bool _closed;
    private IOException? _failure;
    private Thread? _sealer; // with those below: the pump's thread, and this one while it runs
    private SealTask? _sealing;
    private IOException? _sealFailure;
    private bool _isSealed;
    private bool _isIdle;

    /// <summary>Starts it. Nobody else may stage or commit.</summary>
    /// <param name="store">Read by others, written by this only. It is not closed by this.</param>
    /// <param name="options">Limits.</param>
    /// <param name="clock">Read on the pump's thread, once for each batch and change.</param>
    /// <param name="fatal">Told of a failing disk; it must end the process.</param>
    public TimeSeriesPump(TimeSeriesStore store, TimeSeriesPumpOptions options, Func<HybridTime> clock, Action<IOException> fatal)
    {
        (_store, _options, _clock, _fatal) = (store, options, clock, fatal);
        _thread = new Thread(Run) { IsBackground = true, Name = "time-series" };
        _thread.Start();
    }

    /// <summary>Bytes that wait now.</summary>
    public long WaitingBytes => Interlocked.Read(ref _waitingBytes);

    /// <summary>Batches that found the queue full.</summary>
    public long Refused => Interlocked.Read(ref _refused);

    /// <summary>Commits so far, each one sync.</summary>
    public long Commits => Interlocked.Read(ref _commits);

    /// <summary>Hands points over; completes when they are durable and visible, and the batch may be used again.</summary>
    /// <param name="database">Its name.</param>
    /// <param name="policy">The name of one of its retention policies; empty for the default one.</param>
    /// <param name="batch">Not to be touched before the end.</param>
    /// <exception cref="IOException">The disk failed: whether they are stored is unknown.</exception>
    public Task<WriteResult> WriteAsync(string database, string policy, PointBatch batch)
    {
        ArgumentNullException.ThrowIfNull(batch);
        var post = new Post<WriteResult>(batch.Bytes.Length, at => _store.Stage(database, policy, batch, at));
        return TryPost(post, whenFull: new WriteResult.Full(), whenClosed: new WriteResult.Closed());
    }

    /// <summary>Hands points over that some node of a cluster accepted, see <see cref="TimeSeriesStore.Merge"/>; otherwise as <see cref="WriteAsync"/>.</summary>
    /// <param name="database">Its name.</param>
    /// <param name="policy">The name of one of its retention policies; empty for the default one.</param>
    /// <param name="batch">Not to be touched before the end; its bytes may be read meanwhile, to be sent to others.</param>
    /// <param name="version"><see cref="HybridTime.Packed"/> of when it was accepted.</param>
    /// <exception cref="IOException">The disk failed: whether they are stored is unknown.</exception>
    public Task<WriteResult> MergeAsync(string database, string policy, PointBatch batch, ulong version)
    {
        ArgumentNullException.ThrowIfNull(batch);
        var post = new Post<WriteResult>(batch.Bytes.Length, _ => _store.Merge(database, policy, batch, version));
        return TryPost(post, whenFull: new WriteResult.Full(), whenClosed: new WriteResult.Closed());
    }

    /// <summary>Has all points of a shard taken away that come to a digest: see <see cref="TimeSeriesStore.LetGo"/>. False if they are still there.</summary>
    /// <exception cref="IOException">The disk failed: whether they are there is unknown.</exception>
    public Task<bool> LetGoAsync(int shard, ulong digest) =>
        TryPost(new Post<bool>(ChangeBytes, at => _store.LetGo(shard, digest, at)), whenFull: false, whenClosed: false);

    /// <summary>Has the points put into the shards of a cluster: see <see cref="TimeSeriesStore.Place"/>. Why not; null if they are.</summary>
    /// <exception cref="IOException">The disk failed: whether they are is unknown.</exception>
    public Task<string?> PlaceAsync(ShardPlacement placement, SchemaRegisters? others = null) =>
        TryPost(new Post<string?>(0, at => _store.Place(placement, at, others)), whenFull: null, whenClosed: "the server is shutting down"); // without bytes it is never too much

    /// <summary>Hands a change over; completes when it is durable and visible.</summary>
    /// <exception cref="IOException">The disk failed: whether it is made is unknown.</exception>
    public Task<ChangeResult> ChangeAsync(StoreChange change) =>
        TryPost(
            new Post<ChangeResult>(ChangeBytes, at => _store.Stage(change, at)),
            whenFull: new ChangeResult.Refused("too much is waiting for the disk: try again"),
            whenClosed: new ChangeResult.Refused("the server is shutting down"));

    /// <summary>Hands over what other nodes say that all are to agree on; completes when it is durable and in force. Null: too much waits for the disk, or the server is shutting down.</summary>
    /// <exception cref="IOException">The disk failed: whether it is taken is unknown.</exception>
    public Task<SchemaAnswer?> AgreeAsync(IReadOnlyList<SchemaRecord> records) =>
        TryPost(new Post<SchemaAnswer?>(ChangeBytes * records.Count, at => _store.Agree(records, at)), whenFull: null, whenClosed: null);

    /// <summary>Looks at what nodes agree on, which belongs to the thread of this pump. Null as in <see cref="AgreeAsync"/>. Only in a store with a <see cref="TimeSeriesOptions.Placement"/>.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public Task<T?> LookAsync<T>(Func<SchemaRegisters, T> look)
        where T : class =>
        TryPost(new Post<T?>(ChangeBytes, _ => look(_store.Agreed!)), whenFull: null, whenClosed: null);

    /// <summary>Takes no more posts, commits those that wait, ends the thread.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _closed = true;
        }

        _wanted.Set();
        _thread.Join();
        _wanted.Dispose();
    }

    private Task<T> TryPost<T>(Post<T> post, T whenFull, T whenClosed)
    {
        lock (_gate)
        {
            if (_failure is not null)
            {
                return Task.FromException<T>(_failure);
            }

            if (_closed)
            {
                return Task.FromResult(whenClosed);
            }

            // A batch larger than the queue is taken when it is alone: its sender's limit is another one.
            if (_waiting.Count > 0 && post.Bytes > 0 && _waitingBytes + post.Bytes > _options.MaxWaitingBytes)
            {
                Interlocked.Increment(ref _refused);
                return Task.FromResult(whenFull);
            }

            _waiting.Enqueue(post);
            _waitingBytes += post.Bytes;
        }

        _wanted.Set();
        return post.Done.Task;
    }

    private void Run()
    {
        var group = new List<Post>();
        try
        {
            if (_store.Agreed is not null)
            {
                _store.Begin(_clock());
                _store.Commit();
            }

            while (Take(group))
            {
                group.ForEach(post => post.Stage(_clock()));
                _store.Expire(_clock());
                _store.Commit();
                Interlocked.Increment(ref _commits);
                group.ForEach(post => post.Complete());
                group.Clear();
                Seal();
            }

            EndSeal();
        }
        catch (IOException failure)
        {
            Fail(failure, group);
        }
    }

    /// <summary>Waits for posts, the end of a seal or a minute, and takes as many posts as a commit may have; false when it is closed and none is left.</summary>
    private bool Take(List<Post> group)
    {
        _isIdle = false;
        for (var waited = false; ; waited = true)
        {
            lock (_gate)
            {
                var bytes = 0L;
                while (_waiting.TryPeek(out var next) && (group.Count == 0 || bytes + next.Bytes <= _options.CommitBytes))
                {
                    group.Add(_waiting.Dequeue());
                    bytes += next.Bytes;
                    _waitingBytes -= next.Bytes;
                }

                if (group.Count > 0 || waited || _closed)
                {
                    return group.Count > 0 || !_closed;
                }
            }

            _isIdle = !_wanted.WaitOne(_sealer is null && _store.WantsSealWhenIdle ? Pause : Minute);
        }
    }

    /// <summary>Seals on a thread of its own, while more is written; when as much again has come, writers wait for it.</summary>
    private void Seal()
    {
        if (Volatile.Read(ref _isSealed) || _store.WantsSeal)
        {
            EndSeal();
        }

        if (_sealer is null && (_store.WantsSeal || (_isIdle && _store.WantsSealWhenIdle)))
        {
            _sealing = _store.BeginSeal();
            _sealer = new Thread(RunSeal) { IsBackground = true, Name = "time-series-seal" };
            _sealer.Start();
        }
    }

    private void RunSeal()
    {
        try
        {
            _sealing!.Run();
        }
        catch (IOException failure)
        {
            _sealFailure = failure;
        }

        Volatile.Write(ref _isSealed, true);
        _wanted.Set();
    }

    private void EndSeal()
    {
        if (_sealer is null)
        {
            return;
        }

        _sealer.Join();
        if (_sealFailure is not null)
        {
            throw _sealFailure;
        }

        _store.EndSeal(_sealing!, _clock());
        _store.Commit();
        (_sealer, _sealing, _isSealed) = (null, null, false);
    }

    private void Fail(IOException failure, List<Post> group)
    {
        lock (_gate)
        {
            _failure = failure;
            group.AddRange(_waiting);
            _waiting.Clear();
        }

        _fatal(failure);
        group.ForEach(post => post.Fail(failure));
    }

    private abstract class Post(long bytes)
    {
        public long Bytes { get; } = bytes;

        public abstract void Stage(HybridTime at);

        public abstract void Complete();

        public abstract void Fail(IOException failure);
    }

    private sealed class Post<T>(long bytes, Func<HybridTime, T> stage) : Post(bytes)
    {
        private T? _result;

        /// <summary>Whoever waits goes on elsewhere: the pump's thread is for the disk.</summary>
        public TaskCompletionSource<T> Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override void Stage(HybridTime at) => _result = stage(at);

        public override void Complete() => Done.SetResult(_result!);

        public override void Fail(IOException failure) => Done.TrySetException(failure);
    }
}
