namespace Trefoil.KeyValue.Output;

/// <summary>The clients whose next reply waits for room in an <see cref="OutputBudget"/>. Thread-safe.</summary>
/// <remarks>A reply's size is unknown until it is written, so one client at a time has the turn to write a large one.
/// </remarks>
internal sealed class OutputWaiters
{
    private readonly Lock _lock = new();
    private readonly List<Waiter> _forTurn = [];
    private readonly List<Waiter> _forLimit = [];
    private volatile OutputAccount? _turn;
    private volatile bool _any;
    private long _turnSince;

    public bool Any => _any;

    public bool HasTurn(OutputAccount account) => _turn == account;

    /// <summary>Completes once the pressure is below <paramref name="obstacle"/>, or the account is closed.</summary>
    public Task Add(OutputAccount account, OutputPressure obstacle, TaskCreationOptions completions)
    {
        lock (_lock)
        {
            if (account.IsClosed)
            {
                return Task.CompletedTask;
            }

            var waiter = new Waiter(account, new(completions));
            (obstacle == OutputPressure.Exceeded ? _forLimit : _forTurn).Add(waiter);
            _any = true;
            return waiter.Source.Task;
        }
    }

    public void Release(OutputPressure pressure)
    {
        lock (_lock)
        {
            if (pressure < OutputPressure.Exceeded)
            {
                Complete(_forLimit, _ => true);
            }

            if (pressure == OutputPressure.None && _turn is null && _forTurn is [var (next, _), ..])
            {
                (_turn, _turnSince) = (next, next.Time.GetTimestamp());
                Complete(_forTurn, waiter => waiter.Account == next);
            }
        }
    }

    /// <summary>Ends the account's turn or its wait.</summary>
    public void Remove(OutputAccount account)
    {
        lock (_lock)
        {
            _turn = _turn == account ? null : _turn;
            Complete(_forTurn, waiter => waiter.Account == account);
            Complete(_forLimit, waiter => waiter.Account == account);
        }
    }

    /// <summary>A client that is stuck elsewhere must not keep the turn.</summary>
    public void EndTurnOlderThan(TimeSpan age)
    {
        lock (_lock)
        {
            _turn = _turn?.Time.GetElapsedTime(_turnSince) > age ? null : _turn;
        }
    }

    private void Complete(List<Waiter> waiters, Predicate<Waiter> isDue)
    {
        var due = waiters.FindAll(isDue);
        waiters.RemoveAll(isDue);
        _any = _forTurn.Count + _forLimit.Count > 0;
        due.ForEach(waiter => waiter.Source.SetResult());
    }

    private readonly record struct Waiter(OutputAccount Account, TaskCompletionSource Source);
}
