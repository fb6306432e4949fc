using Trefoil.Primitives;

namespace Trefoil.Client;

/// <summary>Connections to nodes: one that all callers share per node, and some that one caller has to itself for a while.</summary>
/// <remarks>Thread-safe. Each connection has been greeted (HELLO, AUTH) before anybody gets it.</remarks>
internal sealed class ConnectionPool(ClusterClientOptions options, TimeProvider time) : IAsyncDisposable
{
    /// <summary>Connections without a user that are kept per node; more are closed.</summary>
    private const int MostIdle = 16;

    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _closing = new(); // ends attempts to open a shared connection
    private readonly Dictionary<HostPort, Task<(RespConnection? Connection, string? Failure)>> _shared = []; // under _lock
    private readonly Dictionary<HostPort, Stack<RespConnection>> _idle = []; // under _lock
    private readonly HashSet<RespConnection> _watched = []; // under _lock
    private bool _isClosed; // under _lock

    /// <summary>The node's shared connection if it is open now.</summary>
    public RespConnection? OpenTo(HostPort node)
    {
        lock (_lock)
        {
            return _shared.TryGetValue(node, out var known) && IsOpen(known) ? known.Result.Connection : null;
        }
    }

    /// <summary>The node's shared connection, or a new one; callers that come at once share the attempt.</summary>
    public Task<(RespConnection? Connection, string? Failure)> ShareAsync(HostPort node)
    {
        lock (_lock)
        {
            if (_isClosed)
            {
                return Task.FromResult<(RespConnection?, string?)>((null, "the client is disposed"));
            }

            return _shared.TryGetValue(node, out var known) && (!known.IsCompleted || IsOpen(known))
                ? known
                : _shared[node] = OpenPooledAsync(node, isShared: true, _closing.Token);
        }
    }

    /// <summary>A connection that nobody else uses until it is given back, or disposed.</summary>
    public async Task<(RespConnection? Connection, string? Failure)> RentAsync(HostPort node)
    {
        while (true)
        {
            RespConnection? idle;
            lock (_lock)
            {
                idle = _idle.TryGetValue(node, out var stack) && stack.TryPop(out var top) ? top : null;
            }

            if (idle is null)
            {
                return await OpenPooledAsync(node, isShared: false, CancellationToken.None);
            }

            if (idle.IsOpen)
            {
                return (idle, null);
            }

            await idle.DisposeAsync();
        }
    }

    /// <summary>A connection was lent for commands that do not wait: <see cref="EndSilent"/> is about it too.</summary>
    public void Watch(RespConnection lent)
    {
        lock (_lock)
        {
            _watched.Add(lent);
        }
    }

    /// <summary>Takes back what <see cref="RentAsync"/> gave. It must be as new: no WATCH, no MULTI, no reply on its way.</summary>
    public async ValueTask ReturnAsync(RespConnection connection)
    {
        lock (_lock)
        {
            _watched.Remove(connection);
            if (!_idle.TryGetValue(connection.Address, out var stack))
            {
                _idle[connection.Address] = stack = new Stack<RespConnection>();
            }

            if (!_isClosed && connection.IsOpen && stack.Count < MostIdle)
            {
                stack.Push(connection);
                return;
            }
        }

        await connection.DisposeAsync();
    }

    /// <summary>Ends shared and watched connections whose node has not answered for <paramref name="limit"/>.</summary>
    public void EndSilent(TimeSpan limit)
    {
        List<RespConnection> all;
        lock (_lock)
        {
            _watched.RemoveWhere(static lent => !lent.IsOpen);
            all = [.. _shared.Values.Where(IsOpen).Select(static known => known.Result.Connection!), .. _watched];
        }

        all.ForEach(connection => connection.EndIfSilent(limit));
    }

    /// <summary>Closes connections to all but these nodes. What is lent, or awaits a reply, stays until the next call finds it free.</summary>
    public void CloseOthers(IReadOnlyCollection<HostPort> nodes)
    {
        List<RespConnection> idle = [];
        lock (_lock)
        {
            foreach (var (node, known) in _shared.Where(pair => !nodes.Contains(pair.Key) && pair.Value.IsCompleted).ToList())
            {
                if (known.Result.Connection?.TryRetire() != false)
                {
                    _shared.Remove(node);
                }
            }

            foreach (var node in _idle.Keys.Where(node => !nodes.Contains(node)).ToList())
            {
                _idle.Remove(node, out var free);
                idle.AddRange(free!);
            }
        }

        idle.ForEach(connection => _ = connection.DisposeAsync().AsTask());
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        List<Task<(RespConnection? Connection, string? Failure)>> shared;
        List<RespConnection> idle;
        lock (_lock)
        {
            _isClosed = true;
            shared = [.. _shared.Values];
            idle = [.. _idle.Values.SelectMany(stack => stack)];
            _shared.Clear();
            _idle.Clear();
        }

        await _closing.CancelAsync();
        foreach (var connecting in shared)
        {
            if ((await connecting).Connection is { } connection)
            {
                await connection.DisposeAsync();
            }
        }

        foreach (var connection in idle)
        {
            await connection.DisposeAsync();
        }
    }

    private async Task<(RespConnection? Connection, string? Failure)> OpenPooledAsync(
        HostPort node, bool isShared, CancellationToken cancellation)
    {
        var (connection, failure) = await RespConnection.OpenAsync(node, options, time, options.Listener, cancellation);
        if (connection is null || options.Prepare is null
            || await options.Prepare(connection, isShared) is not { } refusal)
        {
            return (connection, failure);
        }

        await connection.DisposeAsync();
        return (null, refusal);
    }

    private static bool IsOpen(Task<(RespConnection? Connection, string? Failure)> known) =>
        known is { IsCompletedSuccessfully: true, Result.Connection.IsOpen: true };

    /// <summary>A new connection, greeted, that the pool knows nothing of.</summary>
    public Task<(RespConnection? Connection, string? Failure)> OpenAsync(HostPort node, IReplyReceiver? unasked = null) =>
        RespConnection.OpenAsync(node, options, time, unasked, CancellationToken.None);
}
