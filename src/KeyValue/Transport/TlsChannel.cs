using System.Net.Security;
using System.Runtime.InteropServices;
using System.Security.Authentication;
using System.Threading.Tasks.Sources;
using Trefoil.Http;
using Trefoil.Security;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Transport;

/// <summary>TLS for one connection of the epoll loop: an <see cref="SslStream"/> whose transport is memory.</summary>
/// <remarks>
/// The stream always has a read pending. Feeding it bytes completes that read on the caller's thread, so nothing waits
/// and no thread changes. One thread at a time: a worker during <see cref="Shake"/>, else the loop.
/// </remarks>
internal sealed unsafe class TlsChannel : TransportStream, IValueTaskSource<int>
{
    /// <summary>The most plaintext in one record, and so the most that earlier input can add to a read.</summary>
    public const int RecordBytes = 16 * 1024;

    /// <summary>A real handshake takes a few KiB.</summary>
    private const int MaxHandshakeBytes = 64 * 1024;

    private readonly int _descriptor;
    private readonly byte[] _decrypted;
    private readonly SslStream _stream;
    private readonly RespWriter _unsent = new();
    private ManualResetValueTaskSourceCore<int> _wanted;
    private Memory<byte>? _room;
    private ReadOnlyMemory<byte> _input;
    private ValueTask<int>? _reading;
    private Task? _handshake;
    private int _handshakeBytes;

    /// <param name="descriptor">The socket, which it does not own.</param>
    /// <param name="decrypted">Scratch space that the channels of one loop share.</param>
    public TlsChannel(int descriptor, byte[] decrypted) =>
        (_descriptor, _decrypted, _stream) = (descriptor, decrypted, new SslStream(this, leaveInnerStreamOpen: true));

    public bool IsEstablished { get; private set; }

    /// <summary>The handshake, a record or the socket failed.</summary>
    public bool IsBroken { get; private set; }

    /// <summary>The client has announced the end of its input.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>Takes the client's next handshake bytes. Slow, and does not touch the socket.</summary>
    public void Shake(Tls tls, byte[] bytes)
    {
        _handshake ??= _stream.AuthenticateAsServerAsync(tls.ServerOptions(), CancellationToken.None);
        Feed(bytes);
        IsEstablished = _handshake.IsCompletedSuccessfully;
        IsBroken = _handshake.Exception is not null || (_handshakeBytes += bytes.Length) > MaxHandshakeBytes;
    }

    /// <summary>Decrypts <paramref name="bytes"/>, or if there are none, what came with the end of the handshake.</summary>
    /// <param name="bytes">From the socket.</param>
    /// <param name="room">At least <see cref="RecordBytes"/> longer than them.</param>
    public int Decrypt(ReadOnlyMemory<byte> bytes, Span<byte> room)
    {
        var length = 0;
        try
        {
            if (!bytes.IsEmpty)
            {
                Feed(bytes);
            }

#pragma warning disable CA2012 // The read is kept until it has completed, and consumed once.
            while (!HasEnded && (_reading ??= _stream.ReadAsync(_decrypted)) is { IsCompleted: true } read)
#pragma warning restore CA2012
            {
                _reading = null;
                var count = read.Result;
                _decrypted.AsSpan(0, count).CopyTo(room[length..]);
                (length, HasEnded) = (length + count, count == 0);
            }
        }
        catch (Exception error) when (error is IOException or AuthenticationException or InvalidOperationException)
        {
            IsBroken = true;
        }

        _input = default;
        return length;
    }

    /// <summary>Sends the start of <paramref name="bytes"/> and returns its length. Call <see cref="TrySend"/> first.</summary>
    public int Encrypt(ReadOnlyMemory<byte> bytes)
    {
        var part = bytes[..Math.Min(bytes.Length, 4 * RecordBytes)];
        var written = _stream.WriteAsync(part).AsTask();
        IsBroken |= !written.IsCompletedSuccessfully;
        return part.Length;
    }

    /// <summary>Sends what the socket did not take before; true if nothing is left.</summary>
    public bool TrySend()
    {
        if (_unsent.Length > 0)
        {
            _unsent.Drain(Send(_unsent.Written));
            _unsent.Trim();
        }

        return _unsent.Length == 0 && !IsBroken;
    }

    /// <summary>Tells the client that the connection ends, if the socket takes it at once.</summary>
    public void SayGoodbye()
    {
        if (IsEstablished && TrySend())
        {
            _ = _stream.ShutdownAsync().Exception;
        }
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (!_input.IsEmpty)
        {
            return new(Take(buffer));
        }

        _room = buffer;
        _wanted.Reset();
        return new(this, _wanted.Version);
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (buffer.Span[(IsEstablished && _unsent.Length == 0 ? Send(buffer.Span) : 0)..] is { IsEmpty: false } rest)
        {
            _unsent.Raw(rest);
        }

        return default;
    }

    int IValueTaskSource<int>.GetResult(short token) => _wanted.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<int>.GetStatus(short token) => _wanted.GetStatus(token);

    void IValueTaskSource<int>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _wanted.OnCompleted(continuation, state, token, flags);

    protected override void Dispose(bool disposing)
    {
        // The pending read is dropped: completing it would cost an exception per connection.
        _stream.Dispose();
        _unsent.Dispose();
        base.Dispose(disposing);
    }

    private void Feed(ReadOnlyMemory<byte> bytes)
    {
        _input = bytes;
        if (_room is { } room)
        {
            _room = null;
            _wanted.SetResult(Take(room));
        }
    }

    private int Take(Memory<byte> room)
    {
        var count = Math.Min(room.Length, _input.Length);
        _input.Span[..count].CopyTo(room.Span);
        _input = _input[count..];
        return count;
    }

    private int Send(ReadOnlySpan<byte> bytes)
    {
        fixed (byte* start = bytes)
        {
            var sent = LibC.Send(_descriptor, start, bytes.Length, LibC.NoSignal);
            IsBroken |= sent < 0 && Marshal.GetLastPInvokeError() is not (LibC.WouldBlock or LibC.Interrupted);
            return (int)Math.Max(0, sent);
        }
    }
}
