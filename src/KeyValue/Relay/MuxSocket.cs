using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Threading.Tasks.Sources;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Relay;

/// <summary>A relayed client's stream of a <see cref="MuxConnection"/>, in place of a socket of its own.</summary>
/// <remarks>Any thread may call, with one read and one write at a time.</remarks>
internal sealed class MuxSocket : IRelaySocket
{
    private readonly MuxConnection _connection;
    private readonly MuxStream _stream;
    private readonly PreambleReply _reply = new();
    private readonly Waiter _reader = new();
    private readonly Waiter _writer = new();
    private volatile bool _isAsking;
    private bool _isDisposed;

    public MuxSocket(MuxConnection connection, MuxStream stream)
    {
        _connection = connection;
        _stream = stream;
        stream.Changed = () => connection.OnChanged(this);
    }

    public bool WasConnected => _connection.WasConnected;

    public string Failure => _connection.Failure ?? (_isDisposed ? "no answer" : "the connection was closed");

    public async Task<RespReply?> AskAsync(HostPort address, byte[] preamble)
    {
        RespReply? reply = null;
        _isAsking = true;
        try
        {
            for (var sent = 0; sent < preamble.Length;)
            {
                sent += await WriteAsync(preamble.AsMemory(sent));
            }

            reply = await _reply.ReadAsync(ReadStreamAsync);
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            // The caller finds the reason in Failure.
        }

        _isAsking = false;
        await Task.Yield(); // off the thread that serves the other streams
        return _connection.RefusedAt is null ? reply : RespReply.Error(MuxDialer.Refusal);
    }

    public void Abandon()
    {
        if (_isAsking)
        {
            Dispose();
        }
    }

    public ValueTask<int> ReadAsync(Memory<byte> buffer) =>
        _reply.TakeRest(buffer) is > 0 and var count ? new(count) : ReadStreamAsync(buffer);

    public async ValueTask<int> WriteAsync(ReadOnlyMemory<byte> bytes)
    {
        int count;
        while (!TryWrite(bytes.Span, out count))
        {
            await _writer.Signal;
        }

        _connection.SendSoon(mayRunHere: true);
        return count;
    }

    public void ShutdownSend()
    {
        lock (_connection.Lock)
        {
            _stream.EndOutput();
        }

        _connection.SendSoon(mayRunHere: false);
    }

    public void Dispose()
    {
        bool hasWaiters;
        lock (_connection.Lock)
        {
            if (_isDisposed)
            {
                return;
            }

            _isDisposed = true;
            _stream.Dispose();
            _connection.OnStreamClosed();
            hasWaiters = _reader.IsWaiting || _writer.IsWaiting;
        }

        _connection.SendSoon(mayRunHere: false);
        if (hasWaiters)
        {
            // The caller may hold locks, so those who wait continue elsewhere.
            ThreadPool.UnsafeQueueUserWorkItem(static self => self.Continue(), this, preferLocal: false);
        }
    }

    /// <summary>Runs the read and the write that wait, if they can go on. The caller must hold no lock.</summary>
    public void Continue()
    {
        bool mayRead, mayWrite;
        lock (_connection.Lock)
        {
            mayRead = _stream.IsReadable && _reader.Take();
            mayWrite = _stream.IsWritable && _writer.Take();
        }

        if (mayWrite)
        {
            _writer.Set();
        }

        if (mayRead)
        {
            _reader.Set();
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> ReadStreamAsync(Memory<byte> buffer)
    {
        int count;
        while (!TryRead(buffer.Span, out count))
        {
            await _reader.Signal;
        }

        _connection.SendSoon(mayRunHere: false); // The read may have earned the primary credit.
        return count;
    }

    private bool TryRead(Span<byte> buffer, out int count)
    {
        lock (_connection.Lock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (!_stream.IsReadable)
            {
                count = 0;
                _reader.Arm();
                return false;
            }

            count = _stream.Read(buffer);
            return true;
        }
    }

    private bool TryWrite(ReadOnlySpan<byte> bytes, out int count)
    {
        lock (_connection.Lock)
        {
            if (_stream.IsClosed)
            {
                throw new SocketException((int)SocketError.ConnectionReset);
            }

            count = _stream.Write(bytes);
            if (count == 0)
            {
                _writer.Arm();
            }

            return count > 0;
        }
    }

    /// <summary>A reusable signal for one waiter, which continues on the thread that sets it.</summary>
    private sealed class Waiter : IValueTaskSource
    {
        private ManualResetValueTaskSourceCore<bool> _core;

        public bool IsWaiting { get; private set; }

        public ValueTask Signal => new(this, _core.Version);

        public void Arm()
        {
            _core.Reset();
            IsWaiting = true;
        }

        /// <summary>True if the caller must now call <see cref="Set"/>.</summary>
        public bool Take()
        {
            var wasWaiting = IsWaiting;
            IsWaiting = false;
            return wasWaiting;
        }

        public void Set() => _core.SetResult(true);

        void IValueTaskSource.GetResult(short token) => _core.GetResult(token);

        ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _core.GetStatus(token);

        void IValueTaskSource.OnCompleted(
            Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
            _core.OnCompleted(continuation, state, token, flags);
    }
}
