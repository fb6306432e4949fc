using System.Globalization;
using System.Net.Sockets;
using System.Security.Authentication;
using Trefoil.Hosting.Peers;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Wire.Resp;

namespace Trefoil.Client;

/// <summary>Opens a TCP connection, and throws what a socket throws.</summary>
internal delegate Task<SecureSocket> SocketConnector(HostPort address, CancellationToken cancellation);

/// <summary>Dials and carries every outgoing RESP connection: DNS, timeouts, keepalive, TLS and the handshake.</summary>
/// <remarks>
/// Operations with a timeout report a failure as false or null and describe it in <see cref="Error"/> and
/// <see cref="Failure"/>. Cancellation counts as a timeout.
/// </remarks>
internal sealed class RespSocket(TimeProvider time, TlsDialer? tls = null) : IDisposable
{
    /// <summary>The reason given when the server closes the connection.</summary>
    public const string Closed = "the node closed the connection";

    private const int ReceiveBytes = 4096;
    private const int SendBytes = 64 * 1024;

    /// <summary>The least time for a login at a node that has just answered. It may have to hash.</summary>
    public static readonly TimeSpan LoginTimeout = TimeSpan.FromSeconds(15);

    private readonly RespReplyReader _replies = new();
    private SecureSocket _socket = new(new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true });
    private byte[]? _buffer;

    /// <summary>The user of the handshake; empty for the default user.</summary>
    public string User { get; init; } = "";

    /// <summary>If set, the handshake logs in as a node, and ignores the user and the password.</summary>
    public string? NodePassword { get; init; }

    /// <summary>
    /// Begins with TREFOIL.LOCAL, so that a node of a standalone cluster answers itself and shows the cluster. Servers
    /// that do not know the command do both anyway, so their error is ignored.
    /// </summary>
    public bool IsLocal { get; init; }

    /// <summary>For the TCP connection alone, which the kernel accepts even while its server is busy.</summary>
    public TimeSpan? ConnectTimeout { get; init; }

    /// <summary>Makes the connection in place of the runtime's sockets. To end its work, cancel the dial.</summary>
    public SocketConnector? Connector { get; init; }

    /// <summary>The TCP connection was made. Any thread.</summary>
    public bool WasConnected { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>How the last socket operation ended.</summary>
    public SocketError Error { get; private set; }

    /// <summary>The reason for the last failure, or the server's error reply to the handshake.</summary>
    public string Failure { get; private set; } = "";

    /// <summary>Connects, then sends HELLO or AUTH if needed. Each step may take <paramref name="timeout"/>.</summary>
    public async Task<bool> DialAsync(
        HostPort address, TimeSpan timeout, CancellationToken cancellation, string password = "", int protocol = 2)
    {
        async Task ConnectAsync(CancellationToken token)
        {
            if (Connector is null)
            {
                await _socket.Socket.ConnectAsync(address.Host, address.Port, token);
            }
            else
            {
                _socket.Dispose();
                _socket = await Connector(address, token);
            }

            PeerSockets.KeepAlive(_socket.Socket);
            WasConnected = true;
        }

        Task SecureAsync(CancellationToken token) =>
            _socket.SecureAsync(stream => tls.HandshakeAsync(stream, address.Host, address.Port, token));

        if (!await AttemptAsync(ConnectAsync, "connection", ConnectTimeout ?? timeout, cancellation)
            || (tls is not null && !await AttemptAsync(SecureAsync, "TLS handshake", timeout, cancellation)))
        {
            return false;
        }

        var reply = IsLocal ? await CallAsync(new("TREFOIL.LOCAL")) : null;
        if (IsLocal && (reply is null || RefusesConnection(reply)))
        {
            Failure = reply?.Text ?? Failure;
            return false;
        }

        var handshake = NodePassword is null
            ? Handshake(User, password, protocol)
            : Handshake(Security.User.NodeName, NodePassword, protocol);
        if (handshake is null)
        {
            return true;
        }

        var mayHash = NodePassword is null && password.Length > 0;
        if (reply is not null && mayHash && timeout != Timeout.InfiniteTimeSpan && timeout < LoginTimeout)
        {
            timeout = LoginTimeout;
        }

        reply = await CallAsync(handshake);
        Failure = reply is null ? Failure : reply.IsError ? reply.Text! : "";
        return reply is { IsError: false };

        async Task<RespReply?> CallAsync(RespCommand command) =>
            await SendAsync(command, timeout, cancellation) ? await ReceiveAsync(timeout, cancellation) : null;
    }

    /// <summary>Selects a database. A refusal is a failure, as one of the handshake is.</summary>
    public async Task<bool> SelectAsync(int database, TimeSpan timeout, CancellationToken cancellation)
    {
        var select = new RespCommand("SELECT", database.ToString(CultureInfo.InvariantCulture));
        var reply = await SendAsync(select, timeout, cancellation) ? await ReceiveAsync(timeout, cancellation) : null;
        Failure = reply is { IsError: true } ? reply.Text! : Failure;
        return reply is { IsError: false };
    }

    /// <summary>Sends one command without waiting for its reply.</summary>
    public async Task<bool> SendAsync(RespCommand command, TimeSpan timeout, CancellationToken cancellation)
    {
        using var writer = new RespWriter();
        command.Write(writer);
        return await SendAsync(writer.WrittenMemory, timeout, cancellation);
    }

    /// <summary>Sends all bytes. Each 64 KiB must leave within <paramref name="timeout"/>.</summary>
    public async Task<bool> SendAsync(ReadOnlyMemory<byte> bytes, TimeSpan timeout, CancellationToken cancellation)
    {
        async Task SendPartAsync(CancellationToken token) =>
            bytes = bytes[await WriteAsync(bytes[..Math.Min(SendBytes, bytes.Length)], token)..];

        while (!bytes.IsEmpty && await AttemptAsync(SendPartAsync, "answer", timeout, cancellation))
        {
        }

        return bytes.IsEmpty;
    }

    /// <summary>The next reply; null if the connection ends or no byte arrives within the timeout.</summary>
    public async Task<RespReply?> ReceiveAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        var (buffer, count) = (_buffer ??= new byte[ReceiveBytes], 0);
        RespReply? reply;
        while (!TryReceive(out reply) && _replies.Failure is null)
        {
            if (!await AttemptAsync(async token => count = await ReadAsync(buffer, token), "answer", timeout, cancellation))
            {
                return null;
            }

            if (count == 0)
            {
                break;
            }

            _replies.Feed(buffer.AsSpan(0, count));
        }

        Failure = reply is null ? _replies.Failure ?? Closed : Failure;
        return reply;
    }

    /// <summary>A reply that has already arrived.</summary>
    public bool TryReceive(out RespReply? reply) => _replies.TryRead(out reply);

    /// <summary>Writes without a timeout and throws what the socket throws.</summary>
    public ValueTask<int> WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation = default) =>
        _socket.SendAsync(bytes, cancellation);

    /// <summary>Reads unparsed bytes without a timeout and throws what the socket throws.</summary>
    public ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellation = default) =>
        _socket.ReceiveAsync(buffer, cancellation);

    /// <summary>Half-closes the connection. A failure shows at the next read.</summary>
    public void ShutdownSend()
    {
        try
        {
            _socket.Socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            Error = SocketError.NotConnected;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _socket.Dispose();

    /// <summary>These errors answer no command. The server closes the connection after them.</summary>
    private static bool RefusesConnection(RespReply reply) => reply is { IsError: true, Text: { } text }
        && (text.StartsWith("ERR this port requires TLS", StringComparison.Ordinal)
            || text.StartsWith("ERR max number of clients", StringComparison.Ordinal));

    private static RespCommand? Handshake(string user, string password, int protocol) => (protocol, user, password) switch
    {
        (3, "", "") => new RespCommand("HELLO", "3"),
        (3, _, _) => new RespCommand("HELLO", "3", "AUTH", user.Length > 0 ? user : "default", password),
        (_, { Length: > 0 }, _) => new RespCommand("AUTH", user, password),
        (_, _, { Length: > 0 }) => new RespCommand("AUTH", password),
        _ => null,
    };

    private async Task<bool> AttemptAsync(
        Func<CancellationToken, Task> step, string awaited, TimeSpan timeout, CancellationToken cancellation)
    {
        using var deadline = new CancellationTokenSource(timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        try
        {
            await step(either.Token);
            Error = SocketError.Success;
            return true;
        }
        catch (Exception error) when (error is SocketException or OperationCanceledException or ObjectDisposedException
            or AuthenticationException or IOException)
        {
            (Error, Failure) = error switch
            {
                SocketException failed => (failed.SocketErrorCode, failed.Message),
                OperationCanceledException when timeout == Timeout.InfiniteTimeSpan =>
                    (SocketError.TimedOut, $"no {awaited}"),
                OperationCanceledException => (SocketError.TimedOut, $"no {awaited} within {timeout.TotalSeconds:0.#} s"),
                _ => (SocketError.OperationAborted, error.Message),
            };
            return false;
        }
    }
}
