using Trefoil.ControlPlane;
using Trefoil.ControlPlane.Seeds;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.ControlPlane;

public sealed class SeedDiscoveryTests
{
    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void Lost_and_stale_answers_and_restarts_never_elect_two_founders()
    {
        for (ulong seed = 0; seed < (ulong)Soak.Times(400, 4000); seed++)
        {
            var random = new Prng(seed);
            var (count, reach) = (2 + random.Below(6), 0.3 + (0.4 * random.Fraction()));
            int[] list = [.. Enumerable.Range(1, count).OrderBy(_ => random.Next()).Take(2 + random.Below(count))];
            var votes = Enumerable.Repeat(FoundingVote.None, count + 1).ToArray();
            var polled = new SeedAnswer[]?[count + 1];
            for (var step = 0; step < 400; step++)
            {
                // A founder is cut off for good: the others must not elect a second one.
                var node = 1 + random.Below(count);
                if (polled[node] is { } answers)
                {
                    votes[node] = Discovery(list, votes[node], random).Decide(Answer(node, votes[node]), answers).Vote;
                }

                polled[node] =
                [
                    .. list.Where(other => other == node || (votes[other].WonAmong == 0 && (step > 200 || random.Chance(reach))))
                        .Select(other => Answer(other, votes[other])),
                ];
            }

            Assert.True(votes.Count(vote => vote.WonAmong > 0) == 1, $"seed {seed}: {string.Join<FoundingVote>("; ", votes)}");
        }
    }

    [Fact]
    public void Nodes_that_each_name_only_the_next_elect_a_founder()
    {
        var votes = Enumerable.Repeat(FoundingVote.None, 4).ToArray();
        var ring = Enumerable.Range(0, 4).Select(node => Discovery([(node % 3) + 1])).ToArray();
        foreach (var node in Enumerable.Range(0, 30).Select(step => (step % 3) + 1))
        {
            SeedAnswer[] answers = [.. ring[node].Targets.Select(seed => Answer(seed.Port, votes[seed.Port]))];
            votes[node] = ring[node].Decide(Answer(node, votes[node]), answers).Vote;
        }

        Assert.Single(votes, vote => vote.WonAmong > 0);
    }

    [Fact]
    public void The_largest_existing_cluster_wins_over_a_majority_of_votes()
    {
        var vote = new FoundingVote(new NodeId(0, 1), 7, At(1));
        SeedAnswer[] answers = [Answer(2, vote), Answer(3, vote), Answer(4, null, members: 3), Answer(5, null)];

        var decision = Discovery([2, 3, 4, 5], vote).Decide(Answer(1, vote), answers);

        Assert.Equal((false, At(4)), (decision.Founds, decision.Join?.Address));
    }

    [Fact]
    public void A_node_under_two_addresses_has_one_vote()
    {
        var vote = new FoundingVote(new NodeId(0, 1), 7, At(1));
        SeedAnswer[] answers = [Answer(2, vote), Answer(2, vote) with { Address = At(3) }];

        Assert.Equal(2, Discovery([2, 3], vote).Decide(Answer(1, vote), answers).Vote.WonAmong);
    }

    [Fact]
    public void A_majority_of_empty_seeds_waits_for_the_one_that_may_have_the_data()
    {
        var vote = new FoundingVote(new NodeId(0, 1), 7, At(1));

        var decision = Discovery([2, 3], vote).Decide(Answer(1, vote), [Answer(2, vote)]);

        Assert.False(decision.Founds);
        Assert.Contains("Start host:3, or shorten seeds", decision.Waiting);
    }

    [Fact]
    public void A_member_reports_a_seed_in_another_cluster_and_stays()
    {
        var decision = Discovery([2]).Decide(Answer(1, null, members: 2), [Answer(2, null, members: 5)]);

        Assert.Equal((At(2), null, false), (Assert.Single(decision.Foreign).Address, decision.Join, decision.IsDone));
    }

    [Fact]
    public void A_vote_survives_a_power_cut_and_damage_is_noticed()
    {
        var (disk, vote) = (new MemoryDisk(), new FoundingVote(new NodeId(3, 4), 7, new HostPort("::1", 6379), 3));
        Assert.Equal(FoundingVote.None, FoundingVote.Load(disk));

        vote.Save(disk);
        disk.Crash(new Prng(1), CrashMode.LoseAll);
        Assert.Equal(vote, FoundingVote.Load(disk));

        disk.FlipBit(FoundingVote.FileName, 200);
        Assert.Null(FoundingVote.Load(disk));
    }

    private static SeedDiscovery Discovery(int[] seeds, FoundingVote? vote = null, Prng? random = null) =>
        new([.. seeds.Select(At)], mayFound: true, vote ?? FoundingVote.None, random ?? new Prng(1));

    private static HostPort At(int node) => new("host", node);

    private static SeedAnswer Answer(int node, FoundingVote? vote, int members = 1) => new(
        At(node), new MeetPeer(new NodeId(0, (ulong)node), new ClusterId(1, (ulong)node), "test", members, 0, At(node)),
        vote?.WonAmong > 0 ? null : vote);
}
