using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Trefoil.Http;
using Trefoil.Security;

namespace Trefoil.Rpc;

/// <summary>TLS under gRPC. Nodes show a certificate from the CA, and other clients need none.</summary>
internal static class RpcTls
{
    /// <summary>Takes over the connection, and closes it if the handshake fails.</summary>
    public static async Task<Stream> DialAsync(Stream connection, string host, PeerSecurity security, CancellationToken ended)
    {
        var (stream, cause) = (new SslStream(connection), (string?)null);
        try
        {
            var options = security.Tls!.ClientOptions(host, refusal => cause = refusal);
            (options.ApplicationProtocols, options.AllowTlsResume) = ([SslApplicationProtocol.Http2], false);
            await stream.AuthenticateAsClientAsync(options, ended);
            return stream;
        }
        catch (Exception error) when (error is not OutOfMemoryException) // the types differ by platform
        {
            await stream.DisposeAsync();
            var failure = $"TLS to {host} on rpc_port failed: {cause ?? CauseOf(error)}";
            security.Warn(failure);
            throw new IOException(failure, error);
        }
    }

    /// <summary>Kestrel's connection middleware. The owner of the port has refused plaintext where it must.</summary>
    public static async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next, PeerSecurity security)
    {
        var plain = connection.Transport;
        var first = (await plain.Input.ReadAsync()).Buffer;
        var isTls = first.FirstSpan is [TlsGate.HandshakeRecord, ..];
        plain.Input.AdvanceTo(first.Start);
        if (!isTls)
        {
            await next(connection);
            return;
        }

        await using var stream = new SslStream(new DuplexPipeStream(plain));
        if (!await AcceptAsync(stream, (connection.RemoteEndPoint as IPEndPoint)?.Address, security))
        {
            return;
        }

        var secured = new Secured(stream);
        connection.Features.Set<ITlsApplicationProtocolFeature>(secured);
        connection.Features.Set<ITlsConnectionFeature>(
            new TlsConnectionFeature { ClientCertificate = stream.RemoteCertificate as X509Certificate2 });
        connection.Transport = secured;
        try
        {
            await next(connection);
        }
        finally
        {
            connection.Transport = plain;
            await secured.Input.CompleteAsync();
            await secured.Output.CompleteAsync(new ConnectionAbortedException()); // Kestrel has flushed
        }
    }

    private static async Task<bool> AcceptAsync(SslStream stream, IPAddress? from, PeerSecurity security)
    {
        string? cause = null;
        using var deadline = new CancellationTokenSource(TlsGate.Deadline);
        try
        {
            var options = security.Tls!.ServerOptions(refusal => cause = refusal);
            var judge = options.RemoteCertificateValidationCallback!;
            options.RemoteCertificateValidationCallback =
                (sender, certificate, chain, errors) => certificate is null || judge(sender, certificate, chain, errors);
            (options.ApplicationProtocols, options.AllowTlsResume) = ([SslApplicationProtocol.Http2], false);
            await stream.AuthenticateAsServerAsync(options, deadline.Token);
            return true;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            security.Warn($"TLS from {from} on rpc_port failed: {cause ?? CauseOf(error)}");
            return false;
        }
    }

    private static string CauseOf(Exception error) =>
        error is OperationCanceledException ? "the handshake did not finish in time" : error.GetBaseException().Message;

    private sealed class Secured(SslStream stream) : IDuplexPipe, ITlsApplicationProtocolFeature
    {
        public PipeReader Input { get; } = PipeReader.Create(stream, new(bufferSize: 32 << 10, leaveOpen: true));

        public PipeWriter Output { get; } = PipeWriter.Create(stream, new(minimumBufferSize: 16 << 10, leaveOpen: true));

        public ReadOnlyMemory<byte> ApplicationProtocol => stream.NegotiatedApplicationProtocol.Protocol;
    }
}
