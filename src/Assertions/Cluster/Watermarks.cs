using Trefoil.Assertions.Sync;
using Trefoil.Replication.Merkle;

namespace Trefoil.Assertions.Cluster;

/// <summary>For each range here and each other owner of it: up to when this node has what that one accepted. Not thread-safe.</summary>
/// <remarks>An owner that has died keeps its last one: what it accepted since, and nobody else has, may still come.</remarks>
internal sealed class Watermarks
{
    private Dictionary<SyncPair, long> _through = []; // looked up, never walked

    /// <summary>Everything is here that an owner had accepted up to an instant, ms since 1970.</summary>
    public void Raise(SyncPair pair, long throughMs) => _through[pair] = Math.Max(throughMs, _through.GetValueOrDefault(pair));

    /// <summary>The lowest: 0 while one is not known, <see cref="long.MaxValue"/> if nobody else keeps what this node does. Forgets owners that are none any more.</summary>
    public long Lowest(ClusterMap map)
    {
        var (lowest, present) = (long.MaxValue, new Dictionary<SyncPair, long>());
        foreach (var range in map.Ranges.Ranges.Where(range => range.IsOwnedBy(map.Self)))
        {
            foreach (var owner in range.Owners.Where(owner => owner.Node != map.Self))
            {
                Look(new SyncPair(range.Id, owner.Node));
                Look(new SyncPair(RangeTrees.Bodiless.Id, owner.Node)); // what it has redacted
            }
        }

        _through = present;
        return lowest;

        void Look(SyncPair pair) => lowest = Math.Min(lowest, present[pair] = _through.GetValueOrDefault(pair));
    }
}
