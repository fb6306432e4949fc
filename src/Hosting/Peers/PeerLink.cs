using System.Net;
using System.Net.Sockets;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Storage.Files;

namespace Trefoil.Hosting.Peers;

/// <summary>The connection to one peer, for sending only: opened when first needed, dropped at the first error.</summary>
/// <remarks>
/// The usual case is a send on the caller's own thread, since a hand-over to another costs more than the system call.
/// Only connecting, and a peer that does not read, move to a thread of the link's own; its queue is bounded, and what
/// does not fit is dropped and counted, because every sender of these messages repeats what matters.
/// </remarks>
internal sealed class PeerLink(
    HostPort address, Func<string, IPAddress[]> resolve, PeerCounters counters, Action<HostPort> unreachable)
    : IDisposable
{
    private const int MaxQueuedBytes = 32 << 20;
    private const int ConnectTimeoutMs = 2000;
    private const int WriteTimeoutMs = 5000;
    private const int ProbeAttempts = 3;
    private const int CheckEveryMs = 1;
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private readonly Queue<byte[]> _queue = new();
    private Socket? _socket;
    private PeerTls? _tls; // of the worker while there is one, else under the lock
    private ReadOnlyMemory<byte> _unsent; // the rest of a frame that the kernel took in part, encrypted already
    private long _queuedBytes;
    private long _notBefore;
    private long _checkedAtMs;
    private bool _working;
    private bool _disposed;

    public PeerSecurity? Security { get; init; }

    /// <summary>Whether frames are dropped, without a report, for a moment after the peer was unreachable.</summary>
    public bool PausesAfterFailure { get; init; } = true;

    /// <summary>Called too if the peer's machine says that nobody listens, but not if it is silent.</summary>
    public Action<HostPort>? Refused { get; init; }

    /// <summary>Sends now if the connection takes it, else queues, else drops. Copies only what has to wait.</summary>
    public void Send(ReadOnlySpan<byte> frame)
    {
        lock (_lock)
        {
            if (_disposed)
            {
                return;
            }

            if (!_working && _socket is { } socket && TrySend(socket, frame))
            {
                if (_unsent.IsEmpty)
                {
                    Interlocked.Increment(ref counters.SentFrames);
                    return;
                }

                StartWork();
                return;
            }

            if (!_working && PausesAfterFailure && TimeProvider.System.GetTimestamp() < _notBefore)
            {
                Interlocked.Increment(ref counters.DroppedFrames);
                return;
            }

            Enqueue(frame);
            StartWork();
        }
    }

    /// <summary>Dials a peer that has closed a connection, and reports it unless a new one stays open.</summary>
    /// <remarks>Blocks.</remarks>
    public void Probe()
    {
        Exception? failure = null;
        try
        {
            // A dying process closes its sockets one by one, so its listener may still accept, and then resets.
            for (var attempt = 0; attempt < ProbeAttempts; attempt++)
            {
                using var socket = Connect();
                if (!socket.Poll(Backoff, SelectMode.SelectRead))
                {
                    return;
                }
            }
        }
        catch (SocketException error)
        {
            // The port refuses, which is the usual sign.
            failure = error;
        }

        // A proxy in front of a dead process accepts every connection, and closes it at once.
        Report(isRefusal: failure is null || IsRefusal(failure));
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _disposed = true;
            _socket?.Dispose();
            _queue.Clear();
            if (!_working)
            {
                _tls?.Dispose();
            }
        }
    }

    private static bool IsRefusal(Exception error) =>
        error is SocketException { SocketErrorCode: SocketError.ConnectionRefused or SocketError.ConnectionReset };

    private void Report(bool isRefusal)
    {
        unreachable(address);
        if (isRefusal)
        {
            Refused?.Invoke(address);
        }
    }

    private void Enqueue(ReadOnlySpan<byte> frame)
    {
        if (_queuedBytes + frame.Length > MaxQueuedBytes)
        {
            Interlocked.Increment(ref counters.DroppedFrames);
            return;
        }

        _queue.Enqueue(frame.ToArray());
        _queuedBytes += frame.Length;
    }

    /// <summary>False when the connection is broken (and closed); else keeps what the kernel did not take at once.</summary>
    private bool TrySend(Socket socket, ReadOnlySpan<byte> frame)
    {
        // We never read here, so anything readable is the peer's goodbye: without this look the first frame after a
        // peer's restart would vanish into a dead connection. No peer restarts within a few milliseconds.
        if (Environment.TickCount64 is var now && now - _checkedAtMs >= CheckEveryMs)
        {
            _checkedAtMs = now;
            if (socket.Poll(0, SelectMode.SelectRead))
            {
                CloseSocket();
                return false;
            }
        }

        var bytes = Encode(frame);
        var sent = socket.Send(bytes, SocketFlags.None, out var error);
        if (error is SocketError.Success or SocketError.WouldBlock)
        {
            _unsent = sent == bytes.Length ? default : bytes[Math.Max(sent, 0)..].ToArray();
            return true;
        }

        CloseSocket();
        return false;
    }

    /// <summary>Frames are encrypted only as they leave, since TLS survives no dropped record.</summary>
    private ReadOnlySpan<byte> Encode(ReadOnlySpan<byte> frame) => _tls is null ? frame : _tls.Encrypt(frame).Span;

    private void CloseSocket()
    {
        _socket?.Dispose();
        _tls?.Dispose();
        (_socket, _tls, _unsent) = (null, null, default);
    }

    private void StartWork()
    {
        if (!_working)
        {
            _working = true;
            new Thread(Work, 256 << 10) { IsBackground = true, Name = "peer-send" }.StartAs(WorkPriority.Critical);
        }
    }

    /// <summary>Connects if need be and drains the queue; ends when it is empty or the peer is away.</summary>
    private void Work()
    {
        try
        {
            var socket = _socket ?? Secure(Connect());
            if (!_unsent.IsEmpty)
            {
                WriteAll(socket, _unsent.Span);
                _unsent = default;
                Interlocked.Increment(ref counters.SentFrames);
            }

            while (true)
            {
                byte[] frame;
                lock (_lock)
                {
                    _socket = socket;
                    if (_disposed)
                    {
                        CloseSocket();
                    }

                    if (_disposed || !_queue.TryDequeue(out frame!))
                    {
                        _working = false;
                        return;
                    }

                    _queuedBytes -= frame.Length;
                }

                WriteAll(socket, Encode(frame));
                Interlocked.Increment(ref counters.SentFrames);
            }
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException or IOException)
        {
            lock (_lock)
            {
                Interlocked.Add(ref counters.DroppedFrames, _queue.Count);
                CloseSocket();
                _queue.Clear();
                _queuedBytes = 0;
                _notBefore = TimeProvider.System.GetTimestamp() + (long)(Backoff.TotalSeconds * TimeProvider.System.TimestampFrequency);
                _working = false;
            }

            Report(IsRefusal(error));
        }
    }

    private Socket Secure(Socket socket)
    {
        try
        {
            _tls = Security is { Tls.DialsTls: true } ? PeerTls.Dial(socket, address.Host, Security) : null;
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Tries every address of a name, in the resolver's order.</summary>
    private Socket Connect()
    {
        var failure = new SocketException((int)SocketError.HostNotFound);
        foreach (var target in IPAddress.TryParse(address.Host, out var literal) ? [literal] : resolve(address.Host))
        {
            try
            {
                return Connect(target);
            }
            catch (SocketException error)
            {
                failure = error;
            }
        }

        throw failure;
    }

    private Socket Connect(IPAddress target)
    {
        var socket = new Socket(target.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true, Blocking = false };
        try
        {
            try
            {
                socket.Connect(new IPEndPoint(target, address.Port));
            }
            catch (SocketException error) when (error.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
            {
                if (!PeerSockets.AwaitConnect(socket, TimeSpan.FromMilliseconds(ConnectTimeoutMs)))
                {
                    throw new SocketException((int)SocketError.TimedOut);
                }

                var outcome = (int)socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error)!;
                if (outcome != 0)
                {
                    throw new SocketException(outcome);
                }
            }

            PeerSockets.FailWhenSilent(socket);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    internal static void WriteAll(Socket socket, ReadOnlySpan<byte> frame)
    {
        for (var sent = 0; sent < frame.Length;)
        {
            var count = socket.Send(frame[sent..], SocketFlags.None, out var error);
            if (error is SocketError.WouldBlock)
            {
                if (!socket.Poll(WriteTimeoutMs * 1000, SelectMode.SelectWrite))
                {
                    throw new IOException("The peer does not read.");
                }
            }
            else if (error is not SocketError.Success)
            {
                throw new SocketException((int)error);
            }

            sent += Math.Max(count, 0);
        }
    }
}
