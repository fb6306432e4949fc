using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Trefoil.Http;

namespace Trefoil.KeyValue.Transport;

/// <summary>An outgoing socket that an event loop polls, edge-triggered, in place of the runtime.</summary>
/// <remarks>A read or write without a cancellation token continues on the loop's thread, which saves two thread
/// switches. One with a token continues on the thread pool, so that a TLS handshake never delays the loop. Any thread
/// may call, with one read and one write at a time. After a cancellation the stream can only be disposed.</remarks>
/// <param name="socket">Not blocking. The stream owns it.</param>
/// <param name="disposed">Called when the stream is disposed.</param>
internal sealed class LoopStream(Socket socket, Action disposed) : TransportStream
{
    private const int EndEvents = LibC.EpollError | LibC.EpollHangUp | LibC.EpollReadHangUp;

    private readonly Signal _readable = new();
    private readonly Signal _writable = new();
    private volatile bool _hasEnded; // no further event will come

    public void OnReady(int events)
    {
        if ((events & EndEvents) != 0)
        {
            _hasEnded = true;
        }

        if ((events & (LibC.EpollOut | EndEvents)) != 0)
        {
            _writable.Set();
        }

        if ((events & (LibC.EpollIn | EndEvents)) != 0)
        {
            _readable.Set();
        }
    }

    /// <param name="target">Where to connect.</param>
    /// <param name="poll">Starts the polling. An unconnected socket would be reported as closed.</param>
    /// <param name="cancellation">Ends the attempt.</param>
    public async Task ConnectAsync(IPEndPoint target, Action poll, CancellationToken cancellation)
    {
        try
        {
            socket.Connect(target);
        }
        catch (SocketException error) when (error.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
        {
            // The outcome is read once the socket is writable.
        }

        poll();
        await _writable.WaitAsync(cancellation);
        if ((int)socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error)! is not 0 and var outcome)
        {
            throw new SocketException(outcome);
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            await _readable.WaitAsync(cancellationToken);
            var error = SocketError.Success;
            var count = buffer.IsEmpty ? 0 : socket.Receive(buffer.Span, SocketFlags.None, out error);

            // A short read has emptied the socket, so the next one waits for an event.
            if (count == buffer.Length || _hasEnded)
            {
                _readable.Set();
            }

            if (error != SocketError.WouldBlock)
            {
                return error == SocketError.Success ? count : throw new SocketException((int)error);
            }
        }
    }

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (!buffer.IsEmpty)
        {
            buffer = buffer[Math.Max(0, socket.Send(buffer.Span, SocketFlags.None, out var error))..];
            if (error == SocketError.WouldBlock)
            {
                await _writable.WaitAsync(cancellationToken);
            }
            else if (error != SocketError.Success)
            {
                throw new SocketException((int)error);
            }
        }
    }

    protected override void Dispose(bool disposing)
    {
        socket.Dispose();
        disposed();

        // The caller may hold locks, so those who wait continue elsewhere.
        ThreadPool.UnsafeQueueUserWorkItem(static self => self.OnReady(EndEvents), this, preferLocal: false);
        base.Dispose(disposing);
    }

    /// <summary>An auto-reset event for one waiter, which continues on the thread that sets it.</summary>
    private sealed class Signal
    {
        private static readonly TaskCompletionSource IsSet = new();

        private TaskCompletionSource? _state; // null, IsSet or the waiter

        public Task WaitAsync(CancellationToken cancellation)
        {
            if (Volatile.Read(ref _state) is null && new TaskCompletionSource() is var waiter
                && Interlocked.CompareExchange(ref _state, waiter, null) is null)
            {
                return cancellation.CanBeCanceled ? OffLoopAsync(waiter.Task, cancellation) : waiter.Task;
            }

            Interlocked.Exchange(ref _state, null);
            return Task.CompletedTask;
        }

        public void Set()
        {
            if (Interlocked.Exchange(ref _state, IsSet) is { } waiter && waiter != IsSet)
            {
                Interlocked.Exchange(ref _state, null);
                waiter.SetResult();
            }
        }

        private static async Task OffLoopAsync(Task set, CancellationToken cancellation)
        {
            await set.WaitAsync(cancellation);
            await Task.Yield();
        }
    }
}
