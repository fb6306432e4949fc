using Trefoil.Consensus;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Unit.Consensus;

/// <summary>Quorum arithmetic against its definition, for voter sets of every size up to six, empty ones too.</summary>
public sealed class QuorumTests
{
    [Fact]
    public void The_committed_index_is_the_highest_that_a_majority_of_each_half_holds()
    {
        var random = new Prng(1);
        for (var round = 0; round < 5000; round++)
        {
            var (incoming, outgoing) = (Voters(random), Voters(random));
            var held = Enumerable.Range(0, 7).Select(_ => (ulong)random.Below(6)).ToArray();
            ulong Of(ulong id) => held[id];
            ulong Counted(ulong[] voters) => QuorumPicture.CommittedByCounting(voters, Of);

            Assert.Equal(Counted(incoming), Majority.Committed(incoming, Of));
            Assert.Equal(Math.Min(Counted(incoming), Counted(outgoing)), Joint.Committed(incoming, outgoing, Of));
        }
    }

    [Fact]
    public void A_vote_is_won_by_a_majority_of_each_half_and_lost_once_that_is_out_of_reach()
    {
        var random = new Prng(2);
        bool?[] possible = [true, false, null];
        for (var round = 0; round < 5000; round++)
        {
            var (incoming, outgoing) = (Voters(random), Voters(random));
            var answers = Enumerable.Range(0, 7).Select(_ => possible[random.Below(3)]).ToArray();
            bool Wins(ulong[] voters, bool silent) =>
                voters.Length == 0 || 2 * voters.Count(id => answers[id] ?? silent) > voters.Length;
            VoteResult Expected(params ulong[][] halves) =>
                halves.All(half => Wins(half, silent: false)) ? VoteResult.Won
                : halves.All(half => Wins(half, silent: true)) ? VoteResult.Pending
                : VoteResult.Lost;

            Assert.Equal(Expected(incoming), Majority.Tally(incoming, id => answers[id]));
            Assert.Equal(Expected(incoming, outgoing), Joint.Tally(incoming, outgoing, id => answers[id]));
        }
    }

    private static ulong[] Voters(Prng random) =>
        [.. Enumerable.Range(1, 6).Where(_ => random.Chance(0.5)).Select(id => (ulong)id)];
}
