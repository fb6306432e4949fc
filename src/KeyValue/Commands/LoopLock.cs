namespace Trefoil.KeyValue.Commands;

/// <summary>
/// A fair reader-writer lock among event loops. A loop shares it while it works on a connection, and upgrades it for a
/// command that must not overlap with any other.
/// </summary>
/// <remarks>
/// It is taken before any other lock. Sharing costs one atomic addition each way; once somebody wants to run alone,
/// everybody queues in order of arrival, so neither side can starve the other.
/// </remarks>
internal sealed class LoopLock
{
    /// <summary>Added to the state for each thread that runs alone or waits to. The bits below count the sharers.</summary>
    private const int Exclusive = 1 << 16;

    private readonly object _queue = new();
    private int _state;
    private long _nextTicket;
    private long _served;

    /// <summary>Whether the caller, who holds the lock, is the only one.</summary>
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

    /// <summary>Makes a shared hold exclusive until <see cref="Exit"/>. Others may run alone first.</summary>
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

    /// <summary>Gives up the caller's share, by changing the state, and waits until it is first in the queue.</summary>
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
