using Trefoil.Primitives;

namespace Trefoil.KeyValue.Relay;

/// <summary>The steps that a node or a gateway repeats for a relayed client: search, link, and decide at its end.
/// </summary>
/// <remarks>One flow takes the steps in that order. Any thread may call the members that say so.</remarks>
#pragma warning disable CA1001 // A token source without a timer holds nothing, and other threads may still cancel it.
internal sealed class LinkCycle(IPrimaryView view, RelayDialer dialer, TimeProvider time, Func<Hop, Preamble> preamble)
#pragma warning restore CA1001
{
    private volatile CancellationTokenSource? _attempt; // ends the search, and then the link that it has found
    private volatile PrimarySearch? _search;
    private volatile RelayLink? _link;
    private volatile bool _hasInputEnded;
    private volatile bool _isClosed;

    /// <summary>What the next primary is asked for; null if the connection ends with it.</summary>
    public KeepRequest? Keep { get; set; }

    /// <summary>Null during a search. Any thread.</summary>
    public RelayLink? Link => _link;

    public bool HasInputEnded => _hasInputEnded;

    /// <summary>The error with which the last search has ended, if any.</summary>
    public string? Refusal => _search?.Refusal;

    /// <param name="isUrgent">The client waits for a reply.</param>
    /// <param name="isForNode">This node is the third node of a detour.</param>
    public Task SearchAsync(bool isUrgent, bool isForNode = false)
    {
        Invariant.Check(_link is null, "a client has one link at a time");
        var attempt = new CancellationTokenSource();
        Interlocked.Exchange(ref _attempt, attempt);
        if (_isClosed)
        {
            attempt.Cancel();
        }

        _search = new PrimarySearch(view, time, dialer, PreambleFor, attempt.Token) { IsForNode = isForNode };
        return _search.RunAsync(isUrgent);
    }

    /// <summary>The client has sent a command, so its search becomes urgent. Any thread.</summary>
    public void Hurry() => _search?.Hurry();

    /// <summary>After a search: its result, unless the primary has changed since. It has got no input yet.</summary>
    public FoundPrimary? TakeFound()
    {
        if (_search!.Found is { } primary && !view.Paths.IsBroken(primary.Hop))
        {
            return primary;
        }

        _attempt!.Cancel();
        return null;
    }

    /// <summary>Makes the link, which the caller must start. On a detour only the first relay reads checkpoints.</summary>
    public RelayLink Connect(IRelayedClient client, FoundPrimary primary)
    {
        Invariant.Check(_search?.Found == primary, "a link goes to the primary that the last search has found");
        var link = new RelayLink(client, primary, _attempt!, _search!.IsForNode ? null : Keep, time);
        _search = null;
        return _link = link;
    }

    /// <summary>The client has ended its input, and all of it has been given to the link, if there is one.</summary>
    public void EndInput()
    {
        _hasInputEnded = true;
        _link?.EndInput();
    }

    /// <summary>Once the link has ended: how the client moves; null if it must be closed.</summary>
    public LinkEnd.Move? EndLink()
    {
        var link = _link;
        Invariant.Check(link is { Ended.IsCompleted: true }, "a client moves only after its link's last reply");
        if (_isClosed || link.Decide() is not LinkEnd.Move move || !move.IsAllowed(_hasInputEnded))
        {
            return null;
        }

        _link = null;
        Keep = move.Keep;
        return move;
    }

    /// <summary>Whether a link no longer leads to the primary. TCP would not notice a frozen one. Any thread.</summary>
    public bool IsStale(RelayLink link, bool isStandalone) => !isStandalone || view.Paths.IsBroken(link.Hop);

    /// <summary>Ends a stale link, unless the other end will do that itself and still has time. Any thread.</summary>
    /// <remarks>When standalone mode ends, the primary closes first, after replying to the command that ended it.
    /// </remarks>
    public void StopStale(RelayLink link, bool isStandalone, bool isOverdue)
    {
        var mayEndItself = !isStandalone || view.Paths.IsHandingOver(link.Hop);
        if (isOverdue || !mayEndItself)
        {
            link.Stop();
        }
    }

    /// <summary>Ends the search or the link, and all later ones. Any thread.</summary>
    public void Close()
    {
        _isClosed = true;
        Interlocked.MemoryBarrier();
        _attempt?.Cancel();
    }

    private Preamble PreambleFor(Hop hop) => preamble(hop) with { Keep = Keep?.Now(time) };
}
