using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;

namespace Trefoil.Http;

/// <summary>Kestrel's transport for one client port: refuses connections that do not fit, with an error.</summary>
/// <remarks>Kestrel's own listener spins when descriptors run out, and its connection limit closes silently.</remarks>
/// <param name="options">How sockets are read and written.</param>
/// <param name="refusal">What a refused client is sent.</param>
/// <param name="maxConnections">Connections at once, if the descriptors allow as many.</param>
internal sealed class ClientListener(SocketConnectionFactoryOptions options, byte[] refusal, int maxConnections)
    : IConnectionListenerFactory, IConnectionListener
{
    private const int Backlog = 511;
    private static readonly TimeSpan BackOff = TimeSpan.FromMilliseconds(100);

    private readonly SocketConnectionContextFactory _connections = new(options, NullLogger.Instance);
    private readonly TaskCompletionSource _unbound = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task<bool> _isListening = Task.FromResult(true);
    private Socket _socket = null!;
    private int _open;

    public static byte[] RespRefusal { get; } = "-ERR max number of clients reached\r\n"u8.ToArray();

    public EndPoint EndPoint { get; private set; } = null!;

    /// <summary>Called for each refused connection.</summary>
    public Action Refused { get; init; } = () => { };

    /// <summary>Stops listening when this completes. Open connections stay.</summary>
    public Task? Until { get; init; }

    /// <summary>Begins to listen when this completes. Until then the port is bound, and refuses connections.</summary>
    public Task From { get; init; } = Task.CompletedTask;

    /// <summary>The next client that fits; null once the listening socket is closed.</summary>
    public static async ValueTask<Socket?> AcceptAsync(
        Socket listener, Func<bool> hasRoom, byte[] refusal, Action refused)
    {
        while (true)
        {
            Socket? socket = null;
            try
            {
                socket = await listener.AcceptAsync(CancellationToken.None);
                if (Descriptors.Admits(socket.SafeHandle.DangerousGetHandle()) && hasRoom())
                {
                    socket.NoDelay = true;
                    return socket;
                }

                // Before the next accept, so that a burst of clients holds one descriptor of the reserve at most.
                refused();
                socket.Send(refusal);
                socket.Shutdown(SocketShutdown.Send);
            }
            catch (Exception error) when (error is ObjectDisposedException
                or SocketException { SocketErrorCode: SocketError.OperationAborted })
            {
                return null;
            }
            catch (SocketException error) when (socket is null && error.SocketErrorCode
                is not (SocketError.ConnectionAborted or SocketError.ConnectionReset))
            {
                // Out of descriptors or memory. The queue stays readable, so an immediate retry would spin.
                await Task.Delay(BackOff, TimeProvider.System, CancellationToken.None);
            }
            catch (SocketException)
            {
                // The client has gone already.
            }

            socket?.Dispose();
        }
    }

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        try
        {
            _socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
            if (From.IsCompleted)
            {
                _socket.Listen(Backlog);
            }
            else
            {
                AllowReuse(false);
                _isListening = ListenLaterAsync();
            }
        }
        catch (SocketException error) when (error.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            _socket?.Dispose();
            throw new AddressInUseException(error.Message, error);
        }

        EndPoint = _socket.LocalEndPoint!;
        _ = Until?.ContinueWith(
            _ => _socket.Dispose(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
        return new(this);
    }

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        if (!await _isListening
            || await AcceptAsync(_socket, () => Volatile.Read(ref _open) < maxConnections, refusal, Refused)
            is not { } socket)
        {
            return null;
        }

        var connection = _connections.Create(socket);
        Interlocked.Increment(ref _open);
        connection.ConnectionClosed.UnsafeRegister(_ => Interlocked.Decrement(ref _open), null);
        return connection;
    }

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        _socket.Dispose();
        _unbound.TrySetResult();
        return default;
    }

    public ValueTask DisposeAsync()
    {
        _socket.Dispose();
        _connections.Dispose();
        return default;
    }

    /// <summary>False if the port was closed first.</summary>
    private async Task<bool> ListenLaterAsync()
    {
        await Task.WhenAny(From, _unbound.Task);
        try
        {
            AllowReuse(true);
            _socket.Listen(Backlog);
            return true;
        }
        catch (ObjectDisposedException)
        {
            return false;
        }
    }

    /// <summary>Linux lets others bind a port that does not listen yet, while it has SO_REUSEADDR.</summary>
    /// <remarks>Listening needs the option again, because connections of an earlier process may linger.</remarks>
    private void AllowReuse(bool isAllowed)
    {
        const int SocketLevel = 1, ReuseAddress = 2;
        if (OperatingSystem.IsLinux())
        {
            _socket.SetRawSocketOption(SocketLevel, ReuseAddress, BitConverter.GetBytes(isAllowed ? 1 : 0));
        }
    }
}
