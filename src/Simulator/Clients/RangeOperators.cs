using System.Text;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Simulator.Nodes;

namespace Trefoil.Simulator.Clients;

/// <summary>Requests range splits, merges and moves based on a node's possibly stale topology.</summary>
/// <remarks>A new owner reports by itself when it has caught up (<c>Claims.ClaimComparisons</c>).</remarks>
internal sealed class RangeOperators(Simulation world, Prng random)
{
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(90);

    /// <summary>Settings for few ranges, and for replacing unreachable owners within a run. Every other run with ranges
    /// has two owners per range, so a write needs hinted handoff while one is unreachable.</summary>
    public static IReadOnlyList<Setting> SettingsOf(ulong seed) =>
        [new("assertion_shards", "3"), new("assertion_replace_after", "10"), new("assertion_moves", "4"), new("assertion_replicas", seed % 4 == 3 ? "2" : "3")];

    /// <summary>Whether a node stores ranges. Some members do not.</summary>
    public static bool Keeps(SimulatedNode node) => node.Index % 5 != 4 || node.World.Lifecycle is not null;

    public void Start() => Next();

    /// <summary>After healing, waits for equal maps and the full owner count in each range still served.</summary>
    public void AwaitOwners(RangeKind kind, Func<IEnumerable<SimulatedNode>> members)
    {
        for (var end = world.Now + Settled; Problem(kind, [.. members()]) is { } problem;)
        {
            if (world.Now >= end)
            {
                throw new OracleViolation($"ranges not settled {Settled.TotalSeconds:F0} s after healing: {problem}");
            }

            ForgetLostMajority(kind, [.. members()]);
            world.RunUntil(world.Now + TimeSpan.FromSeconds(1));
            world.Workload.CheckAnswers();
        }
    }

    /// <summary>A lost majority of owners may have had writes of its own, so only an operator gives it up.</summary>
    private void ForgetLostMajority(RangeKind kind, IReadOnlyList<SimulatedNode> members)
    {
        var living = members.Select(node => node.Identity.Node).ToList();
        foreach (var range in members[0].Control.Topology.MapOf(kind).Ranges)
        {
            var lost = range.ServingNodes.Except(living).ToList();
            if (2 * lost.Count > range.Serving && lost.Count < range.Serving)
            {
                world.Workload.Forget(members[0], lost[0]);
                return;
            }
        }
    }

    private static string? Problem(RangeKind kind, IReadOnlyList<SimulatedNode> members)
    {
        if (members.Count == 0)
        {
            return null;
        }

        var topology = members[0].Control.Topology;
        var map = topology.MapOf(kind);
        var living = members.Select(node => node.Identity.Node).Where(id => topology.Find(id)?.Keeps(kind) == true).ToList();
        var wanted = Math.Min(living.Count, RangeSettings.Of(topology, kind).Replicas ?? RangeSettings.UsualReplicas);
        if (map.ShardCount == 0)
        {
            return living.Count > 0 ? $"{living.Count} members keep {kind}, and there are no ranges" : null;
        }

        return map.Ranges
            .Select(range => (Range: range, Serving: living.Count(range.IsServedBy)))
            .Where(each => each.Serving < wanted && (each.Serving > 0 || each.Range.Owners.Count == 0)) // Without one who serves there is nothing to catch up with.
            .Select(each => $"{each.Range} is served by {each.Serving} of {wanted}: {OwnersOf(each.Range)}")
            .FirstOrDefault();

        string OwnersOf(RangeDescriptor range) => string.Join(", ", range.Owners.Select(owner =>
            $"{(living.Contains(owner.Node) ? "living" : "lost")} {(owner.IsServing ? "owner" : "learner")}"));
    }

    private void Next() => world.Queue.At(world.Now + random.Between(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(400)), () =>
    {
        if (!world.IsHealing && world.Options.Scenario?.Lifecycle is null or ClusterLifecycle.Operations)
        {
            if (world.Nodes[random.Below(world.Nodes.Count)] is { Up: true } node && node.Control.Topology.Ranges is { ShardCount: > 0 } map)
            {
                Change(node, map);
            }

            Next();
        }
    });

    private void Change(SimulatedNode node, MetaRange map)
    {
        var ranges = map.Of(random.Below(map.ShardCount));
        var position = random.Below(ranges.Count);
        var range = ranges[position];
        switch (random.Below(10))
        {
            case < 4 when map.Count < 40:
                var key = Encoding.ASCII.GetBytes($"{(char)('a' + random.Below(26))}{(char)('a' + random.Below(26))}");
                world.Workload.Propose(node, "SplitRange", id => new TopologyCommand.SplitRange(id, range.Id, range.Generation, key));
                break;
            case < 7 when position + 1 < ranges.Count:
                var right = ranges[position + 1];
                world.Workload.Propose(node, "MergeRanges", id => new TopologyCommand.MergeRanges(id, range.Id, range.Generation, right.Id, right.Generation));
                break;
            case 7 when world.Lifecycle is null:
                NodeId[] owners = [.. node.Control.Topology.Nodes.Select(member => member.Id).Where(_ => random.Chance(0.5))];
                if (range.ServingNodes.Except(owners).Any())
                {
                    world.Reads.Exempt(RangeKind.Assertions, range.Shard);
                }

                world.Workload.Propose(node, "MoveRange", id => new TopologyCommand.MoveRange(id, range.Id, range.Generation, owners));
                break;
        }
    }
}
