namespace Trefoil.TimeSeries.Query;

/// <summary>Threads for what computes long or waits for other nodes, so that no thread of the pool does. As many as its callers let run at once; those that have nothing to do stay for a while, for a thread costs more than a short query.</summary>
internal sealed class QueryThreads
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);
    private readonly List<Worker> _idle = []; // also the lock; the one that was busy last is taken first, so that the others may end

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

        return new Worker(this);
    }

    /// <summary>Whether a thread that got nothing to do for long may end: not if it has just been taken.</summary>
    private bool Release(Worker worker)
    {
        lock (_idle)
        {
            return _idle.Remove(worker);
        }
    }

    private sealed class Worker : SynchronizationContext
    {
        // Also the lock. A BlockingCollection would spin after each query, while the reply needs the core.
        private readonly Queue<(SendOrPostCallback Callback, object? State)> _work = [];
        private readonly QueryThreads _threads;

        public Worker(QueryThreads threads)
        {
            _threads = threads;
            new Thread(Run) { IsBackground = true, Name = "query" }.Start();
        }

        public override void Post(SendOrPostCallback d, object? state)
        {
            lock (_work)
            {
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

        private void Run()
        {
            SetSynchronizationContext(this);
            while (true)
            {
                if (TryTake(out var item))
                {
                    item.Callback(item.State);
                }
                else if (_threads.Release(this))
                {
                    return;
                }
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
