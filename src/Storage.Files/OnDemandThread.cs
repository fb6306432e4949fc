namespace Trefoil.Storage.Files;

/// <summary>Runs jobs in order on a thread that starts with the first, and ends when none come. Any thread.</summary>
/// <remarks>Callers limit the number of waiting jobs. A job that throws ends the process.</remarks>
internal sealed class OnDemandThread(string name, WorkPriority priority)
{
    // Also the lock. A BlockingCollection would spin after each query, while the reply needs the core.
    private readonly Queue<Action> _waiting = [];
    private bool _hasThread;
    private bool _isInJob;

    /// <summary>How long an idle thread stays, because starting one costs more than a short job.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromSeconds(10);

    public void Post(Action job)
    {
        lock (_waiting)
        {
            if (!_hasThread)
            {
                Priorities.Start(name, priority, Run);
                _hasThread = true;
            }

            _waiting.Enqueue(job);
            Monitor.PulseAll(_waiting);
        }
    }

    /// <summary>Posts a job unless it waits already. One that has begun is run again.</summary>
    public void PostOnce(Action job)
    {
        lock (_waiting)
        {
            if (!_waiting.Contains(job))
            {
                Post(job);
            }
        }
    }

    /// <summary>Waits until no job runs or waits, or until none has ended for <paramref name="timeout"/>.</summary>
    public void Drain(TimeSpan? timeout = null)
    {
        lock (_waiting)
        {
            while (_isInJob || _waiting.Count > 0)
            {
                if (!Monitor.Wait(_waiting, timeout ?? Timeout.InfiniteTimeSpan))
                {
                    return;
                }
            }
        }
    }

    private void Run()
    {
        while (TryRunNext())
        {
        }
    }

    private bool TryRunNext()
    {
        Action? job;
        lock (_waiting)
        {
            _isInJob = false;
            Monitor.PulseAll(_waiting);
            if (_waiting.Count == 0)
            {
                Monitor.Wait(_waiting, Patience);
            }

            _hasThread = _isInJob = _waiting.TryDequeue(out job);
        }

        job?.Invoke();
        return job is not null;
    }
}
