using System.Buffers;
using System.Net.Sockets;
using Trefoil.Client;

namespace Trefoil.KeyValue.Relay;

/// <summary>Carries one client's bytes to the primary and back, without looking at them.</summary>
/// <remarks>
/// The client's flow sends, one chunk at a time, and waits while the socket is full. A task receives into the client's
/// inbox, and waits while <see cref="WindowBytes"/> are unsent. So a slow side stops the other, as TCP would.
/// </remarks>
internal sealed class RelayLink
{
    public const int ChunkBytes = 64 * 1024;

    private const int WindowBytes = 256 * 1024;

    /// <summary>What an idle connection holds.</summary>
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

    /// <summary>Completes once all that will ever come from the primary is in the client's inbox.</summary>
    public Task Ended { get; private set; } = Task.CompletedTask;

    public void Start()
    {
        Ended = ReceiveAsync();
        Ended.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(_client.Wake);
    }

    /// <summary>Copies the bytes before it returns. After a failure they are dropped: the receiver reports the end.</summary>
    public Task SendAsync(ReadOnlySpan<byte> bytes)
    {
        var copy = ArrayPool<byte>.Shared.Rent(bytes.Length);
        bytes.CopyTo(copy);
        return SendAsync(copy, bytes.Length);
    }

    /// <summary>Tells the primary that the client has sent all.</summary>
    public void EndInput()
    {
        if (!_isShut)
        {
            _isShut = true;
            _socket.ShutdownSend();
        }
    }

    /// <summary>So many bytes have left for the client.</summary>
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
            // An end like any other: the client sees its connection close.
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
