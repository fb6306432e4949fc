using Trefoil.Replication.Merkle;
using Trefoil.Sharding.Copies;

namespace Trefoil.Assertions.Cluster;

/// <summary>Concludes from a node's map and comparisons which ranges of claims it lacks. One owner.</summary>
internal sealed class ClaimRefill
{
    public RangeRefill Ranges { get; } = new(CopyProgress.Claims);

    /// <summary>Whether a comparison leaves this node with everything that its peer had.</summary>
    public static bool HasAll(SyncReport report) => report.IsComplete && report.RefusedHere == 0;

    public void Follow(ClusterMap map)
    {
        var owned = map.Ranges.Ranges.Where(range => range.IsOwnedBy(map.Self)).ToList();
        var joining = owned.FindAll(range => !range.IsServedBy(map.Self));
        Ranges.LacksSource = !joining.TrueForAll(
            range => range.Owners.Any(owner => owner.IsServing && map.Find(owner.Node) is { IsAlive: true }));
        Ranges.Follow(
            owned.Select(range => range.Id), joining.Select(range => range.Id),
            node => map.Find(node) is not null);
    }

    /// <summary>A comparison has made a step, from one report to another.</summary>
    public void Advance(SyncPair pair, SyncReport before, SyncReport after)
    {
        var (there, here) = (after.PeerRecords, after.Records);
        if (SyncSession.LacksMost(here, there) || there - here >= RangeRefill.ManyItems)
        {
            Ranges.Lacks(pair.Set, pair.Node, there, here);
        }

        if (after.Failure is null && after.BytesReceived > 0)
        {
            Ranges.Advanced(
                after.RecordsReceived - before.RecordsReceived, after.RecordBytesReceived - before.RecordBytesReceived);
        }
    }

    /// <summary>A comparison with the peer at this address is over.</summary>
    public void End(SyncPair pair, string peer, SyncReport report)
    {
        if (HasAll(report))
        {
            Ranges.Compared(pair.Set, pair.Node, report.PeerRecords);
        }
        else if (report.Failure is not null || report.RefusedHere > 0)
        {
            Ranges.Failed(peer, report.Failure ?? $"{report.RefusedHere} of its records are invalid");
        }
    }
}
