namespace Trefoil.Storage.Files;

/// <summary>Threads of one priority, for work too long for the thread pool. Callers limit their number.</summary>
internal sealed class DedicatedThreads(string name, WorkPriority priority)
{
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

        return new Worker(new OnDemandThread(name, priority));
    }

    private sealed class Worker(OnDemandThread thread) : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state) => thread.Post(() =>
        {
            SetSynchronizationContext(this);
            d(state);
        });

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
    }
}
