namespace Trefoil.Sharding.Planning;

/// <summary>A node of a new cluster, and its failure domain.</summary>
internal sealed record Candidate(string Name, string Domain);

/// <summary>Assigns primaries and replicas, spreading each shard over failure domains if possible. Pure.</summary>
internal static class ShardLayout
{
    /// <summary>The replicas that give keys three copies, or one on each of fewer nodes.</summary>
    public static int DefaultReplicas(int nodes) => Math.Clamp(nodes, 1, PlacementSettings.Copies) - 1;

    /// <summary>One list per shard, its primary first. Nodes that are left over become replicas too.</summary>
    public static IReadOnlyList<IReadOnlyList<Candidate>> Of(IReadOnlyList<Candidate> nodes, int replicas)
    {
        // Pick primaries from the domains round-robin, so that losing a domain loses as few primaries as possible.
        var dealt = nodes.GroupBy(node => node.Domain, StringComparer.Ordinal)
            .SelectMany(group => group.Select((node, turn) => (node, turn)))
            .OrderBy(entry => entry.turn).Select(entry => entry.node).ToList();
        var primaries = dealt.Count / (replicas + 1);
        var shards = dealt.Take(primaries).Select(primary => new List<Candidate> { primary }).ToList();
        var left = dealt.Skip(primaries).ToList();
        for (var turn = 0; left.Count > 0; turn++)
        {
            var shard = shards[turn % primaries];
            var next = left.Find(node => shard.TrueForAll(other => other.Domain != node.Domain)) ?? left[0];
            left.Remove(next);
            shard.Add(next);
        }

        while (TrySwap(shards))
        {
        }

        return shards;
    }

    /// <summary>Counts the pairs of a shard's nodes that share a failure domain.</summary>
    public static int Conflicts(IEnumerable<Candidate> shard) =>
        shard.Sum(node => Zones.Overlap(node, shard, other => other.Domain)) / 2;

    /// <summary>Picks a new replica's primary: if possible one whose shard has no node in the replica's domain, then
    /// the one with the fewest replicas. Each shard's domains include that of its primary.</summary>
    public static string? PrimaryFor(string domain, IReadOnlyList<(string Primary, IReadOnlyList<string> Domains)> shards) =>
        shards.Count == 0
            ? null
            : shards.OrderBy(shard => shard.Domains.Count(other => other == domain)).ThenBy(shard => shard.Domains.Count).First().Primary;

    /// <summary>Swaps two replicas if that reduces conflicts. The count only falls, so repeating terminates.</summary>
    private static bool TrySwap(List<List<Candidate>> shards)
    {
        foreach (var one in shards)
        {
            foreach (var other in shards.Where(shard => shard != one))
            {
                for (var i = 1; i < one.Count; i++)
                {
                    for (var j = 1; j < other.Count; j++)
                    {
                        var before = Conflicts(one) + Conflicts(other);
                        (one[i], other[j]) = (other[j], one[i]);
                        if (Conflicts(one) + Conflicts(other) < before)
                        {
                            return true;
                        }

                        (one[i], other[j]) = (other[j], one[i]);
                    }
                }
            }
        }

        return false;
    }
}
