using System.Buffers;
using System.Net.Sockets;
using Trefoil.Client;

namespace Trefoil.KeyValue.Relay;

/// <summary>Relays one client's bytes to the primary and back without parsing them.</summary>
/// <remarks>The client's event loop sends one chunk at a time and waits while the socket is full. A task receives into
/// the client's inbox and waits while <see cref="WindowBytes"/> are unsent. So backpressure works as in TCP.</remarks>
internal sealed class RelayLink
{
    public const int ChunkBytes = 64 * 1024;

    private const int WindowBytes = 256 * 1024;

    /// <summary>The buffer size of an idle connection.</summary>
    private const int SmallBytes = 4096;

    private readonly Connection _client;
    private readonly RespSocket _socket;
    private readonly CancellationToken _closed;
    private volatile TaskCompletionSource? _room;
    private int _unsent;
    private bool _isShut;

    /// <summary>Owns the socket, which <paramref name="closed"/> disposes unless the other end closes first.</summary>
    public RelayLink(Connection client, Hop hop, RespSocket socket, CancellationToken closed) =>
        (_client, Hop, _socket, _closed) = (client, hop, socket, closed);

    public Hop Hop { get; }

    /// <summary>Completes once the primary's last bytes are in the client's inbox.</summary>
    public Task Ended { get; private set; } = Task.CompletedTask;

    public void Start()
    {
        Ended = ReceiveAsync();
        Ended.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(_client.Wake);
    }

    /// <summary>Copies the bytes before returning. Drops them on failure, which the receive task reports.</summary>
    public Task SendAsync(ReadOnlySpan<byte> bytes)
    {
        var copy = ArrayPool<byte>.Shared.Rent(bytes.Length);
        bytes.CopyTo(copy);
        return SendAsync(copy, bytes.Length);
    }

    /// <summary>Half-closes the socket to the primary after the client's input has ended.</summary>
    public void EndInput()
    {
        if (!_isShut)
        {
            _isShut = true;
            _socket.ShutdownSend();
        }
    }

    /// <summary>Reports bytes that were sent to the client.</summary>
    public void Sent(int bytes)
    {
        if (Interlocked.Add(ref _unsent, -bytes) < WindowBytes)
        {
            _room?.TrySetResult();
        }
    }

    private static bool IsEnd(Exception error) =>
        error is SocketException or ObjectDisposedException or OperationCanceledException;

    private async Task SendAsync(byte[] bytes, int length)
    {
        try
        {
            for (var sent = 0; sent < length && !_isShut;)
            {
                sent += await _socket.WriteAsync(bytes.AsMemory(sent, length - sent));
            }
        }
        catch (Exception error) when (IsEnd(error))
        {
            _isShut = true;
        }

        ArrayPool<byte>.Shared.Return(bytes);
    }

    private async Task ReceiveAsync()
    {
        var small = new byte[SmallBytes];
        try
        {
            for (var count = 0; ;)
            {
                var large = count >= SmallBytes ? ArrayPool<byte>.Shared.Rent(ChunkBytes) : null;
                count = await _socket.ReadAsync(large ?? small);
                var bytes = (large ?? small)[..count];
                if (large is not null)
                {
                    ArrayPool<byte>.Shared.Return(large);
                }

                if (count == 0)
                {
                    return;
                }

                Interlocked.Add(ref _unsent, count);
                _client.Post(bytes);
                while (Volatile.Read(ref _unsent) >= WindowBytes)
                {
                    await RoomAsync();
                }
            }
        }
        catch (Exception error) when (IsEnd(error))
        {
            // Treated as a normal end: the client sees its connection close.
        }
        finally
        {
            _socket.Dispose();
        }
    }

    private Task RoomAsync()
    {
        var room = _room = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Interlocked.MemoryBarrier();
        return Volatile.Read(ref _unsent) < WindowBytes ? Task.CompletedTask : room.Task.WaitAsync(_closed);
    }
}
