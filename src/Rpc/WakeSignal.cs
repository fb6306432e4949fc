namespace Trefoil.Rpc;

/// <summary>Wakes an asynchronous loop that sleeps while it has no work. Any thread sets it; one loop waits.</summary>
internal sealed class WakeSignal
{
    private TaskCompletionSource _set = NewSource();

    /// <summary>Call it after the change that the loop should see. The loop never runs on the caller's thread.</summary>
    public void Set()
    {
        Interlocked.MemoryBarrier();
        Volatile.Read(ref _set).TrySetResult();
    }

    /// <summary>A task that the next <see cref="Set"/> completes. Take it before looking for work, so none is missed.</summary>
    public Task Reset()
    {
        if (_set.Task.IsCompleted)
        {
            Interlocked.Exchange(ref _set, NewSource());
        }

        return _set.Task;
    }

    private static TaskCompletionSource NewSource() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
