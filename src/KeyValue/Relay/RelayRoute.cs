using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Relay;

/// <summary>Decides where a connection's commands run, and closes it when that route becomes invalid.</summary>
/// <remarks>Used only on the connection's event loop, except <see cref="Sweep"/> and <see cref="Close"/>.</remarks>
#pragma warning disable CA1001 // A token source without a timer holds nothing, and other threads may still cancel it.
internal sealed class RelayRoute(
    Connection client, ShardMember member, Guard guard, PrimaryWatch watch) : ConnectionRoute
#pragma warning restore CA1001
{
    /// <summary>How long a preamble waits on a node that may be about to learn that it is the primary.</summary>
    private static readonly TimeSpan PreambleWait = TimeSpan.FromSeconds(1);

    private volatile bool _isDismissed;
    private CancellationTokenSource? _closed;
    private PrimarySearch? _search;
    private RelayLink? _link;
    private long? _preambleAt;
    private int _preambleBytes; // of a detour: they stay in the buffer until it is accepted
    private bool _inputEnded;
    private int _term;

    /// <summary>Whether the route must run when woken, even without new input.</summary>
    public bool WantsTurn => _isDismissed || _link is { Ended.IsCompleted: true };

    /// <summary>What <see cref="LoopState.Deferred"/> waits for.</summary>
    public Task Work { get; private set; } = Task.CompletedTask;

    private bool IsMisplaced => State switch
    {
        RouteState.Direct or RouteState.Incoming => !watch.StillServes(_term),
        RouteState.Cluster => member.View.IsStandalone,
        _ => false,
    };

    /// <summary>Consumes the bytes that are not for this node; null if the rest should run here.</summary>
    public LoopState? Run(byte[] buffer, ref int start, int end) => State switch
    {
        RouteState.New => Open(buffer, ref start, end),
        RouteState.Waiting => EndSearch(buffer, ref start, end),
        RouteState.Outgoing => Forward(_link!, buffer, ref start, end),
        _ => (_isDismissed || IsMisplaced) && client.Running is null ? LoopState.Closing : null,
    };

    /// <summary>Marks the end of input. True if replies may still come, so the connection must stay open.</summary>
    public bool OutlivesInput()
    {
        _inputEnded = true;
        _link?.EndInput();
        return _link is not null;
    }

    public override void Sent(int bytes) => _link?.Sent(bytes);

    public override void Close() => _closed?.Cancel();

    public override void Sweep(bool isOverdue)
    {
        if (State == RouteState.Outgoing)
        {
            // When standalone mode ends, the primary closes first, after replying to the command that ended it.
            _isDismissed |= member.View.IsStandalone ? watch.Paths.IsBroken(_link!.Hop) : isOverdue;
        }

        if (!(_isDismissed |= IsMisplaced))
        {
            return;
        }

        if (isOverdue)
        {
            client.Abort();
        }
        else
        {
            Close();
            client.Blocked?.Abandon();
            client.Wake();
        }
    }

    private LoopState? Open(byte[] buffer, ref int start, int end)
    {
        switch (FirstCommand.Read(buffer.AsSpan(start, end - start)))
        {
            case Opening.Unknown:
                return LoopState.Hungry;
            case Opening.Local:
                State = RouteState.Local;
                return null;
            case Opening.Relay:
                return Accept(buffer, ref start, end);
            case Opening.Ordinary when !watch.HasPort:
                State = RouteState.Unrouted;
                return null;
            default:
                return Place();
        }
    }

    private LoopState? Place()
    {
        _term = member.Gate.Term; // before the gate is asked
        if (!watch.IsStandalone || watch.IsServing)
        {
            State = watch.IsStandalone ? RouteState.Direct : RouteState.Cluster;
            return null;
        }

        return Search();
    }

    private LoopState Search()
    {
        _closed ??= new();
        _search = watch.Search(client.Address, client.LocalAddress, isForNode: _preambleBytes > 0, _closed.Token);
        State = RouteState.Waiting;
        return Wait(_search.RunAsync());
    }

    private LoopState? EndSearch(byte[] buffer, ref int start, int end)
    {
        if (_search!.Refusal is { } refusal)
        {
            start = end;
            return Refuse(refusal);
        }

        // The primary may have changed since it replied. Nothing has been sent to it yet.
        if (_search.Found is not var (hop, socket) || watch.Paths.IsBroken(hop))
        {
            Close();
            _closed = null;
            return _preambleBytes > 0 ? Accept(buffer, ref start, end) : Place();
        }

        if (_preambleBytes > 0)
        {
            start += _preambleBytes;
            client.Output.Ok();
        }

        // The primary handles logins, so this node must not close the connection when its own users change.
        client.Authenticated = false;
        var link = new RelayLink(client, hop, socket, _closed!.Token);
        link.Start();
        (_link, _search) = (link, null);
        State = RouteState.Outgoing;
        return Forward(link, buffer, ref start, end);
    }

    private LoopState Forward(RelayLink link, byte[] buffer, ref int start, int end)
    {
        var hasEnded = link.Ended.IsCompleted;
        client.LastInteractionMs = member.NowMs;
        client.TakeMail();
        if (hasEnded)
        {
            return LoopState.Closing;
        }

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

        return _inputEnded ? Wait(link.Ended) : LoopState.Hungry;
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

        var (changed, isMeant) = (watch.Changed, preamble.Receiver == member.Cluster.Self);
        _term = member.Gate.Term;
        var isServing = watch.IsServing;
        if (!isMeant || !(isServing || (preamble.IsDetour && watch.IsStandalone)))
        {
            return isMeant && member.Time.GetElapsedTime(_preambleAt ??= member.Time.GetTimestamp()) < PreambleWait
                ? Wait(changed)
                : Refuse(Preamble.NotPrimary);
        }

        if (preamble.IsBelieved(guard))
        {
            (client.Address, client.LocalAddress) = (preamble.Client, preamble.Dialed);
        }

        if (!isServing)
        {
            _preambleBytes = length;
            return Search();
        }

        start += length;
        client.Output.Ok();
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
