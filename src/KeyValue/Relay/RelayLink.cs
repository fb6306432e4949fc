using System.Buffers;
using System.Net.Sockets;
using Trefoil.Client;

namespace Trefoil.KeyValue.Relay;

/// <summary>Relays one client's bytes to the primary and back without parsing them.</summary>
/// <remarks>The client's event loop sends one chunk at a time and waits while the socket is full. A task receives into
/// the client's inbox and waits while <see cref="WindowBytes"/> are unsent. So backpressure works as in TCP. With epoll
/// that task runs on the client's loop too.</remarks>
internal sealed class RelayLink
{
    public const int ChunkBytes = 64 * 1024;

    private const int WindowBytes = 256 * 1024;

    /// <summary>The buffer size of an idle connection.</summary>
    private const int SmallBytes = 4096;

    private readonly Connection _client;
    private readonly RespSocket _socket;
    private readonly CancellationTokenSource _closed;
    private readonly CheckpointReader? _checkpoints;
    private readonly SentInput? _sent;
    private volatile TaskCompletionSource? _room;
    private int _unsent;
    private bool _isShut;

    /// <summary>Owns the socket, which <paramref name="closed"/> disposes unless the other end closes first.</summary>
    /// <remarks>
    /// With a <paramref name="token"/> it follows the primary's checkpoints, so that the client can move.
    /// </remarks>
    public RelayLink(Connection client, Hop hop, RespSocket socket, CancellationTokenSource closed, byte[]? token)
    {
        (_client, Hop, _socket, _closed, _unsent) = (client, hop, socket, closed, (int)client.Pending);
        if (token is not null)
        {
            (_checkpoints, _sent) = (new(token), new());
        }
    }

    public Hop Hop { get; }

    /// <summary>Completes once the primary's last bytes are in the client's inbox.</summary>
    public Task Ended { get; private set; } = Task.CompletedTask;

    /// <summary>After the end: whether the primary closed the link without handing the client back.</summary>
    public bool WasDropped => !_closed.IsCancellationRequested && _checkpoints?.Last?.Kind != CheckpointKind.Final;

    /// <summary>
    /// After the end: what the next primary must run first. Null if an outcome is unknown or state is lost.
    /// </summary>
    public Replay? ToReplay() =>
        _checkpoints?.Last is { Kind: not CheckpointKind.Pinned } last
        && (last.Kind == CheckpointKind.Final || last.Answered == _sent!.Length)
        && _sent!.From(last.Answered) is { } unanswered
            ? new([.. _checkpoints.Script, .. unanswered], last.Silent)
            : null;

    /// <summary>Ends the link. Any thread.</summary>
    public void Stop() => _closed.Cancel();

    public void Start()
    {
        Ended = ReceiveAsync();
        Ended.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(_client.Wake);
    }

    /// <summary>Copies the bytes before returning. Drops them on failure, which the receive task reports.</summary>
    public Task SendAsync(ReadOnlySpan<byte> bytes)
    {
        var copy = bytes.ToArray();
        _sent?.Add(copy);
        return WriteAsync(copy);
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
        error is SocketException or ObjectDisposedException or OperationCanceledException or InvalidDataException;

    private async Task WriteAsync(byte[] bytes)
    {
        try
        {
            for (var sent = 0; sent < bytes.Length && !_isShut;)
            {
                sent += await _socket.WriteAsync(bytes.AsMemory(sent));
            }
        }
        catch (Exception error) when (IsEnd(error))
        {
            _isShut = true;
        }
    }

    private async Task ReceiveAsync()
    {
        var small = new byte[SmallBytes];
        try
        {
            for (var count = 0; _checkpoints?.Last?.Kind != CheckpointKind.Final;)
            {
                var large = count >= SmallBytes ? ArrayPool<byte>.Shared.Rent(ChunkBytes) : null;
                count = await _socket.ReadAsync(large ?? small);
                var bytes = _checkpoints?.Take((large ?? small).AsSpan(0, count)) ?? (large ?? small)[..count];
                if (large is not null)
                {
                    ArrayPool<byte>.Shared.Return(large);
                }

                if (count == 0)
                {
                    Post(_checkpoints?.Finish() ?? []);
                    return;
                }

                Post(bytes);
                _sent?.DropBefore(_checkpoints!.Answered);
                while (Volatile.Read(ref _unsent) >= WindowBytes)
                {
                    await RoomAsync();
                }
            }
        }
        catch (Exception error) when (IsEnd(error))
        {
            // Treated as a normal end: the client moves, or sees its connection close.
        }
        finally
        {
            _socket.Dispose();
        }
    }

    private void Post(byte[] bytes)
    {
        if (bytes.Length > 0)
        {
            Interlocked.Add(ref _unsent, bytes.Length);
            _client.Post(bytes);
        }
    }

    private Task RoomAsync()
    {
        var room = _room = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Interlocked.MemoryBarrier();
        return Volatile.Read(ref _unsent) < WindowBytes ? Task.CompletedTask : room.Task.WaitAsync(_closed.Token);
    }
}
