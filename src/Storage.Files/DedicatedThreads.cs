namespace Trefoil.Storage.Files;

/// <summary>Threads of one priority, for work too long for the thread pool. Callers limit their number.</summary>
/// <remarks>An idle thread stays for a while, because starting one costs more than a short query.</remarks>
internal sealed class DedicatedThreads(string name, WorkPriority priority)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);
    private readonly List<Worker> _idle = []; // also the lock; the one that was busy last is taken first, so that the others may end

    /// <summary>For repair, copies and backups.</summary>
    public static DedicatedThreads Background { get; } = new("background", WorkPriority.Background);

    /// <summary>Runs a method on a thread that is its own until it completes, also what follows its waits.</summary>
    public async Task RunAsync(Func<Task> method)
    {
        var worker = Take();
        try
        {
            await worker.RunAsync(method).ConfigureAwait(false);
        }
        finally
        {
            lock (_idle)
            {
                _idle.Add(worker);
            }
        }
    }

    /// <inheritdoc cref="RunAsync(Func{Task})"/>
    public async Task<T> RunAsync<T>(Func<Task<T>> method)
    {
        T result = default!;
        await RunAsync(async () => { result = await method(); }).ConfigureAwait(false);
        return result;
    }

    /// <summary>Computes a value on one of the threads.</summary>
    public Task<T> ComputeAsync<T>(Func<T> compute) => RunAsync(() => Task.FromResult(compute()));

    private Worker Take()
    {
        lock (_idle)
        {
            if (_idle is [.., var worker])
            {
                _idle.RemoveAt(_idle.Count - 1);
                return worker;
            }
        }

        var created = new Worker(this);
        new Thread(created.Run) { IsBackground = true, Name = name }.StartAs(priority);
        return created;
    }

    /// <summary>Whether a thread that got nothing to do for long may end: not if it has just been taken.</summary>
    private bool Release(Worker worker)
    {
        lock (_idle)
        {
            return _idle.Remove(worker);
        }
    }

    private sealed class Worker(DedicatedThreads threads) : SynchronizationContext
    {
        // Also the lock. A BlockingCollection would spin after each query, while the reply needs the core.
        private readonly Queue<(SendOrPostCallback Callback, object? State)> _work = [];
        private bool _hasEnded;

        public override void Post(SendOrPostCallback d, object? state)
        {
            lock (_work)
            {
                if (_hasEnded)
                {
                    // A method has left a task behind, which would otherwise never continue.
                    base.Post(d, state);
                    return;
                }

                _work.Enqueue((d, state));
                Monitor.Pulse(_work);
            }
        }

        public Task RunAsync(Func<Task> method)
        {
            // Whoever waits for the end goes on elsewhere: the thread is the next one's.
            var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            Post(
                _ => CallAsync().ContinueWith(ended.SetFromTask, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default),
                null);
            return ended.Task;

            // What a synchronous method throws goes into the task: on this thread it would end the process.
            async Task CallAsync() => await method();
        }

        public void Run()
        {
            SetSynchronizationContext(this);
            while (true)
            {
                if (TryTake(out var item))
                {
                    item.Callback(item.State);
                }
                else if (TryEnd())
                {
                    return;
                }
            }
        }

        private bool TryEnd()
        {
            lock (_work)
            {
                return _hasEnded = _work.Count == 0 && threads.Release(this);
            }
        }

        private bool TryTake(out (SendOrPostCallback Callback, object? State) item)
        {
            lock (_work)
            {
                if (_work.Count == 0)
                {
                    Monitor.Wait(_work, Patience);
                }

                return _work.TryDequeue(out item);
            }
        }
    }
}
