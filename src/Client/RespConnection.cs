using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.Client;

/// <summary>One connection to one node. Any number of callers may send at once; replies are matched in order.</summary>
/// <remarks>
/// Nothing is thrown for what a network does: a command that could not be sent answers an error reply with the code
/// <c>UNREACHABLE</c> (it surely did not run), one whose reply never came <c>CONNECTIONLOST</c> (it may have run).
/// A lost connection stays lost: its owner opens another.
/// </remarks>
public sealed partial class RespConnection : IAsyncDisposable
{
    /// <summary>Callers that may wait for replies; the next one waits for one of them.</summary>
    internal const int MostInFlight = 4096;

    private readonly RespSocket _socket;
    private readonly TimeProvider _time;
    private readonly IReplyReceiver? _unasked;

    // It has no handle and is never disposed, since a thread that ends the connection may still release it.
    private readonly SemaphoreSlim _room = new(MostInFlight);
    private readonly Lock _lock = new();
    private readonly Queue<IReplyReceiver> _waiting = new(); // under _lock, in the order of _filling
    private string? _lost; // under _lock: why the connection ended
    private long _progress; // when the oldest unanswered command began to be the oldest
    private Task _reading = Task.CompletedTask;

    private RespConnection(RespSocket socket, HostPort address, TimeProvider time, IReplyReceiver? unasked)
    {
        _socket = socket;
        _time = time;
        _unasked = unasked;
        Address = address;
    }

    /// <summary>The node that was connected to.</summary>
    public HostPort Address { get; }

    /// <summary>False once the connection ended; every later command answers UNREACHABLE.</summary>
    public bool IsOpen
    {
        get
        {
            lock (_lock)
            {
                return _lost is null;
            }
        }
    }

    /// <summary>Connects; the text says why it failed.</summary>
    /// <param name="address">A node's RESP port.</param>
    /// <param name="timeout">How long that may take.</param>
    /// <param name="time">For time-outs.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <param name="unasked">Gets what answers no command: pushes, and a subscriber's messages; null: they are dropped.</param>
    public static async Task<(RespConnection? Connection, string? Failure)> ConnectAsync(
        HostPort address, TimeSpan timeout, TimeProvider time, CancellationToken cancellation, IReplyReceiver? unasked = null)
    {
        var opened = await OpenAsync(address, new() { ConnectTimeout = timeout }, time, unasked, cancellation);
        if (opened.Connection is null)
        {
            cancellation.ThrowIfCancellationRequested();
        }

        return opened;
    }

    /// <summary>Connects and completes the handshake. Cancellation is reported as a failure, not thrown.</summary>
    internal static async Task<(RespConnection? Connection, string? Failure)> OpenAsync(
        HostPort address, ClusterClientOptions options, TimeProvider time, IReplyReceiver? unasked, CancellationToken cancellation)
    {
        var socket = new RespSocket(time, options.Dialer)
        {
            User = options.User,
            NodePassword = options.NodePassword,
            IsLocal = options.IsLocal,
        };
        if (!await socket.DialAsync(address, options.ConnectTimeout, cancellation, options.Password(), options.Protocol)
            || (options.Database != 0 && !await socket.SelectAsync(options.Database, options.ConnectTimeout, cancellation)))
        {
            socket.Dispose();
            if (socket.Failure.StartsWith("WRONGPASS", StringComparison.Ordinal))
            {
                options.Refused?.Invoke();
            }

            return (null, socket.Failure);
        }

        var connection = new RespConnection(socket, address, time, unasked);
        connection._reading = connection.ReadAsync();
        return (connection, null);
    }

    /// <summary>Sends a command of text arguments.</summary>
    public Task<RespReply> SendAsync(params ReadOnlySpan<string> arguments)
    {
        var command = new RespCommand(arguments);
        return SendAsync(command, CancellationToken.None);
    }

    /// <summary>Sends a command and returns its reply; cancelling gives up the wait, not the command.</summary>
    public async Task<RespReply> SendAsync(RespCommand command, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(command);
        return RespReply.Parse((await ExchangeAsync([command], cancellation))[0]);
    }

    /// <summary>Sends commands with nothing between them and returns their replies as RESP: for transactions, and for prefixes such as ASKING.</summary>
    internal async Task<byte[][]> ExchangeAsync(IReadOnlyList<RespCommand> commands, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(commands);
        await _room.WaitAsync(cancellation);
        var replies = new AwaitedReplies(commands.Count);
        Enqueue(commands, replies);
        return await replies.Task.WaitAsync(cancellation);
    }

    /// <summary>Appends a whole command in RESP; it leaves with the next <see cref="Flush()"/>. Whoever posts limits how much it has waiting.</summary>
    /// <param name="command">Its bytes.</param>
    /// <param name="receiver">Gets the reply; null: it is one of those nobody asked for.</param>
    /// <returns>False if the connection has ended: the command did not leave, and the receiver hears nothing.</returns>
    internal bool TryPost(ReadOnlySpan<byte> command, IReplyReceiver? receiver)
    {
        lock (_lock)
        {
            if (_lost is not null)
            {
                return false;
            }

            _filling.Raw(command);
            if (receiver is not null)
            {
                Expect(receiver);
            }

            return true;
        }
    }

    /// <summary>Sends commands whose answers go to whoever gets what nobody asked for.</summary>
    internal void Post(IReadOnlyList<RespCommand> commands)
    {
        ArgumentNullException.ThrowIfNull(commands);
        lock (_lock)
        {
            for (var i = 0; i < commands.Count && _lost is null; i++)
            {
                commands[i].Write(_filling);
            }
        }

        Flush();
    }

    /// <summary>Ends the connection if its oldest command has waited for longer than <paramref name="limit"/>: a frozen node closes nothing.</summary>
    internal void EndIfSilent(TimeSpan limit)
    {
        bool silent;
        lock (_lock)
        {
            silent = _waiting.Count > 0 && _time.GetElapsedTime(_progress) > limit;
        }

        if (silent)
        {
            Lose($"no reply within {limit.TotalSeconds:0.#} s");
        }
    }

    /// <summary>Takes no command any more, if none is under way; false if one is. Whoever comes later is told that it surely did not run.</summary>
    internal bool TryRetire()
    {
        lock (_lock)
        {
            if (_lost is null && (_waiting.Count > 0 || _filling.Length > 0 || _flushing))
            {
                return false;
            }

            _lost ??= "the node has left the cluster";
        }

        _socket.Dispose();
        return true;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Lose("the connection was closed by its owner");
        await _reading;
        _socket.Dispose();
    }

    private void Enqueue(IReadOnlyList<RespCommand> commands, AwaitedReplies replies)
    {
        string? lost;
        lock (_lock)
        {
            lost = _lost;
            for (var i = 0; i < commands.Count && lost is null; i++)
            {
                commands[i].Write(_filling);
                Expect(replies);
            }
        }

        if (lost is null)
        {
            Flush(inline: false);
            return;
        }

        for (var i = 0; i < commands.Count; i++)
        {
            replies.Receive(ClientErrors.Unreachable(Address, lost));
        }

        _room.Release();
    }

    /// <summary>Under the lock.</summary>
    private void Expect(IReplyReceiver receiver)
    {
        if (_waiting.Count == 0)
        {
            _progress = _time.GetTimestamp();
        }

        _waiting.Enqueue(receiver);
    }
}
