using Trefoil.KeyValue.Settings;

namespace Trefoil.KeyValue.Commands;

/// <summary>The connected clients, oldest first. Thread-safe.</summary>
internal sealed class ClientRegistry
{
    private readonly Lock _lock = new();
    private readonly SortedDictionary<long, Connection> _clients = [];
    private long _lastId;
    private int _count;

    /// <summary>The number of clients.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>A copy, ordered by id.</summary>
    public IReadOnlyList<Connection> All
    {
        get
        {
            lock (_lock)
            {
                // Of the right size at once: a growing list of thousands would end up on the large object heap.
                var all = new List<Connection>(_clients.Values);
                all.RemoveAll(static client => client.IsClosing);
                return all;
            }
        }
    }

    /// <summary>Ends a client's tracking, subscriptions and MONITOR, when it closes or sends RESET.</summary>
    internal Action<Connection> Forget { get; init; } = _ => { };

    /// <summary>The client with this id, or null.</summary>
    internal Connection? Find(long id)
    {
        lock (_lock)
        {
            return _clients.GetValueOrDefault(id);
        }
    }

    internal long NextId() => Interlocked.Increment(ref _lastId);

    internal void Add(Connection connection)
    {
        lock (_lock)
        {
            _clients.Add(connection.Id, connection);
            _count++;
        }
    }

    internal void Remove(Connection connection)
    {
        connection.Route.Close();
        connection.DropWatches();
        Forget(connection);
        connection.Blocked?.Abandon();
        connection.Streaming?.Dispose();
        connection.QueryCapacity = 0;
        connection.CloseAccount();
        lock (_lock)
        {
            if (_clients.Remove(connection.Id))
            {
                _count--;
            }
        }
    }

    /// <summary>Closes clients whose replies have waited too long. No error may deny a write that has run.</summary>
    internal void CloseHeld(TimeSpan limit)
    {
        foreach (var client in All.Where(client => client.HeldFor > limit))
        {
            client.Abort();
        }
    }

    /// <summary>Closes clients that have been idle, or have not read their replies, for too long.</summary>
    internal void Tick(ServerSettings settings, bool hasSubscribers, long nowMs)
    {
        var idleMs = settings.IdleTimeoutSeconds * 1000L;
        if (idleMs == 0 && settings.NormalOutput.Soft == 0 && (settings.PubSubOutput.Soft == 0 || !hasSubscribers))
        {
            return;
        }

        // The primary applies its own limits to the clients that are relayed to it.
        foreach (var client in All.Where(client => client.Route.State != RouteState.Outgoing))
        {
            if (idleMs > 0 && nowMs - client.LastInteractionMs > idleMs && !client.Waiting && !client.IsSubscribed && !client.IsMonitor)
            {
                client.Abort();
            }
            else if (client.OverSoftLimit(client.LimitIn(settings), nowMs))
            {
                client.Cut();
            }
        }
    }
}
