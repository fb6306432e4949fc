namespace Trefoil.KeyValue.Relay;

/// <summary>Limits the searches that run at once, and lets clients that wait for a reply go first. Thread-safe.</summary>
/// <remarks>Thousands of connections lose their primary at the same moment. If all of them dialed the next one, its
/// accept queue would overflow, and TCP would retry after seconds.</remarks>
internal sealed class SearchQueue
{
    public const int MaxRunning = 64;

    private readonly Lock _lock = new();
    private readonly Queue<TaskCompletionSource> _urgent = new();
    private readonly Queue<TaskCompletionSource> _idle = new();
    private int _running;

    public bool IsBusy => Volatile.Read(ref _running) > 0;

    /// <summary>When a search last found a primary. The time before that does not count against one that waited.</summary>
    public long FoundAt { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Completes the turn when the search may run. It must then call <see cref="Leave"/>.</summary>
    public void Join(TaskCompletionSource turn, bool isUrgent)
    {
        lock (_lock)
        {
            if (_running == MaxRunning)
            {
                (isUrgent ? _urgent : _idle).Enqueue(turn);
                return;
            }

            _running++;
        }

        turn.SetResult();
    }

    /// <summary>Moves an idle client's search ahead.</summary>
    public void Hurry(TaskCompletionSource turn)
    {
        lock (_lock)
        {
            if (!turn.Task.IsCompleted)
            {
                _urgent.Enqueue(turn);
            }
        }
    }

    public void Leave()
    {
        // A search that was hurried is in both queues.
        while (Next() is { } turn && !turn.TrySetResult())
        {
        }
    }

    private TaskCompletionSource? Next()
    {
        lock (_lock)
        {
            if (_urgent.TryDequeue(out var turn) || _idle.TryDequeue(out turn))
            {
                return turn;
            }

            _running--;
            return null;
        }
    }
}
