using Trefoil.Sharding.Ranges;

namespace Trefoil.Replication.Barriers;

/// <summary>A <see cref="BarrierRequest"/> that is not decided yet.</summary>
/// <param name="Token">Identifies it to the driver.</param>
/// <param name="Request">What it waits for.</param>
/// <param name="Ticket">The first poll that was sent after it began. Earlier ones may miss writes that it
/// must see.</param>
/// <param name="Began">When it arrived.</param>
internal sealed record WaitingRead(object Token, BarrierRequest Request, ulong Ticket, TimeSpan Began)
{
    public bool HasPassed(Dictionary<ulong, OwnedRange> owned)
    {
        for (var i = 0; i < Request.Ranges.Count; i++)
        {
            if (!HasPassed(Request.Ranges[i], owned))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>The result of a read that has not passed in all its ranges; null while it should wait.</summary>
    public BarrierResult? GiveUp(Dictionary<ulong, OwnedRange> owned, ulong version, TimeSpan now)
    {
        var isLate = now - Began >= BarrierTimes.Hedge;
        var byOutcome = Request.Ranges.ToLookup(range => HasPassed(range, owned));
        var isFinal = now - Began >= Request.Within
            || byOutcome[false].All(range => Find(range, owned)?.LacksQuorum(Ticket, awaitsSilent: !isLate) == true);
        var isOutdated = byOutcome[false].Any(range => range.Generation <= version && Find(range, owned) is null);
        var hasPartialResult = isLate && byOutcome[true].Any();
        return isFinal || isOutdated || hasPartialResult
            ? new([.. byOutcome[true]], isFinal, IsReturning: false)
            : null;
    }

    private static OwnedRange? Find(RangeVersion wanted, Dictionary<ulong, OwnedRange> owned) =>
        owned.TryGetValue(wanted.Id, out var range) && range.Generation == wanted.Generation ? range : null;

    private bool HasPassed(RangeVersion range, Dictionary<ulong, OwnedRange> owned) =>
        Find(range, owned)?.PassedTicket >= Ticket;
}
