using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Trefoil.Security;

/// <summary>The client's side of TLS on RESP and HTTP ports. Any thread.</summary>
/// <param name="authorities">The CAs to trust, asked for each connection; null for the system's.</param>
/// <param name="failed">Told of each failed handshake.</param>
internal sealed class TlsDialer(Func<X509Certificate2Collection?> authorities, Action<string>? failed = null)
{
    /// <summary>Begins the message of a failure that trying again does not cure.</summary>
    public const string Refused = "TLS certificate refused";

    /// <summary>Begins the message of any other failed handshake.</summary>
    public const string Failed = "TLS handshake failed";

    /// <summary>Runs the handshake. The result owns <paramref name="transport"/>, which a failure closes.</summary>
    /// <exception cref="AuthenticationException">The message has the cause.</exception>
    public async Task<SslStream> HandshakeAsync(Stream transport, string host, int port, CancellationToken cancellation)
    {
        var (stream, cause) = (new SslStream(transport), (string?)null);
        try
        {
            await stream.AuthenticateAsClientAsync(
                Tls.ClientOptions(host.Trim('[', ']'), authorities(), why => cause = why), cancellation);
            return stream;
        }
        catch (Exception error) when (error is AuthenticationException or IOException)
        {
            var message = cause is not null ? $"{Refused}: {cause}"
                : $"{Failed}, so the port may not use TLS ({error.GetBaseException().Message.TrimEnd('.')})";
            failed?.Invoke($"cannot connect to {host}:{port}: {message}");
            throw new AuthenticationException(message, error);
        }
        finally
        {
            if (!stream.IsAuthenticated)
            {
                await stream.DisposeAsync();
            }
        }
    }

    /// <summary>For <see cref="SocketsHttpHandler.ConnectCallback"/>: uses TLS if there is a dialer, whatever the URL says.</summary>
    public static async ValueTask<Stream> ConnectAsync(
        TlsDialer? dialer, SocketsHttpConnectionContext to, CancellationToken cancellation)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(to.DnsEndPoint, cancellation);

            // Caches it. HttpClient reads it later, where after a reset it would throw a bare SocketException.
            _ = socket.RemoteEndPoint;
            var stream = new NetworkStream(socket, ownsSocket: true);
            return dialer is null ? stream
                : await dialer.HandshakeAsync(stream, to.DnsEndPoint.Host, to.DnsEndPoint.Port, cancellation);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
