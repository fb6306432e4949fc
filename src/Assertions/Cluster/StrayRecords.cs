using Trefoil.Replication.Merkle;

namespace Trefoil.Assertions.Cluster;

/// <summary>Records here of ranges that others keep: what came before this node was in the cluster, or before a range went to somebody else.</summary>
/// <remarks>They stay, unread, and are given to an owner once, and again if there are others. Not thread-safe.</remarks>
internal sealed class StrayRecords(Sync.RangeTrees trees, SyncSides sides)
{
    private readonly Dictionary<ulong, SetDigest> _given = []; // by range; looked up, never walked
    private volatile ClusterMap? _givenBy;

    /// <summary>The map by which the last round found nothing left to give; otherwise null. Any thread.</summary>
    public ClusterMap? GivenBy => _givenBy;

    /// <summary>Gives an owner of each range what it may lack.</summary>
    public async Task GiveAsync(ClusterMap map, CancellationToken ended)
    {
        var open = map.Ranges.Ranges.Where(range => !range.IsOwnedBy(map.Self) && !IsGiven(range.Id)).ToList();
        _givenBy = open.Count == 0 ? map : null;
        foreach (var range in open)
        {
            if (trees.SizeOf(range.Id) is not { } size)
            {
                continue;
            }

            foreach (var owner in map.OwnersOf(range).Where(owner => owner.IsAlive))
            {
                var report = await sides.CompareAsync(new SetName(range.Id, range.Generation), owner, ended, givesOnly: true);
                if (report.Failure is null)
                {
                    _given[range.Id] = size.Root;
                    break;
                }
            }
        }
    }

    private bool IsGiven(ulong range) => trees.SizeOf(range) is { } size
        && (size.Records == 0 || (_given.TryGetValue(range, out var root) && root == size.Root));
}
