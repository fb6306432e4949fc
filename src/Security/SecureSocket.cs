using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Trefoil.Security;

/// <summary>A socket that may switch to TLS. Either way it fails with the exceptions of a socket.</summary>
/// <remarks>One read and one write may run at a time.</remarks>
internal sealed class SecureSocket(Socket socket) : IDisposable
{
    /// <summary>Bytes encrypted per write, so that a writer sees progress as with a socket.</summary>
    private const int MaxWrite = 64 * 1024;

    private SslStream? _tls;

    public Socket Socket => socket;

    public EndPoint? LocalEndPoint => socket.LocalEndPoint;

    public EndPoint? RemoteEndPoint => socket.RemoteEndPoint;

    /// <summary>Switches to TLS by a handshake over the connected socket.</summary>
    public async Task SecureAsync(Func<Stream, Task<SslStream>> handshake) =>
        _tls = await handshake(new NetworkStream(socket));

    public ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellation = default) =>
        _tls is null ? socket.ReceiveAsync(buffer, cancellation) : DecryptAsync(buffer, cancellation);

    /// <summary>Returns how many bytes were sent.</summary>
    public ValueTask<int> SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation = default) =>
        _tls is null ? socket.SendAsync(bytes, cancellation)
            : EncryptAsync(bytes[..Math.Min(bytes.Length, MaxWrite)], cancellation);

    public void Dispose()
    {
        socket.Dispose();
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

    private async ValueTask<int> EncryptAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        try
        {
            await _tls!.WriteAsync(bytes, cancellation);
            return bytes.Length;
        }
        catch (Exception error) when (error is IOException or InvalidOperationException)
        {
            throw Failure(error);
        }
    }
}
