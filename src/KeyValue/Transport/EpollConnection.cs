using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Dispatch;
using Trefoil.KeyValue.Server;

namespace Trefoil.KeyValue.Transport;

/// <summary>One client on an epoll loop. Other threads than the loop's only post to it, or send held replies.</summary>
internal sealed class EpollConnection : IDisposable
{
    /// <summary>Milliseconds without a command after which an empty buffer is released.</summary>
    private const int IdleMs = 2000;

    /// <summary>Longer output would keep a thread of replication from its own work.</summary>
    private const int ShortBytes = 16 << 10;

    private readonly EpollLoop _loop;
    private readonly KeyValueServer _server;
    private readonly ClientChannel _channel;
    private readonly CommandLoop _commands;
    private readonly QueryBuffer _query = new();
    private TlsAdmission? _admission; // until the client may send commands
    private LoopState _state;
    private bool _blocked;
    private bool _inputEnded;
    private bool _resumesAlone;

    public EpollConnection(
        ClientChannel channel, string address, string localAddress, KeyValueServer server, EpollLoop loop)
    {
        (_channel, _loop, _server) = (channel, loop, server);
        var shared = channel is SocketChannel ? loop.Muxes : null;
        _commands = server.Open(address, localAddress, Abort, loop.DialRelay, shared);
        Client = _commands.Client;
        (Client.Descriptor, Client.Loops, Client.Parking.Completions) =
            (Descriptor, loop.Lock, TaskCreationOptions.None);
        Client.Wake = () => loop.Post(this, Posted.Mail);
        if (channel is SocketChannel)
        {
            _admission = server.Tls is { } tls
                ? new(tls, Descriptor, loop, () => loop.Post(this, Posted.Handshake))
                : null;
        }
    }

    public int Descriptor => _channel.Descriptor;

    public Connection Client { get; }

    /// <summary>Already in the loop's list of connections with replies to send.</summary>
    public bool IsDirty { get; set; }

    /// <summary>Already in the loop's list of connections whose replies wait for the WAL.</summary>
    public bool IsHeld { get; set; }

    public bool IsClosed { get; private set; }

    public void OnReady(int events)
    {
        if (_admission is not null)
        {
            Admit((events & (LibC.EpollError | LibC.EpollHangUp)) != 0 ? TlsAdmission.State.Refused
                : _channel.PollsOnlyInput ? _admission.OnReadable()
                : _admission.OnStepped());
            return;
        }

        var isWritable = (events & LibC.EpollOut) != 0;
        if (isWritable)
        {
            Flush();
        }

        if (IsClosed)
        {
            return;
        }

        if ((events & LibC.EpollReadHangUp) != 0)
        {
            using var offering = _loop.Loan.Offer(this);
            Client.Blocked?.Abandon();
        }

        if ((events & LibC.EpollIn) != 0)
        {
            // A client that does not read may be stuck in a write. Buffer its commands and run them once it reads.
            if (_state is LoopState.Hungry or LoopState.Deferred || (_state == LoopState.Full && !isWritable))
            {
                OnReadable(_loop.Shared);
            }
        }
        else if ((events & (LibC.EpollError | LibC.EpollHangUp)) != 0)
        {
            Close();
        }
    }

    /// <summary>Runs the paused commands, if the earlier replies have been sent.</summary>
    public void Resume()
    {
        if (!IsClosed && _state == LoopState.Full && Client.Output.Length == 0)
        {
            Continue(RunQuery());
        }
    }

    private void Admit(TlsAdmission.State state)
    {
        if (state == TlsAdmission.State.Refused)
        {
            Close();
            return;
        }

        _channel.Poll(state == TlsAdmission.State.Working ? 0 : state == TlsAdmission.State.Writing ? LibC.EpollOut : LibC.EpollIn);
        if (state == TlsAdmission.State.Admitted)
        {
            var tls = _admission!.Channel;
            _admission = null;
            if (tls is not null)
            {
                // Commands may have come with the end of the handshake.
                Run(_loop.Shared, Received(((SocketChannel)_channel).Secure(tls, _loop.Shared)));
            }
        }
    }

