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
    private readonly CancellationTokenSource _abandoned = new();

    public bool WasConnected => _socket.WasConnected;

    public string Failure => _socket.Failure;

    public async Task<RespReply?> AskAsync(HostPort address, byte[] preamble)
    {
        var (forever, abandoned) = (Timeout.InfiniteTimeSpan, _abandoned.Token);
        var isSent = await _socket.DialAsync(address, forever, abandoned)
            && await _socket.SendAsync(preamble, forever, abandoned);
        return isSent ? await _socket.ReceiveAsync(forever, abandoned) : null;
    }

    public void Abandon() => _abandoned.Cancel();

    public ValueTask<int> ReadAsync(Memory<byte> buffer) => _socket.ReadAsync(buffer);

    public ValueTask<int> WriteAsync(ReadOnlyMemory<byte> bytes) => _socket.WriteAsync(bytes);

    public void ShutdownSend() => _socket.ShutdownSend();

    public void Dispose()
    {
        _socket.Dispose();
        _abandoned.Dispose();
    }
}
