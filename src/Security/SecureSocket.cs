using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Trefoil.Security;

/// <summary>A socket that may switch to TLS. Either way it fails with the exceptions of a socket.</summary>
/// <remarks>One read and one write may run at a time.</remarks>
/// <param name="socket">The socket, which it owns.</param>
/// <param name="stream">Reads and writes the socket, if something other than the runtime polls it.</param>
internal sealed class SecureSocket(Socket socket, Stream? stream = null) : IDisposable
{
    /// <summary>Bytes per write to a stream, so that a writer sees progress as with a socket.</summary>
    private const int MaxWrite = 64 * 1024;

    private SslStream? _tls;

    public Socket Socket => socket;

    public EndPoint? LocalEndPoint => socket.LocalEndPoint;

    public EndPoint? RemoteEndPoint => socket.RemoteEndPoint;

    /// <summary>Switches to TLS by a handshake over the connected socket.</summary>
    public async Task SecureAsync(Func<Stream, Task<SslStream>> handshake) =>
        _tls = await handshake(stream ?? new NetworkStream(socket));

    public ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellation = default) =>
        _tls is not null ? DecryptAsync(buffer, cancellation)
            : stream?.ReadAsync(buffer, cancellation) ?? socket.ReceiveAsync(buffer, cancellation);

    /// <summary>Returns how many bytes were sent.</summary>
    public ValueTask<int> SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation = default) =>
        (_tls ?? stream) is { } target
            ? WriteAsync(target, bytes[..Math.Min(bytes.Length, MaxWrite)], cancellation)
            : socket.SendAsync(bytes, cancellation);

    public void Dispose()
    {
        socket.Dispose();
        stream?.Dispose();
        _tls?.Dispose();
    }

    private static SocketException Failure(Exception error) =>
        error.InnerException as SocketException ?? new((int)SocketError.ConnectionAborted, error.Message);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> DecryptAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        try
        {
            return await _tls!.ReadAsync(buffer, cancellation);
        }
        catch (Exception error) when (error is IOException or InvalidOperationException)
        {
            throw Failure(error);
        }
    }

    private static async ValueTask<int> WriteAsync(
        Stream target, ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        try
        {
            await target.WriteAsync(bytes, cancellation);
            return bytes.Length;
        }
        catch (Exception error) when (error is IOException or InvalidOperationException)
        {
            throw Failure(error);
        }
    }
}
