using Trefoil.Sharding;

namespace Trefoil.ControlPlane.Placement;

/// <summary>Spreads the Raft voters of a managed cluster, so that losing a zone or a shard leaves a majority.</summary>
internal static class VoterPlacement
{
    public static IReadOnlyList<ulong> Decide(
        Topology topology, IReadOnlyList<VoterCandidate> members, IReadOnlyList<ulong> voters, ulong leader)
    {
        // Of three voters in two shards, two share a shard, and their failure would stop the other shard too.
        var (isSharded, staying) = (topology.IsSharded(), members.Count(member => !member.Leaving));
        var count = isSharded && staying >= 2 * PlacementSettings.Copies ? 5 : VoterController.TargetCount(staying);
        var wanted = VoterController.Decide(members, voters, leader, count);
        var current = members.Where(member => voters.Contains(member.MemberId)).ToList();
        if (!wanted.SequenceEqual(voters) || !current.TrueForAll(voter => voter.Usable))
        {
            return wanted;
        }

        var swaps =
            from comes in members.Except(current).Where(member => member is { Usable: true, Leaving: false })
            from goes in current.Where(voter => voter.MemberId != leader)
            select current.Where(voter => voter != goes).Append(comes).ToList();
        return [.. swaps.Prepend(current).MinBy(Concentration)!.Select(voter => voter.MemberId).Order()];

        (int Zones, int Shards) Concentration(List<VoterCandidate> group)
        {
            var nodes = group.ConvertAll(voter => topology.Find(voter.Node)!);
            return (
                nodes.Sum(node => PlacementLayout.Overlap(node, nodes)),
                isSharded && !topology.HasHostedMembers()
                    ? nodes.Sum(node => nodes.Count(other => other.ShardId == node.ShardId))
                    : 0);
        }
    }
}
