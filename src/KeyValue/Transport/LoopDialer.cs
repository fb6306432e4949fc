using System.Collections.Concurrent;
using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using Trefoil.Primitives;
using Trefoil.Security;

namespace Trefoil.KeyValue.Transport;

/// <summary>Opens outgoing connections whose sockets are polled by one event loop. Any thread.</summary>
/// <remarks>Their events carry a negative number and not the descriptor, so any thread may close them.</remarks>
internal sealed class LoopDialer(EpollSet epoll) : IDisposable
{
    private const int Interest = LibC.EpollIn | LibC.EpollOut | LibC.EpollReadHangUp | LibC.EpollEdgeTriggered;

    private readonly ConcurrentDictionary<int, LoopStream> _streams = new();
    private readonly Lock _lock = new();
    private int _count;
    private bool _isDisposed;

    public static bool Owns(int key) => key < 0;

    /// <summary>On the loop's thread.</summary>
    public void OnReady(int key, int events) => _streams.GetValueOrDefault(key)?.OnReady(events);

    /// <summary>Tries every address of the host, in the resolver's order.</summary>
    public async Task<SecureSocket> ConnectAsync(HostPort address, CancellationToken cancellation)
    {
        var failure = new SocketException((int)SocketError.HostNotFound);
        foreach (var target in await Dns.GetHostAddressesAsync(address.Host, cancellation))
        {
            try
            {
                return await ConnectAsync(new IPEndPoint(target, address.Port), cancellation);
            }
            catch (SocketException error)
            {
                failure = error;
            }
        }

        throw failure;
    }

    /// <summary>Closes all connections. Call it before the epoll set is disposed.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
        }

        foreach (var stream in _streams.Values)
        {
            stream.Dispose();
        }
    }

    private async Task<SecureSocket> ConnectAsync(IPEndPoint target, CancellationToken cancellation)
    {
        var key = Interlocked.Increment(ref _count) | int.MinValue;
        var socket = new Socket(target.AddressFamily, SocketType.Stream, ProtocolType.Tcp)
        {
            NoDelay = true,
            Blocking = false,
        };
        var stream = new LoopStream(socket, () => _streams.TryRemove(key, out _));
        try
        {
            await stream.ConnectAsync(target, () => Poll(socket, key, stream), cancellation);
            return new SecureSocket(socket, stream);
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    private void Poll(Socket socket, int key, LoopStream stream)
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            _streams[key] = stream;
            try
            {
                epoll.Add((int)socket.Handle, Interest, key);
            }
            catch (Win32Exception error)
            {
                throw new IOException($"cannot poll a socket: {error.Message}", error);
            }
        }
    }
}
