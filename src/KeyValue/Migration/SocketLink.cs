using System.Globalization;
using System.Net.Sockets;
using Trefoil.Client;
using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Migration;

/// <summary>A <see cref="TargetLink"/> over a socket.</summary>
internal sealed class SocketLink(string host, string port, TimeProvider time, TlsDialer? tls = null)
    : TargetLink(host, port)
{
    private readonly RespSocket _socket = new(time, tls);

    /// <inheritdoc/>
    public override async Task<bool> ConnectAsync(TimeSpan timeout, CancellationToken stopping)
    {
        _ = int.TryParse(Port, NumberStyles.None, CultureInfo.InvariantCulture, out var number);
        if (number is > 0 and <= ushort.MaxValue)
        {
            return Descriptors.MayConnect()
                && Record(await _socket.DialAsync(new HostPort(Host, number), timeout, stopping));
        }

        // What is no number is port 0, which nobody listens on.
        Refused = number == 0;
        return false;
    }

    /// <inheritdoc/>
    public override async Task<bool> SendAsync(ReadOnlyMemory<byte> bytes, TimeSpan timeout, CancellationToken stopping) =>
        Record(await _socket.SendAsync(bytes, timeout, stopping));

    /// <inheritdoc/>
    public override async Task<RespReply?> ReceiveAsync(TimeSpan timeout, CancellationToken stopping) =>
        Record(await _socket.ReceiveAsync(timeout, stopping));

    /// <inheritdoc/>
    public override bool TryReceive(out RespReply? reply) => _socket.TryReceive(out reply);

    /// <inheritdoc/>
    public override void Dispose() => _socket.Dispose();

    private T Record<T>(T result)
    {
        // A stop counts as a timeout: neither is tried again.
        TimedOut = _socket.Error == SocketError.TimedOut;
        Refused = _socket.Error is SocketError.ConnectionRefused or SocketError.ConnectionReset;
        return result;
    }
}
