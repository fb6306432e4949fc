using Trefoil.Client;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.Primitives;
using Trefoil.Security;

namespace Trefoil.KeyValue.PubSub;

/// <summary>Forwards published messages to one node as TREFOIL.DELIVER, with replies off. Thread-safe.</summary>
/// <remarks>Delivery is in order and at most once: a message that cannot be sent is dropped and counted. A task runs
/// only while there is data to send, and the RESP connection stays open in between. An unreachable node costs one
/// connection attempt per second.</remarks>
internal sealed class PublishLink(
    ShardMember member, ServerStatistics statistics, AccessControl access, HostPort address) : IDisposable
{
    /// <summary>Bytes that may be queued for a slow node; the excess is dropped.</summary>
    public const int MaxQueuedBytes = 32 << 20;

    private const int BatchBytes = 256 * 1024;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan SendPatience = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Queue<byte[]> _queue = new();
    private RespSocket? _socket;
    private long _bytes;
    private long _failedAt;
    private bool _hasFailed;
    private bool _sending;
    private bool _disposed;

    public HostPort Address => address;

    /// <summary>Queues a complete command; false if the queue is full.</summary>
    public bool Post(byte[] command)
    {
        lock (_lock)
        {
            if (_disposed || _bytes + command.Length > MaxQueuedBytes)
            {
                return false;
            }

            _queue.Enqueue(command);
            _bytes += command.Length;
            if (_sending)
            {
                return true;
            }

            _sending = true;
        }

        // Not on the publisher's thread, which may hold locks and has clients to serve.
        _ = Task.Run(SendAllAsync);
        return true;
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _disposed = true;
            _queue.Clear();
            _bytes = 0;
            _socket?.Dispose();
            _socket = null;
        }
    }

    private async Task SendAllAsync()
    {
        var batch = new List<byte[]>();
        while (TakeBatch(batch))
        {
            var socket = await SocketAsync();
            if (socket is null || !await socket.SendAsync(Joined(batch), SendPatience, CancellationToken.None))
            {
                Drop(socket);
                statistics.Dropped(batch.Count);
            }
        }
    }

    /// <summary>Takes the next batch. If the queue is empty, marks the sender stopped and returns false.</summary>
    private bool TakeBatch(List<byte[]> batch)
    {
        batch.Clear();
        lock (_lock)
        {
            for (var bytes = 0; bytes < BatchBytes && _queue.TryDequeue(out var command); bytes += command.Length)
            {
                batch.Add(command);
                _bytes -= command.Length;
            }

            return _sending = batch.Count > 0;
        }
    }

    private static byte[] Joined(List<byte[]> batch)
    {
        var joined = new byte[batch.Sum(command => command.Length)];
        var at = 0;
        foreach (var command in batch)
        {
            command.CopyTo(joined, at);
            at += command.Length;
        }

        return joined;
    }

    /// <summary>The open connection, or a new one; null if the node is unreachable now.</summary>
    private async Task<RespSocket?> SocketAsync()
    {
        lock (_lock)
        {
            if (_socket is not null || _disposed || (_hasFailed && member.Time.GetElapsedTime(_failedAt) < Pause))
            {
                return _socket;
            }
        }

        var socket = new RespSocket(member.Time, member.Tls?.Dialer)
        {
            NodePassword = access.NodePassword,
            IsLocal = true,
        };
        var isOpen = await socket.DialAsync(address, Patience, CancellationToken.None, member.Settings.PeerPassword)
            && await socket.SendAsync(new RespCommand("CLIENT", "REPLY", "OFF"), Patience, CancellationToken.None);
        lock (_lock)
        {
            _hasFailed = !isOpen;
            _failedAt = member.Time.GetTimestamp();
            if (!isOpen || _disposed)
            {
                socket.Dispose();
                return null;
            }

            _socket = socket;
        }

        _ = WatchAsync(socket);
        return socket;
    }

    /// <summary>Waits for the peer to close, so that the next message is not lost on a dead connection.</summary>
    private async Task WatchAsync(RespSocket socket)
    {
        while (await socket.ReceiveAsync(Timeout.InfiniteTimeSpan, CancellationToken.None) is not null)
        {
        }

        Drop(socket);
    }

    private void Drop(RespSocket? socket)
    {
        lock (_lock)
        {
            _socket = _socket == socket ? null : _socket;
        }

        socket?.Dispose();
    }
}
