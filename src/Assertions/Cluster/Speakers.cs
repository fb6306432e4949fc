using Trefoil.Primitives;

namespace Trefoil.Assertions.Cluster;

/// <summary>Chooses the few nodes that together answer for many ranges.</summary>
internal static class Speakers
{
    /// <summary>Nodes that serve all ranges with subjects of a prefix, this one first if it can; null if for one of them there is nobody.</summary>
    /// <param name="map">Who keeps what.</param>
    /// <param name="prefix">Of the subjects; empty: all.</param>
    /// <param name="failed">Nodes that did not answer a moment ago.</param>
    public static IReadOnlyList<NodeId>? Choose(ClusterMap map, ReadOnlySpan<byte> prefix, IReadOnlyCollection<NodeId> failed)
    {
        var left = map.Ranges.Overlapping(prefix).ToList();
        var (chosen, living) = (new List<NodeId>(), map.Peers.Where(peer => (map.Readers?.Contains(peer.Id) ?? peer.IsAlive) && !failed.Contains(peer.Id)).Select(peer => peer.Id).ToList());
        if (map.AnswersAlone)
        {
            Take(map.Self);
        }

        while (left.Count > 0)
        {
            // The one that serves most of what is left; of equals the first by id, so that the choice is the same every time.
            var best = living.Except(chosen).DefaultIfEmpty().MaxBy(node => left.Count(range => range.IsServedBy(node)));
            if (best.IsNone || !Take(best))
            {
                // What only this node has it answers for, caught up or not.
                if (chosen.Contains(map.Self) || !map.MayRead(map.Self) || !Take(map.Self))
                {
                    return null;
                }
            }
        }

        return chosen;

        bool Take(NodeId node)
        {
            var served = left.RemoveAll(range => range.IsServedBy(node));
            if (served > 0)
            {
                chosen.Add(node);
            }

            return served > 0;
        }
    }
}
