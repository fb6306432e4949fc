using System.IO.Pipelines;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Trefoil.Security;

namespace Trefoil.Http;

/// <summary>Admits the connections of a client port with TLS. The first byte tells a handshake from plaintext.</summary>
internal sealed class TlsGate
{
    /// <summary>The first byte of every ClientHello.</summary>
    public const byte HandshakeRecord = 0x16;

    /// <summary>How long after it connects a client must have finished its handshake.</summary>
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(10);

    /// <summary>How long a refused client may go on sending. Closing with unread input would reset the connection.</summary>
    public static readonly TimeSpan Linger = TimeSpan.FromSeconds(1);

    // `error` is what clients of InfluxDB show; the other fields are those of a problem.
    private const string HttpBody = """
        {"type":"urn:trefoil:problem:tls_required","title":"TLS is required.","status":400,"code":"tls_required",
        "detail":"this port requires TLS: use https","error":"this port requires TLS: use https"}
        """;

    private static readonly byte[] HttpRefusal = Encoding.ASCII.GetBytes(
        "HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Type: application/json\r\n"
        + $"Content-Length: {HttpBody.Length}\r\n\r\n{HttpBody}");

    private readonly Tls _tls;
    private readonly bool _isHttp;

    private TlsGate(Tls tls, bool isHttp) => (_tls, _isHttp) = (tls, isHttp);

    public static byte[] RespRefusal { get; } = "-ERR this port requires TLS: connect with --tls\r\n"u8.ToArray();

    public static TlsGate? ForHttp(Tls? tls) => tls is null ? null : new(tls, isHttp: true);

    public static TlsGate? ForResp(Tls? tls) => tls is null ? null : new(tls, isHttp: false);

    /// <summary>Kestrel's connection middleware.</summary>
    public async Task RunAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var raw = connection.Transport;
        var stopping = connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested;
        var (transport, stream) = (new DuplexPipeStream(raw), (SslStream?)null);
        if (!await AdmitAsync(PeekAsync, () => transport, SecureAsync, stopping ?? default))
        {
            return;
        }

        if (stream is null)
        {
            await next(connection);
            return;
        }

        var secure = new SecurePipe(
            PipeReader.Create(stream, new(bufferSize: 16 << 10, leaveOpen: true, useZeroByteReads: true)),
            PipeWriter.Create(stream, new(minimumBufferSize: 16 << 10, leaveOpen: true)));
        try
        {
            connection.Transport = secure;
            await next(connection);
            await secure.Output.CompleteAsync();
            await stream.ShutdownAsync();
        }
        catch (Exception error) when (IsOfTheClient(error))
        {
            // It left before the end of the stream could be announced.
        }
        finally
        {
            connection.Transport = raw;
            await secure.Input.CompleteAsync();
            await stream.DisposeAsync();
        }

        async Task<int> PeekAsync(CancellationToken cancellation)
        {
            var buffer = (await raw.Input.ReadAsync(cancellation)).Buffer;
            var first = buffer.IsEmpty ? -1 : buffer.FirstSpan[0];
            raw.Input.AdvanceTo(buffer.Start);
            return first;
        }

        async Task SecureAsync(CancellationToken cancellation) => stream = await HandshakeAsync(transport, cancellation);
    }

    /// <summary>For a listener without Kestrel. False if the connection is to be closed.</summary>
    public Task<bool> AdmitAsync(SecureSocket client, CancellationToken stopping)
    {
        var first = new byte[1];
        return AdmitAsync(
            async token => await client.Socket.ReceiveAsync(first, SocketFlags.Peek, token) == 0 ? -1 : first[0],
            () => new NetworkStream(client.Socket),
            token => client.SecureAsync(transport => HandshakeAsync(transport, token)),
            stopping);
    }

    private static bool IsOfTheClient(Exception error) => error is AuthenticationException or IOException
        or SocketException or OperationCanceledException or InvalidOperationException;

    private async Task<bool> AdmitAsync(
        Func<CancellationToken, Task<int>> peek, Func<Stream> plain, Func<CancellationToken, Task> secure,
        CancellationToken stopping)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        try
        {
            // A plaintext Redis client may stay silent for as long as it likes.
            var mayIdle = _tls.AcceptsPlaintext && !_isHttp;
            limit.CancelAfter(mayIdle ? Timeout.InfiniteTimeSpan : Deadline);
            var first = await peek(limit.Token);
            if (first == HandshakeRecord)
            {
                if (mayIdle)
                {
                    limit.CancelAfter(Deadline);
                }

                await secure(limit.Token);
                return true;
            }

            if (first >= 0 && !_tls.AcceptsPlaintext)
            {
                limit.CancelAfter(Linger);
                await using var stream = plain();
                await stream.WriteAsync(_isHttp ? HttpRefusal : RespRefusal, limit.Token);
                await stream.CopyToAsync(Stream.Null, limit.Token);
            }

            return first >= 0 && _tls.AcceptsPlaintext;
        }
        catch (Exception error) when (IsOfTheClient(error))
        {
            return false;
        }
    }

    private async Task<SslStream> HandshakeAsync(Stream transport, CancellationToken cancellation)
    {
        // Off the socket's thread, where listeners with inline scheduling run: this may read the certificate files.
        await Task.Yield();
        var (stream, options) = (new SslStream(transport), _tls.ServerOptions());

        // Not HTTP/2: the limits on connections, request lines and slow bodies are those of HTTP/1.1.
        options.ApplicationProtocols = _isHttp ? [SslApplicationProtocol.Http11] : null;
        try
        {
            await stream.AuthenticateAsServerAsync(options, cancellation);
            return stream;
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    private sealed record SecurePipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
