namespace Trefoil.Storage.Files;

/// <summary>A thread with a bounded queue: writes that arrive during one sync share the next.</summary>
/// <remarks>
/// There is no batching timer, so an idle writer commits a write at once. Any thread may post. All callbacks run on
/// the writer's thread.
/// </remarks>
/// <param name="maxQueued">Limit of the queue. A larger write is accepted if the queue is empty.</param>
/// <param name="maxGroup">Limit of one commit. A larger write is committed alone.</param>
/// <param name="commit">Makes a group durable and sets the result of each write.</param>
/// <param name="fatal">Called when a callback throws <see cref="IOException"/>; it must end the process.</param>
internal sealed class GroupCommitWriter<TWrite>(
    WriteSize maxQueued, WriteSize maxGroup, Action<List<TWrite>> commit, Action<IOException> fatal) : IDisposable
    where TWrite : class, IPendingWrite
{
    private readonly Lock _gate = new();
    private readonly Queue<TWrite> _queue = [];
    private readonly AutoResetEvent _wake = new(false);
    private OnDemandThread? _thread;
    private bool _endsWhenIdle;
    private WriteSize _queued;
    private long _refused;
    private long _commits;
    private bool _isClosed;
    private IOException? _failure;

    /// <summary>Runs before the first commit.</summary>
    public Action? Starting { get; init; }

    /// <summary>Runs after a group is acknowledged. Its argument is true if <see cref="IdleTimeout"/> expired.</summary>
    public Action<bool>? Committed { get; init; }

    /// <summary>Runs after the last commit.</summary>
    public Action? Stopping { get; init; }

    /// <summary>If set, an empty group is committed after this long without writes, or on <see cref="Wake"/>.</summary>
    public Func<TimeSpan>? IdleTimeout { get; init; }

    public WriteSize Queued
    {
        get
        {
            lock (_gate)
            {
                return _queued;
            }
        }
    }

    /// <summary>Writes that found the queue full.</summary>
    public long Refused => Interlocked.Read(ref _refused);

    public long Commits => Interlocked.Read(ref _commits);

    public void Start(string threadName)
    {
        _thread = new(threadName, WorkPriority.Request);
        _thread.Post(Run);
    }

    /// <summary>For rare writes: the writer has a thread only while they come.</summary>
    /// <remarks>Set none of <see cref="Starting"/>, <see cref="Stopping"/> and <see cref="IdleTimeout"/>.</remarks>
    public void StartOnDemand(string threadName)
    {
        _thread = new(threadName, WorkPriority.Request);
        _endsWhenIdle = true;
    }

    /// <summary>Queues a write and completes when it is durable. A write of zero bytes never finds the queue full.</summary>
    /// <exception cref="IOException">The disk failed: whether the write is stored is unknown.</exception>
    public Task<TResult> PostAsync<TResult>(PendingWrite<TResult> write, TResult whenFull, TResult whenClosed)
    {
        lock (_gate)
        {
            if (_failure is not null || _isClosed)
            {
                return _failure is null ? Task.FromResult(whenClosed) : Task.FromException<TResult>(_failure);
            }

            if (_queue.Count > 0 && write.Size.Bytes > 0 && !(_queued + write.Size).FitsIn(maxQueued))
            {
                Interlocked.Increment(ref _refused);
                return Task.FromResult(whenFull);
            }

            if (_endsWhenIdle)
            {
                _thread!.PostOnce(Run);
            }

            _queue.Enqueue((TWrite)(IPendingWrite)write);
            _queued += write.Size;
            if (_queue.Count == 1)
            {
                Wake(); // The thread only waits after it has seen an empty queue.
            }
        }

        return write.Task;
    }

    public void Wake() => _wake.Set();

    /// <summary>Refuses new writes, and waits until the queued ones are committed.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isClosed = true;
        }

        Wake();
        _thread?.Drain();
        _wake.Dispose();
    }

    private void Run()
    {
        var group = new List<TWrite>();
        try
        {
            Starting?.Invoke();
            while (Take(group, out var isIdle))
            {
                commit(group);
                Interlocked.Increment(ref _commits);
                group.ForEach(static write => write.Complete());
                group.Clear();
                Committed?.Invoke(isIdle);
            }

            Stopping?.Invoke();
        }
        catch (IOException failure)
        {
            lock (_gate)
            {
                _failure = failure;
                group.AddRange(_queue);
                _queue.Clear();
            }

            fatal(failure);
            group.ForEach(write => write.Fail(failure));
        }
    }

    /// <summary>Waits for the next group. Returns false if the queue is empty and the writer is to end.</summary>
    private bool Take(List<TWrite> group, out bool isIdle)
    {
        isIdle = false;
        for (var mayBeEmpty = false; ; mayBeEmpty = IdleTimeout is not null)
        {
            lock (_gate)
            {
                var size = default(WriteSize);
                while (_queue.TryPeek(out var next) && (group.Count == 0 || (size + next.Size).FitsIn(maxGroup)))
                {
                    group.Add(_queue.Dequeue());
                    size += next.Size;
                }

                _queued -= size;
                var endsIfEmpty = _isClosed || _endsWhenIdle;
                if (group.Count > 0 || mayBeEmpty || endsIfEmpty)
                {
                    return group.Count > 0 || !endsIfEmpty;
                }
            }

            isIdle = !_wake.WaitOne(IdleTimeout?.Invoke() ?? Timeout.InfiniteTimeSpan);
        }
    }
}
