using System.Buffers;
using System.Net.Sockets;

namespace Trefoil.KeyValue.Relay;

/// <summary>The client's side of a <see cref="RelayLink"/>. Any thread.</summary>
internal interface IRelayedClient
{
    /// <summary>The number of reply bytes that are not sent yet.</summary>
    long Pending { get; }

    /// <summary>The output of all clients is beyond its bound.</summary>
    bool LacksRoom { get; }

    /// <summary>Queues replies. Sending them is reported to <see cref="RelayLink.Sent"/>.</summary>
    void Post(byte[] replies);
}

/// <summary>Relays one client's bytes to the primary and back without parsing them.</summary>
/// <remarks>The client's event loop sends one chunk at a time and waits while the socket is full. A task receives into
/// the client's inbox and waits while <see cref="WindowBytes"/> are unsent. So backpressure works as in TCP. With epoll
/// that task runs on the client's loop too.</remarks>
internal sealed class RelayLink
{
    public const int ChunkBytes = 64 * 1024;

    private const int WindowBytes = 256 * 1024;

    /// <summary>The window while the output of all clients is beyond its bound.</summary>
    private const int NarrowWindowBytes = 16 * 1024;

    /// <summary>The buffer size of an idle connection.</summary>
    private const int SmallBytes = 4096;

    private readonly IRelayedClient _client;
    private readonly IRelaySocket _socket;
    private readonly CancellationTokenSource _closed;
    private readonly Lock _ledgerLock = new();
    private readonly RelayLedger _ledger;
    private volatile TaskCompletionSource? _room;
    private int _unsent;
    private bool _isShut;

    /// <summary>Owns the socket, which <paramref name="closed"/> disposes unless the other end closes first.</summary>
    /// <remarks>
    /// With <paramref name="keep"/> it follows the primary's checkpoints, so that the client can move.
    /// </remarks>
    public RelayLink(
        IRelayedClient client, FoundPrimary primary, CancellationTokenSource closed, KeepRequest? keep, TimeProvider time)
    {
        _client = client;
        _socket = primary.Socket;
        _closed = closed;
        _ledger = new RelayLedger(keep, Acceptance.Parse(primary.Acceptance), time);
        _unsent = (int)client.Pending;
        Hop = primary.Hop;
    }

    public Hop Hop { get; }

    /// <summary>Completes once the primary's last bytes are in the client's inbox.</summary>
    public Task Ended { get; private set; } = Task.CompletedTask;

    /// <summary>Whether the client could go to another primary if the link ended now.</summary>
    public bool MayMove
    {
        get
        {
            lock (_ledgerLock)
            {
                return _ledger.State == LinkState.Idle || _ledger.MayResume;
            }
        }
    }

    private bool HasRoom => Volatile.Read(ref _unsent) is var unsent
        && (unsent < NarrowWindowBytes || (unsent < WindowBytes && !_client.LacksRoom));

    /// <summary>What becomes of the client. Call it on the client's loop, after <see cref="Ended"/>.</summary>
    public LinkEnd Decide() => _ledger.Decide(wasStopped: _closed.IsCancellationRequested);

    /// <summary>Ends the link. Any thread.</summary>
    public void Stop() => _closed.Cancel();

    public void Start() => Ended = ReceiveAsync();

    /// <summary>Copies the bytes before returning. Drops them on failure, which the receive task reports.</summary>
    public Task SendAsync(ReadOnlySpan<byte> bytes)
    {
        var copy = bytes.ToArray();
        lock (_ledgerLock)
        {
            _ledger.Sending(copy);
        }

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
            var (count, hasEnded) = (0, false);
            while (!hasEnded)
            {
                var large = count >= SmallBytes ? ArrayPool<byte>.Shared.Rent(ChunkBytes) : null;
                count = await _socket.ReadAsync(large ?? small);
                hasEnded = Take((large ?? small).AsSpan(0, count));
                if (large is not null)
                {
                    ArrayPool<byte>.Shared.Return(large);
                }

                while (!hasEnded && !HasRoom)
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

    /// <summary>Posts the replies among the primary's bytes to the client. True if no more will come.</summary>
    private bool Take(ReadOnlySpan<byte> bytes)
    {
        byte[] replies;
        LinkState state;
        lock (_ledgerLock)
        {
            replies = _ledger.Received(bytes);
            state = _ledger.State;
        }

        if (replies.Length > 0)
        {
            Interlocked.Add(ref _unsent, replies.Length);
            _client.Post(replies);
        }

        return bytes.IsEmpty || state == LinkState.HandedBack;
    }

    private Task RoomAsync()
    {
        var room = _room = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Interlocked.MemoryBarrier();
        return HasRoom ? Task.CompletedTask : room.Task.WaitAsync(_closed.Token);
    }
}
