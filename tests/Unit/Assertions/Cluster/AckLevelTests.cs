using Trefoil.Assertions.Cluster;
using Trefoil.Primitives;
using Trefoil.Replication.Quorums;
using Xunit;

namespace Trefoil.Unit.Assertions.Cluster;

public sealed class AckLevelTests
{
    private static readonly NodeId[] Nodes = [new(0, 1), new(0, 2), new(0, 3), new(0, 4)];

    [Theory]
    [InlineData("local", 1, 1, 1, 1)]
    [InlineData("one", 2, 2, 2, 2)]
    [InlineData("quorum", 1, 2, 2, 3)]
    [InlineData(null, 1, 2, 2, 3)]
    [InlineData("all", 1, 2, 3, 4)]
    public void Each_level_asks_for_its_copies_of_one_to_four_owners(string? level, params int[] copies)
    {
        Assert.True(AckLevels.TryParse(level, out var parsed));
        Assert.Equal(copies, Enumerable.Range(1, 4).Select(owners => AckLevels.CopiesOf(parsed, owners)));
    }

    [Fact]
    public void What_is_no_level_is_refused() => Assert.False(AckLevels.TryParse("most", out _));

    [Fact]
    public void A_copy_kept_for_an_owner_that_is_away_counts_for_a_quorum()
    {
        var write = WriteOf(AckLevel.Quorum, Nodes[..2]);
        write.Answered(Nodes[0], null);
        Assert.Equal((1, false), (write.Missing, write.IsEnough));

        write.Answered(Nodes[2], null);

        Assert.True(write.IsEnough);
        Assert.Equal([Nodes[0], Nodes[2]], write.Holders);
    }

    [Fact]
    public void Only_the_owners_themselves_count_for_all()
    {
        var write = WriteOf(AckLevel.All, Nodes[..2]);
        Assert.False(write.TakesNonOwners);
        write.Answered(Nodes[0], null);
        write.Answered(Nodes[2], null);
        Assert.False(write.IsEnough);

        write.Answered(Nodes[1], null);

        Assert.True(write.IsEnough);
        Assert.Equal(Nodes[..2], write.Holders);
    }

    [Fact]
    public void A_node_counts_once()
    {
        var write = WriteOf(AckLevel.One, Nodes[..3]);
        write.Answered(Nodes[1], null);
        write.Answered(Nodes[1], null);
        Assert.False(write.IsEnough);
    }

    [Fact]
    public void A_member_keeps_a_hint_once_the_pending_answers_cannot_suffice()
    {
        var write = WriteOf(AckLevel.Quorum, Nodes[..2]);
        write.Ask(Nodes[1]);
        write.Answered(Nodes[0], null);
        Assert.False(write.WantsHintOn(Nodes[2]));

        write.StallAll();
        Assert.Equal((false, true), (write.WantsHintOn(Nodes[1]), write.WantsHintOn(Nodes[2])));
        Assert.Equal(Nodes[1], write.HintTarget());

        write.Ask(Nodes[2]);
        Assert.False(write.WantsHintOn(Nodes[3]));
    }

    [Fact]
    public void A_quorum_with_a_learners_copy_still_awaits_a_pending_owner()
    {
        var write = new QuorumWrite(Nodes[0], Nodes[..2], [Nodes[2]], WritePolicy.ClaimsQuorum);
        write.AskAll();
        write.Answered(Nodes[0], null);
        write.Answered(Nodes[2], null);
        Assert.Equal((true, false), (write.IsEnough, write.IsComplete));

        var coordinatorKeepsHint = write.Answered(Nodes[1], new ReplicationError.Network("down"));

        Assert.Equal((false, true, true), (coordinatorKeepsHint, write.IsComplete, write.LacksQuorum));
    }

    private static QuorumWrite WriteOf(AckLevel level, NodeId[] owners) =>
        new(Nodes[0], owners, [], AckLevels.PolicyOf(level));
}
