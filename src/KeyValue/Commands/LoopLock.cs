namespace Trefoil.KeyValue.Commands;

/// <summary>A fair reader-writer lock among event loops. A loop holds it shared while it serves a connection, and
/// upgrades it for a command that must not overlap with any other.</summary>
/// <remarks>Taken before any other lock. Shared entry and exit cost one atomic addition each. Once a thread wants
/// exclusive access, all threads queue in arrival order, so neither side starves.</remarks>
internal sealed class LoopLock
{
    /// <summary>Added to the state per exclusive holder or waiter. The lower bits count shared holders.</summary>
    private const int Exclusive = 1 << 16;

    private readonly object _queue = new();
    private int _state;
    private long _nextTicket;
    private long _served;

    /// <summary>Whether the caller, which must hold the lock, holds it exclusively.</summary>
    public bool IsAlone { get; private set; }

    /// <summary>Shares the lock until <see cref="Exit"/>.</summary>
    public void Enter()
    {
        if (Interlocked.Increment(ref _state) < Exclusive)
        {
            return;
        }

        lock (_queue)
        {
            AwaitTurn(-1);
            Interlocked.Increment(ref _state);
            _served++;
            Monitor.PulseAll(_queue);
        }
    }

    /// <summary>As <see cref="Enter"/>, unless that would have to wait.</summary>
    public bool TryEnter()
    {
        var state = Volatile.Read(ref _state);
        return state < Exclusive && Interlocked.CompareExchange(ref _state, state + 1, state) == state;
    }

    /// <summary>Upgrades a shared hold until <see cref="Exit"/>. Other exclusive holders may run first.</summary>
    public void RunAlone()
    {
        if (IsAlone)
        {
            return;
        }

        lock (_queue)
        {
            AwaitTurn(Exclusive - 1);
            while (Volatile.Read(ref _state) % Exclusive != 0)
            {
                Monitor.Wait(_queue);
            }

            IsAlone = true;
        }
    }

    public void Exit()
    {
        if (IsAlone)
        {
            lock (_queue)
            {
                IsAlone = false;
                _served++;
                Interlocked.Add(ref _state, -Exclusive);
                Monitor.PulseAll(_queue);
            }
        }
        else if (Interlocked.Decrement(ref _state) >= Exclusive)
        {
            lock (_queue)
            {
                Monitor.PulseAll(_queue);
            }
        }
    }

    /// <summary>Releases the caller's share by changing the state, then waits to be first in the queue.</summary>
    private void AwaitTurn(int change)
    {
        Interlocked.Add(ref _state, change);
        Monitor.PulseAll(_queue);
        var ticket = _nextTicket++;
        while (_served != ticket)
        {
            Monitor.Wait(_queue);
        }
    }
}
