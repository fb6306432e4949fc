using System.Runtime.InteropServices;
using Trefoil.Http;
using Trefoil.Security;

namespace Trefoil.KeyValue.Transport;

/// <summary>Takes a new connection of a TLS port through its handshake, or finds that it is plaintext.</summary>
/// <remarks>The loop does the I/O, and workers the cryptography, so that a burst of handshakes delays no command.</remarks>
/// <param name="tls">The certificates and the mode.</param>
/// <param name="descriptor">The socket.</param>
/// <param name="loop">The loop, on whose thread all members run.</param>
/// <param name="stepped">Called by the worker; the loop must then call <see cref="OnStepped"/>.</param>
internal sealed unsafe class TlsAdmission(Tls tls, int descriptor, EpollLoop loop, Action stepped)
{
    /// <summary>Handshakes get half of the processors at most.</summary>
    private static readonly TaskFactory Workers = new(
        CancellationToken.None, TaskCreationOptions.HideScheduler, TaskContinuationOptions.None,
        new ConcurrentExclusiveSchedulerPair(TaskScheduler.Default, Math.Max(1, Environment.ProcessorCount / 2))
            .ConcurrentScheduler);

    private long _since = Environment.TickCount64;
    private Task _step = Task.CompletedTask;
    private bool _isTurnedAway;
    private volatile bool _isAbandoned;

    public enum State
    {
        Reading,
        Working,
        Writing,
        Admitted,
        Refused,
    }

    /// <summary>Null until a handshake begins, and for plaintext.</summary>
    public TlsChannel? Channel { get; private set; }

    /// <summary>A plaintext client, where those are accepted, may stay silent for as long as it likes.</summary>
    public bool IsLate => (Channel is not null || !tls.AcceptsPlaintext)
        && Environment.TickCount64 - _since > (_isTurnedAway ? TlsGate.Linger : TlsGate.Deadline).TotalMilliseconds;

    public State OnReadable()
    {
        var buffer = loop.Encrypted;
        if (_isTurnedAway)
        {
            return Receive(buffer.Length, 0) is var dropped and <= 0 ? Idle(dropped) : State.Reading;
        }

        if (Channel is null)
        {
            if (Receive(1, LibC.Peek) is var peeked and <= 0)
            {
                return Idle(peeked);
            }

            if (buffer[0] != TlsGate.HandshakeRecord)
            {
                return tls.AcceptsPlaintext ? State.Admitted : TurnAway();
            }

            Channel = new(descriptor, loop.Decrypted);
            _since = tls.AcceptsPlaintext ? Environment.TickCount64 : _since;
        }

        var count = Receive(TlsChannel.RecordBytes, 0);
        if (count <= 0)
        {
            return Idle(count);
        }

        var bytes = buffer[..count];
        _step = Workers.StartNew(() =>
        {
            if (!_isAbandoned)
            {
                Channel.Shake(tls, bytes);
            }
        });
        _step.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(stepped);
        return State.Working;
    }

    /// <summary>Sends the answer of the last step, which for a failure is an alert. Also call it when writable.</summary>
    public State OnStepped()
    {
        var isSent = Channel!.TrySend();
        return Channel.IsBroken || _step.Exception is not null ? State.Refused
            : !isSent ? State.Writing
            : Channel.IsEstablished ? State.Admitted
            : State.Reading;
    }

    /// <summary>Frees the channel of a connection that was not admitted, once no worker has it.</summary>
    public void Abandon()
    {
        _isAbandoned = true;
        _step.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(() => Channel?.Dispose());
    }

    private static State Idle(int count) =>
        count < 0 && Marshal.GetLastPInvokeError() is LibC.WouldBlock or LibC.Interrupted ? State.Reading : State.Refused;

    private State TurnAway()
    {
        (_isTurnedAway, _since) = (true, Environment.TickCount64);
        fixed (byte* text = TlsGate.RespRefusal)
        {
            _ = LibC.Send(descriptor, text, TlsGate.RespRefusal.Length, LibC.NoSignal);
        }

        return State.Reading;
    }

    private int Receive(int count, int flags)
    {
        fixed (byte* bytes = loop.Encrypted)
        {
            return (int)LibC.Receive(descriptor, bytes, count, flags);
        }
    }
}
