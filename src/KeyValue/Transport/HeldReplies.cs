using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Transport;

/// <summary>The connections of one event loop whose replies wait for the WAL or the replicas.</summary>
/// <remarks>While the loop sleeps, the thread that receives an acknowledgement may send the replies itself, which saves
/// waking the loop. That thread runs no command and closes no connection, so it waits for neither a slot nor a disk.
/// </remarks>
internal sealed class HeldReplies(LoopLock? loops, MuxAcceptor muxes)
{
    /// <summary>With more, the first clients would be back with requests while the loop is still lent.</summary>
    public const int Few = 4;

    private readonly Lock _lock = new();
    private readonly List<EpollConnection> _connections = [];
    private volatile bool _isLent;

    public int Count => _connections.Count;

    public void Add(EpollConnection connection)
    {
        if (!connection.IsHeld)
        {
            connection.IsHeld = true;
            _connections.Add(connection);
        }
    }

    /// <summary>Hands all connections to the loop, which tries to send and adds those again that still wait.</summary>
    public void MoveTo(EpollLoop loop)
    {
        foreach (var connection in _connections)
        {
            connection.IsHeld = false;
            loop.MarkDirty(connection);
        }

        _connections.Clear();
    }

    /// <summary>The loop's thread touches no connection until it has called <see cref="Reclaim"/>.</summary>
    public void Lend() => _isLent = Count > 0 && Count <= Few;

    /// <summary>Waits for a <see cref="TrySend"/> that is running.</summary>
    public void Reclaim()
    {
        if (_isLent)
        {
            lock (_lock)
            {
                _isLent = false;
            }
        }
    }

    /// <summary>From any thread: sends the released replies. False if the loop's thread must do that.</summary>
    public bool TrySend()
    {
        lock (_lock)
        {
            if (!_isLent || loops?.TryEnter() == false)
            {
                return false;
            }

            try
            {
                var areSent = _connections.TrueForAll(static connection => connection.TrySendHeld());
                _connections.RemoveAll(static connection => !connection.IsHeld);
                return muxes.Flush() && areSent;
            }
            finally
            {
                loops?.Exit();
            }
        }
    }
}