    /// <summary>Reads from the socket only once, so that other connections get their turn.</summary>
    private void OnReadable(byte[] shared)
    {
        _server.Statistics.ReadsProcessed++;
        if (_query.Length > 0 || _state != LoopState.Hungry)
        {
            var needed = _commands.Needed - _query.Length;
            var room = _query.Reserve((int)Math.Clamp(needed, EpollLoop.ReceiveBytes, 1 << 20), _commands.Needed);
            var count = Receive(room);
            if (count > 0)
            {
                _query.Added(count);
                _query.Report(Client);
                if (_state != LoopState.Hungry && !_commands.MayHold(_query.Length))
                {
                    Close();
                }
                else if (_state != LoopState.Deferred)
                {
                    Continue(_state == LoopState.Hungry ? RunQuery() : LoopState.Full);
                }
            }

            return;
        }

        Run(shared, Receive(shared));
    }

    private void Run(byte[] shared, int received)
    {
        if (received > 0)
        {
            var start = 0;
            LoopState state;
            using (_loop.Loan.Offer(this))
            {
                state = _commands.Run(shared, ref start, received);
            }

            if (start < received)
            {
                _query.Append(shared.AsSpan(start, received - start), _commands.Needed);
                _query.Report(Client);
            }

            Continue(state);
        }
    }

    private LoopState RunQuery()
    {
        using var offering = _loop.Loan.Offer(this);
        return _query.Run(_commands);
    }

    public void OnPosted(Posted what)
    {
        switch (what)
        {
            case Posted.Accepted when !IsClosed:
                _loop.Add(this);
                break;
            case Posted.Close:
                Close();
                break;
            case Posted.Done:
                OnDeferredDone();
                break;
            case Posted.Handshake when !IsClosed:
                Admit(_admission!.OnStepped());
                break;
            case Posted.Mail when !IsClosed && _admission is null && _state == LoopState.Hungry && _commands.Route.WantsTurn:
                Continue(RunQuery());
                break;
            case Posted.Mail when !IsClosed && Client.TakeSomeMail():
                _loop.MarkDirty(this);
                break;
        }
    }

    /// <summary>Sends the finished deferred command's reply and runs the commands queued behind it.</summary>
    private void OnDeferredDone()
    {
        if (IsClosed || _state != LoopState.Deferred)
        {
            return;
        }

        if (!_commands.Work.IsCompletedSuccessfully)
        {
            // Its reply is unknown, and later replies would be mistaken for it.
            Close();
            return;
        }

        var isBorrowed = _loop.Loan.IsBorrowed;
        if (isBorrowed && !_commands.ResumesWithoutKeys)
        {
            _loop.Postpone(this, Posted.Done);
            return;
        }

        using (_loop.Loan.Offer(this))
        {
            if (_resumesAlone && !isBorrowed)
            {
                _loop.Lock!.RunAlone();
            }

            _commands.Resume();
        }

        Continue(Client.CloseAfterReply ? LoopState.Closing : RunQuery());
    }

    /// <summary>Sends what it can. The rest waits until the socket is writable or the WAL releases it.</summary>
    public void Flush()
    {
        if (IsClosed || _admission is not null)
        {
            return;
        }

        if (!Send())
        {
            Close();
        }
        else if (Client.Output.Length > 0 || _blocked)
        {
            if (!_blocked)
            {
                _loop.Hold(this);
            }

            UpdateInterest();
        }
        else if (_state == LoopState.Closing
            || (_state == LoopState.Hungry && _inputEnded && !Client.IsBehind && !_commands.Route.OutlivesInput()))
        {
            Close();
        }
        else
        {
            if (_state == LoopState.Full)
            {
                _loop.ResumeNextRound(this);
            }

            UpdateInterest();
        }
    }

    /// <summary>As <see cref="Flush"/>, for <see cref="HeldReplies"/>. False if more than sending is left to do.</summary>
    public bool TrySendHeld()
    {
        var isWaitingForInput = _state == LoopState.Hungry && !_inputEnded && !_blocked;
        var triggersMore = Client.Tracker is not null || Client.Route.State == RouteState.Outgoing;
        if (IsClosed || Client.IsClosing || !isWaitingForInput || triggersMore || Client.Output.Length > ShortBytes)
        {
            return false;
        }

        try
        {
            var isSent = Send() && !_blocked;
            IsHeld = !isSent || Client.Output.Length > 0;
            return isSent;
        }
#pragma warning disable CA1031 // As on the loop's thread, a fault closes only this connection.
        catch (Exception fault)
#pragma warning restore CA1031
        {
            _server.Report(fault);
            Abort();
            return false;
        }
    }

