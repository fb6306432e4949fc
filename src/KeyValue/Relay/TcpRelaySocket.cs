using System.Net.Sockets;
using Trefoil.Client;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Relay;

/// <summary>A relay's TCP connection, with TLS if the node has it.</summary>
internal sealed class TcpRelaySocket(TimeProvider time, TlsDialer? tls, SocketConnector? connector) : IRelaySocket
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3);

    private readonly RespSocket _socket = new(time, tls) { ConnectTimeout = ConnectTimeout, Connector = connector };
#pragma warning disable CA2213 // A token source without a timer holds nothing, and other threads may still cancel it.
    private readonly CancellationTokenSource _abandoned = new();
#pragma warning restore CA2213
    private readonly PreambleReply _reply = new();
    private string? _failure;

    public bool WasConnected => _socket.WasConnected;

    public string Failure => _failure ?? _socket.Failure;

    public async Task<RespReply?> AskAsync(HostPort address, byte[] preamble)
    {
        var (forever, abandoned) = (Timeout.InfiniteTimeSpan, _abandoned.Token);
        var isSent = await _socket.DialAsync(address, forever, abandoned)
            && await _socket.SendAsync(preamble, forever, abandoned);
        if (!isSent)
        {
            return null;
        }

        try
        {
            _failure = "the connection was closed";
            return await _reply.ReadAsync(buffer => _socket.ReadAsync(buffer, abandoned));
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException or OperationCanceledException)
        {
            _failure = error is SocketException ? error.Message : "no answer";
            return null;
        }
    }

    public void Abandon() => _abandoned.Cancel();

    public ValueTask<int> ReadAsync(Memory<byte> buffer) =>
        _reply.TakeRest(buffer) is > 0 and var count ? new(count) : _socket.ReadAsync(buffer);

    public ValueTask<int> WriteAsync(ReadOnlyMemory<byte> bytes) => _socket.WriteAsync(bytes);

    public void ShutdownSend() => _socket.ShutdownSend();

    public void Dispose() => _socket.Dispose();
}
