using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Service;

namespace Trefoil.Assertions.Http;

/// <summary>Read-your-writes where no node holds all of a session's writes: waits until this node has every write to its
/// ranges that was acknowledged so far, even below a quorum. Any thread.</summary>
/// <remarks>
/// Each live owner confirms that it has delivered what it accepted. Anti-entropy repair makes up for one that cannot. It also
/// runs once for each map, for the writes of nodes that have died or given their ranges away.
/// </remarks>
internal sealed class SessionBarrier(AssertionCluster cluster)
{
    private volatile ClusterMap? _repaired;

    /// <summary>Null once the request may be served.</summary>
    public async Task<Invalid?> PassAsync(Exchange exchange, Route route)
    {
        var map = cluster.Map;
        if (exchange.BarrierToken is null || route.IsBlind || OtherOwners(exchange, map) is not [_, ..] owners)
        {
            return null;
        }

        if (_repaired == map && await AreDeliveredAsync(exchange, map, owners))
        {
            return null;
        }

        if (!await cluster.CatchUpAsync(exchange.TimeLeft / 2, exchange.Aborted))
        {
            return new(ProblemCodes.NotCaughtUp, Exchange.SessionHeader, "this node may lack writes of the session: retry");
        }

        _repaired = map;
        return null;
    }

    private static List<ClusterPeer> OtherOwners(Exchange exchange, ClusterMap map)
    {
        var ranges = exchange.Parameter("subject") is { } subject && map.RangeOf(subject.Span) is { } only
            ? [only]
            : map.Ranges.Ranges;
        var owners = ranges.Where(range => range.IsOwnedBy(map.Self)).SelectMany(range => range.Owners);
        return [.. owners.Select(owner => map.Find(owner.Node)).OfType<ClusterPeer>().Distinct()];
    }

    private async Task<bool> AreDeliveredAsync(Exchange exchange, ClusterMap map, List<ClusterPeer> owners)
    {
        var answers = await Task.WhenAll(owners.Where(owner => owner.IsAlive).Select(owner => cluster.UnlessSilentAsync(
            owner.Id, stop =>
                cluster.Records.AwaitWritesAsync(owner.Rpc, map.Self, exchange.TimeLeft / 3, stop), exchange.Aborted)));
        return !answers.Contains(false);
    }
}