    /// <summary>Ends an overdue handshake, and releases an idle client's reply buffer.</summary>
    public void Tend(long nowMs)
    {
        if (_admission is { IsLate: true })
        {
            _loop.Post(this, Posted.Close);
        }
        else if (_state == LoopState.Hungry && nowMs - Client.LastInteractionMs > IdleMs)
        {
            Client.Output.Trim();
        }
    }

    public void Close()
    {
        if (!IsClosed)
        {
            IsClosed = true;
            _channel.Close();
            using (_loop.Loan.Offer(this))
            {
                _server.Clients.Remove(Client);
            }

            _loop.Remove(this);
        }
    }

    public void Dispose()
    {
        _query.Dispose();
        _admission?.Abandon();
        ReleaseOutput();
        if (_state != LoopState.Shared)
        {
            _channel.Release();
        }
    }

    /// <summary>For a client that gets no more output. Deferred work may still write to the buffer.</summary>
    public void ReleaseOutput()
    {
        if (_state != LoopState.Deferred)
        {
            Client.Output.Dispose();
        }
    }

    /// <summary>From any thread.</summary>
    private void Abort()
    {
        Client.IsClosing = true;
        _loop.Abort(this);
    }

    private void Continue(LoopState state)
    {
        _state = state;
        switch (state)
        {
            case LoopState.Abort:
                Close();
                return;
            case LoopState.Shared:
                Share();
                return;
            case LoopState.Deferred:
                _resumesAlone = _loop.Lock is { IsAlone: true };
                _commands.Work.GetAwaiter().UnsafeOnCompleted(() => _loop.Post(this, Posted.Done));
                break;
        }

        UpdateInterest();
        _loop.MarkDirty(this);
    }

    /// <summary>This client ends, and its socket goes on to carry the clients of a relay.</summary>
    private void Share()
    {
        IsClosed = true;
        using (_loop.Loan.Offer(this))
        {
            _server.Clients.Remove(Client);
        }

        _loop.Share(this, (SocketChannel)_channel);
    }

    /// <summary>Polls for input while commands may run, or the client is blocked or not reading. Polls for writability
    /// only while output is pending.</summary>
    private void UpdateInterest()
    {
        // A blocked client may wait forever, and its EOF arrives only after all the data that it has sent.
        var blocked = _state == LoopState.Deferred && Client.Blocked is not null;
        var reading = !_inputEnded && (blocked || _state == LoopState.Hungry || (_state == LoopState.Full && _blocked));
        _channel.Poll((reading ? LibC.EpollIn : 0) | (_blocked ? LibC.EpollOut : 0) | (blocked ? LibC.EpollReadHangUp : 0));
    }

    /// <summary>False if the connection must be closed.</summary>
    private bool Send()
    {
        var sendable = 0;
        _blocked = !_channel.Drain();
        while (!_blocked && (sendable = Client.Sendable()) > 0)
        {
            var sent = _channel.Send(Client.Output.WrittenMemory[..sendable]);
            if (sent > 0)
            {
                _server.Statistics.OutputBytes += sent;
                _server.Statistics.WritesProcessed++;
                Client.Sent(sent);
            }

            _blocked = sent == 0 || !_channel.Drain();
        }

        // The writes behind a deposed node's replies may be lost. As after a crash, the client must check for itself.
        return !_channel.IsBroken && sendable != Connection.Deposed;
    }

    /// <summary>Returns the bytes received; 0 if none are available or the input has ended.</summary>
    private int Receive(Span<byte> room)
    {
        var count = _channel.Receive(room, out var arrived);
        _server.Statistics.InputBytes += arrived;
        Client.InputBytes += arrived;
        Client.HasEndorsedInput = _channel.IsEndorsed;
        return Received(count);
    }

    private int Received(int count)
    {
        if (_channel.IsBroken)
        {
            Close();
            return 0;
        }

        if (_channel.HasEnded)
        {
            // The client may have only half-closed, so its commands still get replies.
            _inputEnded = true;
            _loop.MarkDirty(this);
        }

        return count;
    }
}
