using System.Net.Sockets;
using System.Text;
using Trefoil.KeyValue.Cluster;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Relay;

/// <summary>A relay's end of a connection that its clients share. Thread-safe.</summary>
/// <remarks>It never stops reading, and no stream's continuation runs under its lock.</remarks>
internal sealed class MuxConnection : IDisposable
{
    /// <summary>Reads without a wait, after which a busy connection lets the thread serve other sockets.</summary>
    private const int MostReadsInRow = 16;

    /// <summary>How long it stays open without a stream, for clients that connect for each request.</summary>
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(1);

    /// <summary>A connection that leaves a new stream unanswered for so long may be dead without TCP knowing.</summary>
    private static readonly TimeSpan MostSilence = TimeSpan.FromMilliseconds(300);

    private readonly IRelaySocket _socket;
    private readonly TimeProvider _time;
    private readonly Action<Action>? _afterRound;
    private readonly Action _send;
    private readonly ITimer _lingering;
    private readonly Multiplexer _streams = new();
    private readonly Queue<MuxSocket> _changed = new();
    private readonly byte[] _sending = new byte[RelayLink.ChunkBytes];
    private bool _isSending = true; // also before the node has accepted the connection, and after a failed write
    private bool _awaitsReply;
    private bool _isRetired; // New clients get a new connection.
    private long? _silentSince; // when the first stream was opened after the last input

    public MuxConnection(IRelaySocket socket, TimeProvider time, Action<Action>? afterRound)
    {
        _socket = socket;
        _time = time;
        _afterRound = afterRound;
        _send = () => _ = SendAsync();
        _lingering = time.CreateTimer(_ => CloseIfIdle(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Guards the streams.</summary>
    public Lock Lock { get; } = new();

    /// <summary>Gives this node's endorsement as of now, if it has one.</summary>
    public Func<Endorsement?>? Endorse { get; init; }

    public bool WasConnected => _socket.WasConnected;

    public bool HasEnded => _streams.HasEnded;

    /// <summary>When the node answered the greeting with an error; null if it has not.</summary>
    public long? RefusedAt { get; private set; }

    /// <summary>Why the connection could not be made; null if it was, or still may be.</summary>
    public string? Failure { get; private set; }

    public void Start(HostPort address) => _ = RunAsync(address);

    /// <summary>Null if the connection takes no more streams.</summary>
    public MuxSocket? TryOpen()
    {
        lock (Lock)
        {
            _isRetired |= _silentSince is { } since && _time.GetElapsedTime(since) > MostSilence;
            _silentSince ??= _time.GetTimestamp();
            return _isRetired ? null : new MuxSocket(this, _streams.Open());
        }
    }

    /// <summary>Under the lock: the socket's waiting read or write may be able to go on.</summary>
    public void OnChanged(MuxSocket socket) => _changed.Enqueue(socket);

    /// <summary>Under the lock.</summary>
    public void OnStreamClosed()
    {
        if (_streams.Count == 0 && !HasEnded)
        {
            _lingering.Change(Linger, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Has the streams' output sent soon, in one write with that of other clients.</summary>
    /// <param name="mayRunHere">The caller holds no lock. A lone request then needs no other thread.</param>
    public void SendSoon(bool mayRunHere)
    {
        lock (Lock)
        {
            if (_isSending || _streams.Output.IsEmpty)
            {
                return;
            }

            _isSending = true;
            mayRunHere &= !_awaitsReply;
            _awaitsReply = true;
        }

        if (_afterRound is not null)
        {
            _afterRound(_send);
        }
        else if (mayRunHere)
        {
            _send();
        }
        else
        {
            ThreadPool.UnsafeQueueUserWorkItem(static send => send(), _send, preferLocal: false);
        }
    }

    /// <summary>Ends the connection and its streams.</summary>
    public void Dispose()
    {
        Retire();
        _socket.Abandon();
        _socket.Dispose();
    }

    private static bool IsEnd(Exception error) =>
        error is SocketException or ObjectDisposedException or OperationCanceledException or InvalidDataException;

    private void Retire()
    {
        lock (Lock)
        {
            _isRetired = true;
        }
    }

    private void CloseIfIdle()
    {
        lock (Lock)
        {
            if (_streams.Count > 0)
            {
                return;
            }

            _isRetired = true;
        }

        Dispose();
    }

    private async Task RunAsync(HostPort address)
    {
        try
        {
            await Task.Yield(); // out of the dialer's lock
            var reply = await _socket.AskAsync(address, Encoding.ASCII.GetBytes(Multiplexer.Greeting));
            Failure = reply is null ? _socket.Failure : null;
            RefusedAt = reply is { IsError: true } ? _time.GetTimestamp() : null;
            if (reply is { IsError: false })
            {
                _send();
                await ReceiveAsync();
            }
        }
        catch (Exception error) when (IsEnd(error))
        {
            // Each stream sees the end of its input, as if its own connection had closed.
        }
        finally
        {
            Dispose();
            lock (Lock)
            {
                _lingering.Dispose();
                _streams.Dispose();
            }

            ContinueStreams();
        }
    }

    private async Task ReceiveAsync()
    {
        var buffer = new byte[RelayLink.ChunkBytes];
        for (var inRow = 0; ;)
        {
            var reading = _socket.ReadAsync(buffer);
            inRow = reading.IsCompleted ? inRow + 1 : 0;
            var count = await reading;
            if (count == 0)
            {
                return;
            }

            Take(buffer.AsSpan(0, count));
            if (inRow >= MostReadsInRow)
            {
                await Task.Yield();
            }
        }
    }

    private void Take(ReadOnlySpan<byte> bytes)
    {
        lock (Lock)
        {
            _awaitsReply = false;
            _silentSince = null;
            _streams.Receive(bytes);
        }

        ContinueStreams();
    }

    private async Task SendAsync()
    {
        try
        {
            while (TakeOutput() is { IsEmpty: false } bytes)
            {
                while (!bytes.IsEmpty)
                {
                    bytes = bytes[await _socket.WriteAsync(bytes)..];
                }

                ContinueStreams();
            }
        }
        catch (Exception error) when (IsEnd(error))
        {
            // The reading task meets the same failure, after the last replies.
            Retire();
        }
    }

    private ReadOnlyMemory<byte> TakeOutput()
    {
        lock (Lock)
        {
            // Under the lock, so that the endorsement is newer than all the data before it.
            var isLastPart = _streams.Output.Length is > 0 and <= RelayLink.ChunkBytes - Multiplexer.HeaderBytes;
            if (isLastPart && Endorse?.Invoke() is { } endorsement)
            {
                _streams.Endorse(endorsement);
            }

            var count = Math.Min(_sending.Length, _streams.Output.Length);
            _streams.Output[..count].CopyTo(_sending);
            _streams.Sent(count);
            _isSending = count > 0;
            return _sending.AsMemory(0, count);
        }
    }

    private void ContinueStreams()
    {
        while (NextChanged() is { } socket)
        {
            socket.Continue();
        }
    }

    private MuxSocket? NextChanged()
    {
        lock (Lock)
        {
            return _changed.TryDequeue(out var socket) ? socket : null;
        }
    }
}
