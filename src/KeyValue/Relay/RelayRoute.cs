using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Relay;

/// <summary>Decides where a connection's commands run, and moves or closes it when that route ends.</summary>
/// <remarks>Used only on the connection's event loop, except <see cref="Sweep"/> and <see cref="Close"/>.</remarks>
#pragma warning disable CA1001 // Close disposes the spare seat.
internal sealed class RelayRoute(
    Connection client, Guard guard, PrimaryWatch watch, ServingGate gate, RelayDialer dialer, ISharedLinks? shared,
    TimeProvider time)
    : ConnectionRoute, IRelayedClient
#pragma warning restore CA1001
{
    /// <summary>How long a preamble waits on a node that may be about to learn that it is the primary.</summary>
    private static readonly TimeSpan PreambleWait = TimeSpan.FromSeconds(1);

    private SpareSeat? _spare; // until the first command shows who has connected
    private volatile LinkCycle? _cycle; // from the first search on
    private Task? _idleSearch; // runs while the client waits for no reply
    private bool _isReleased;
    private long? _preambleAt;
    private int _detourBytes; // a detour's preamble stays in the buffer until the primary has accepted this node's
    private int _term;

    /// <summary>Whether the route must run when woken, even without new input.</summary>
    public bool WantsTurn =>
        _spare?.IsLate ?? _idleSearch?.IsCompleted ?? Link?.Ended.IsCompleted ?? (!_isReleased && IsMisplaced);

    /// <summary>Null unless the commands run here, and the connection was relayed or has moved.</summary>
    public Arrival? Arrival { get; private set; }

    /// <summary>Input from before the last move; null once it is used up.</summary>
    public Backlog? Backlog { get; set; }

    /// <summary>How often the connection has moved. Input that was parsed in part must then be parsed again.</summary>
    public int Moves { get; private set; }

    /// <summary>What <see cref="LoopState.Deferred"/> waits for.</summary>
    public Task Work { get; private set; } = Task.CompletedTask;

    long IRelayedClient.Pending => client.Pending;

    bool IRelayedClient.LacksRoom => client.Account.LacksRoom;

    private LinkCycle Cycle => _cycle ??= new(watch, dialer, time, PreambleFor);

    private RelayLink? Link => _cycle?.Link;

    /// <summary>This node is the third node of another node's detour.</summary>
    private bool IsDetour => _detourBytes > 0;

    private bool IsMisplaced => State switch
    {
        RouteState.Direct or RouteState.Incoming => !watch.StillServes(_term),
        RouteState.Cluster => watch.View.IsStandalone,
        RouteState.Replica => watch.View is not { IsStandalone: true, IsReplica: true },
        _ => false,
    };

    /// <summary>Consumes the bytes that are not for this node; null if the rest should run here.</summary>
    public LoopState? Run(byte[] buffer, ref int start, int end) => State switch
    {
        RouteState.New => Open(buffer, ref start, end),
        RouteState.Waiting when _idleSearch is { IsCompleted: false } search => AwaitSearch(search, start < end),
        RouteState.Waiting => EndSearch(buffer, ref start, end),
        RouteState.Outgoing => Forward(Link!, buffer, ref start, end),
        _ => _isReleased || IsMisplaced || client.Interrupted is not null ? Leave(ref start, end) : null,
    };

    /// <summary>Marks the end of input. True if replies may still come, so the connection must stay open.</summary>
    public bool OutlivesInput()
    {
        _cycle?.EndInput();
        return Link is not null;
    }

    public override bool WriteNews()
    {
        HasNews = false;
        return !_isReleased && Arrival?.Refresh() == true;
    }

    void IRelayedClient.Post(byte[] replies) => client.Post(replies);

    public override void Sent(int bytes) => Link?.Sent(bytes);

    public override void ReserveForOperators(Action refused) => _spare = new(time, () => client.Wake(), refused);

    public override void Close()
    {
        _spare?.Dispose();
        _cycle?.Close();
    }

    public override void Sweep(bool isOverdue)
    {
        if (Link is { } link)
        {
            SweepLink(link, isOverdue);
        }
        else if (IsMisplaced)
        {
            SweepMisplaced(isOverdue);
        }
    }

    private void SweepLink(RelayLink link, bool isOverdue)
    {
        var isStandalone = watch.View.IsStandalone;
        if (!Cycle.IsStale(link, isStandalone))
        {
            return;
        }

        // A former primary that has not handed its links back by now has failed too.
        var mayResume = watch.KeepsConnections && link.MayMove;
        if (isOverdue && !mayResume)
        {
            client.Abort();
        }
        else
        {
            Cycle.StopStale(link, isStandalone, isOverdue);
        }
    }

    private void SweepMisplaced(bool isOverdue)
    {
        if (isOverdue)
        {
            client.Abort();
            return;
        }

        client.Blocked?.Interrupt();
        client.Wake();
    }

    private LoopState? Open(byte[] buffer, ref int start, int end)
    {
        var opening = FirstCommand.Read(buffer.AsSpan(start, end - start));
        if (_spare is { } spare)
        {
            if (opening == Opening.Unknown && !spare.IsLate)
            {
                return LoopState.Hungry;
            }

            _spare = null;
            if (!spare.Decide(opening))
            {
                start = end;
                return Refuse("ERR max number of clients reached");
            }
        }

        if (watch.DataPort != 0 && client.LocalPort == watch.DataPort
            && watch.View is { IsStandalone: true, IsReplica: true })
        {
            State = RouteState.Replica;
            return null;
        }

        switch (opening)
        {
            case Opening.Unknown:
                return LoopState.Hungry;
            case Opening.Local:
                State = RouteState.Local;
                return null;
            case Opening.Relay:
                return Accept(buffer, ref start, end);
            case Opening.Shared:
                var waitsForReply = end - start == Multiplexer.Greeting.Length;
                start = end;
                return waitsForReply && shared is { HasRoom: true } ? LoopState.Shared : Refuse(MuxDialer.Refusal);
            case Opening.Ordinary when !watch.HasPort:
                State = RouteState.Unrouted;
                return null;
            default:
                return Place();
        }
    }

    /// <summary>This node no longer serves the connection. What it has not consumed has not run.</summary>
    private LoopState? Leave(ref int start, int end)
    {
        if (client.Running is not null)
        {
            // A transaction that has begun here ends here, unless its relay may have asked another primary about it.
            return client.Journal is null ? null : LoopState.Abort;
        }

        if (!_isReleased)
        {
            client.CatchUp();
            var session = watch.KeepsConnections ? Session.Of(client, guard) : null;
            var departure = new Departure(
                State, MayKeep: session is not null && Arrival is not { MayLeave: false }, watch.WasHandedOver,
                HasCheckpoints: Arrival is { HasCheckpoints: true });
            switch (departure.Kind)
            {
                case DepartureKind.Move:
                    return MoveOwn(session!.Value);
                case DepartureKind.HandBack:
                    Arrival!.Release(session!.Value);
                    _isReleased = true;
                    break;
                default:
                    return LoopState.Closing;
            }
        }

        // Closing with unread input would reset the link and could destroy the checkpoint, so the relay closes it.
        start = end;
        return LoopState.Hungry;
    }

    /// <summary>Moves a client whose commands ran on this node.</summary>
    private LoopState? MoveOwn(Session session)
    {
        var interrupted = client.Interrupted;
        var script = session.ToReplay(client.Transaction, interrupted?.Command);
        var keep = KeepRequest.New(script.Silent + client.SilentCommands) with
        {
            BlockedAt = time.GetTimestamp() - (long?)(interrupted?.Waited.TotalSeconds * time.TimestampFrequency),
        };
        if (Arrival is { DoubtfulBytes: > 0 and var doubtful })
        {
            var progress = new Progress(0, 0, 0, client.Context.Store.ReleasedLsn, script.Input.Length + doubtful);
            keep = keep with { After = gate.Epoch, Progress = progress };
        }

        client.Sent(0); // A command that blocked has left no reply, so nothing depends on its term.
        return Move(keep, script.Input, isIdle: false);
    }

    /// <summary>Begins again as a new connection with this first input.</summary>
    private LoopState? Move(KeepRequest keep, byte[] input, bool isIdle)
    {
        (Arrival, client.Interrupted) = (null, null);
        (client.Repetition, client.Waited) = (Repetition.None, default);
        client.Reset(authenticated: !guard.NeedsLogin);
        Backlog = new([.. input, .. Backlog is null ? [] : Backlog.Rest]);
        Cycle.Keep = keep;
        Moves++;
        return Place(isIdle);
    }

    private LoopState? Place(bool isIdle = false)
    {
        _term = gate.Term; // before the gate is asked
        if (!watch.IsStandalone && Moves > 0)
        {
            return LoopState.Closing;
        }

        if (!watch.MustRelay)
        {
            State = watch.IsStandalone ? RouteState.Direct : RouteState.Cluster;
            return Moves == 0 || TryArrive(Cycle.Keep!.Now(time), isRelayed: false) ? null : LoopState.Closing;
        }

        Cycle.Keep ??= watch.KeepsConnections ? KeepRequest.New() : null;
        return Search(isIdle);
    }

    private bool TryArrive(KeepRequest keep, bool isRelayed)
    {
        Arrival = Arrival.Admit(client, guard, keep, watch.TermsFor(_term, isRelayed));
        return Arrival is not null;
    }

    private LoopState Search(bool isIdle = false)
    {
        State = RouteState.Waiting;
        var search = Cycle.SearchAsync(isUrgent: !isIdle, isForNode: IsDetour);
        if (!isIdle)
        {
            return Wait(search);
        }

        _idleSearch = search;
        _idleSearch.GetAwaiter().UnsafeOnCompleted(client.Wake);
        return LoopState.Hungry;
    }

    private LoopState AwaitSearch(Task search, bool hasInput)
    {
        if (!hasInput)
        {
            return LoopState.Hungry;
        }

        Cycle.Hurry();
        return Wait(search);
    }

    private Preamble PreambleFor(Hop hop) => Preamble.For(guard.Access, hop, client.Address, client.LocalAddress);

    private LoopState? EndSearch(byte[] buffer, ref int start, int end)
    {
        _idleSearch = null;
        if (Cycle.Refusal is { } refusal)
        {
            // A client that has moved may have asked nothing, and an error must not deny a command that may have run.
            var isSilent = Moves > 0 && (refusal == Preamble.Closed || start == end || Cycle.Keep!.Resumes);
            start = end;
            return isSilent ? LoopState.Closing : Refuse(refusal);
        }

        if (Cycle.TakeFound() is not { } primary)
        {
            return IsDetour ? Accept(buffer, ref start, end) : Place();
        }

        if (IsDetour)
        {
            start += _detourBytes;
            client.Output.Simple(primary.Acceptance);
        }

        // The primary handles logins, so this node must not close the connection when its own users change.
        client.Authenticated = false;

        var link = Cycle.Connect(this, primary);
        link.Start();
        link.Ended.GetAwaiter().UnsafeOnCompleted(client.Wake);
        State = RouteState.Outgoing;
        return Forward(link, buffer, ref start, end);
    }

    private LoopState? Forward(RelayLink link, byte[] buffer, ref int start, int end)
    {
        var hasEnded = link.Ended.IsCompleted;
        client.LastInteractionMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        client.TakeMail();
        if (hasEnded)
        {
            return EndLink(hasInput: start < end);
        }

        if (Backlog is { } backlog && Send(link, backlog.Bytes, ref backlog.Start, backlog.Bytes.Length) is { } wait)
        {
            return wait;
        }

        Backlog = null;
        if (Send(link, buffer, ref start, end) is { } waiting)
        {
            return waiting;
        }

        if (!Cycle.HasInputEnded)
        {
            return LoopState.Hungry;
        }

        link.EndInput();
        return Wait(link.Ended);
    }

    private LoopState? EndLink(bool hasInput)
    {
        if (client.IsClosing || !watch.KeepsConnections)
        {
            return LoopState.Closing;
        }

        return Cycle.EndLink() is { } move
            ? Move(move.Keep, move.Input, isIdle: move.From == LinkState.Idle && !hasInput && Backlog is null)
            : LoopState.Closing;
    }

    /// <summary>Null once everything is sent.</summary>
    private LoopState? Send(RelayLink link, byte[] buffer, ref int start, int end)
    {
        while (start < end)
        {
            var count = Math.Min(end - start, RelayLink.ChunkBytes);
            var sending = link.SendAsync(buffer.AsSpan(start, count));
            start += count;
            if (!sending.IsCompletedSuccessfully)
            {
                return Wait(sending);
            }
        }

        return null;
    }

    /// <summary>Answers a preamble. Only a detour is forwarded, and never as a detour, so no loops form.</summary>
    private LoopState? Accept(byte[] buffer, ref int start, int end)
    {
        var input = buffer.AsSpan(start, Math.Min(end - start, Preamble.MaxBytes));
        var length = input.IndexOf((byte)'\n') + 1;
        if (length == 0 && input.Length < Preamble.MaxBytes)
        {
            return LoopState.Hungry;
        }

        if (Preamble.Parse(input[..length]) is not { } preamble || preamble.IsForged(guard))
        {
            guard.Access.Audit.Refused(null, client.Ip, "trefoil.relay", "not a node of this cluster");
            return Refuse($"ERR {Preamble.Name} is only for nodes, and they must have the same cluster secret");
        }

        if (preamble.Receiver != watch.Self)
        {
            return Refuse(Preamble.NotPrimary);
        }

        var changed = watch.Changed;
        _term = gate.Term;
        var isServing = watch.IsServing;
        var mayForward = preamble.IsDetour && watch.IsStandalone;
        if (!isServing && !mayForward)
        {
            _preambleAt ??= time.GetTimestamp();
            return time.GetElapsedTime(_preambleAt.Value) < PreambleWait ? Wait(changed) : Refuse(Preamble.NotPrimary);
        }

        if (preamble.IsBelieved(guard))
        {
            (client.Address, client.LocalAddress) = (preamble.Client, preamble.Dialed);
        }

        if (!isServing)
        {
            _detourBytes = length;
            Cycle.Keep = preamble.Keep;
            return Search();
        }

        start += length;
        IsFromDataPort = watch.IsDataPort(preamble.Dialed);
        return Serve(preamble.Keep);
    }

    /// <summary>Accepts a relayed client on the serving primary.</summary>
    private LoopState? Serve(KeepRequest? keep)
    {
        if (keep is not null && !TryArrive(keep, isRelayed: true))
        {
            return Refuse(Preamble.Closed);
        }

        client.Output.Simple(Arrival is null ? "OK" : new Acceptance(gate.Epoch, Arrival.Lsn).Text);
        Arrival?.Accepted();
        State = RouteState.Incoming;
        return null;
    }

    private LoopState Wait(Task work)
    {
        Work = work;
        return LoopState.Deferred;
    }

    private LoopState Refuse(string error)
    {
        client.Output.Error(error);
        client.CloseAfterReply = true;
        return LoopState.Closing;
    }
}
