using Trefoil.Consensus;
using Xunit;

namespace Trefoil.Unit.Consensus;

/// <summary>Steps are separated by commas. <c>+4</c> adds a voter, <c>?4</c> a learner, <c>-4</c> removes.</summary>
public sealed class ConfigurationChangerTests
{
    [Theory]
    [InlineData("simple +7", "voters=(4 5 6 7)")]
    [InlineData("simple -5", "voters=(4 6)")]
    [InlineData("simple +4 -9 +0 ?0", "voters=(4 5 6)")]
    [InlineData("simple +7 -7 +8 +8", "voters=(4 5 6 8)")]
    [InlineData("simple ?7 ?8 ?9 -4", "voters=(5 6) learners=(7 8 9)")]
    [InlineData("simple ?6", "voters=(4 5) learners=(6)")]
    [InlineData("simple ?7 ?8,simple +7 -8", "voters=(4 5 6 7)")]
    [InlineData("enter", "voters=(4 5 6)&&(4 5 6)")]
    [InlineData("auto +7 +8 -4", "voters=(5 6 7 8)&&(4 5 6) autoleave")]
    [InlineData("auto +7 +8 -4,leave", "voters=(5 6 7 8)")]
    [InlineData("enter ?4 ?7", "voters=(5 6)&&(4 5 6) learners=(7) learners_next=(4)")]
    [InlineData("enter ?4 ?7,leave", "voters=(5 6) learners=(4 7)")]
    [InlineData("enter ?4 +4 ?5 -5", "voters=(4 6)&&(4 5 6)")]
    [InlineData("simple +7 +8", "more than one voter changed without entering joint config")]
    [InlineData("simple +7 ?4", "more than one voter changed without entering joint config")]
    [InlineData("simple -4,simple -5,simple ?6", "removed all voters")]
    [InlineData("enter -4 -5 -6", "removed all voters")]
    [InlineData("enter +7,simple +8", "can't apply simple config change in joint config")]
    [InlineData("enter +7,enter +8", "config is already joint")]
    [InlineData("enter +7,leave,leave", "can't leave a non-joint config")]
    public void Steps_from_three_voters_give_a_configuration_or_a_refusal(string steps, string expected)
    {
        var outcome = new ChangeOutcome(new Configuration { Incoming = [4, 5, 6] }, null);
        foreach (var words in steps.Split(',').Select(step => step.Split(' ')))
        {
            var current = Assert.IsType<Configuration>(outcome.Configuration);
            var changes = words[1..].Select(Change).ToArray();
            outcome = words[0] switch
            {
                "simple" => ConfigurationChanger.Simple(current, changes),
                "leave" => ConfigurationChanger.LeaveJoint(current),
                _ => ConfigurationChanger.EnterJoint(current, changes, autoLeave: words[0] == "auto"),
            };
        }

        Assert.Equal(expected, outcome.Error ?? outcome.Configuration!.ToString());
    }

    [Fact]
    public void The_first_voter_comes_by_a_simple_change()
    {
        var empty = new Configuration { Incoming = [] };

        Assert.Equal("voters=(4)", ConfigurationChanger.Simple(empty, [Change("+4")]).Configuration!.ToString());
        Assert.Null(ConfigurationChanger.EnterJoint(empty, [Change("+4")], autoLeave: false).Configuration);
    }

    private static MemberChange Change(string word) => new(
        word[0] switch
        {
            '+' => MemberChangeKind.AddVoter,
            '?' => MemberChangeKind.AddLearner,
            _ => MemberChangeKind.Remove,
        },
        (ulong)(word[1] - '0'));
}
