using Trefoil.Consensus;
using Trefoil.Consensus.Machines;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Xunit;

namespace Trefoil.Unit.Hosting;

/// <summary>What a leader decides about one command, from the reports of three voters.</summary>
/// <remarks>Each letter is a member, the leader first: a result, <c>!</c> for an exception, <c>.</c> if it has not
/// applied the command, and <c>d</c> if it differed before. <c>-</c> is no verdict.</remarks>
public sealed class VerdictTests
{
    [Theory]
    [InlineData("aa.", false, "aa")]
    [InlineData("a..", false, "--")]
    [InlineData("!..", true, "--")]
    [InlineData("!!!", true, "!!")]
    [InlineData("!!.", true, "-!")]
    [InlineData("!aa", false, "aa")]
    [InlineData("!a.", false, "-a")]
    [InlineData("!!a", false, "!!")]
    [InlineData("!!a", true, "aa")]
    [InlineData("baa", true, "aa")]
    [InlineData("ba.", true, "-b")]
    [InlineData("dda", false, "aa")]
    public void A_verdict_comes_at_once_or_after_a_second(string members, bool haveOneBuild, string expected)
    {
        var (store, start) = MachineStore.Open(new MemoryDisk(), "test", new Prng(1));
        using var files = store;
        var node = Leader(start with { Identity = start.Identity with { Node = new(0, 1) } });
        var reports = new Reports(node);
        var verdicts = new Verdicts(node, reports);
        foreach (var (index, letter) in members.Index())
        {
            reports.Take((ulong)index + 1, new(
                1, new(0, 0, 3, false), letter == 'd' ? Standing.Recovering : Standing.Serving, false,
                haveOneBuild ? 2UL : 0,
                letter switch { '.' => [default], 'd' => [DigestOf('d')], _ => [default, DigestOf(letter)] },
                letter == '!' ? [1] : []));
        }

        Assert.Equal(expected, $"{VerdictAt(0)}{VerdictAt(1)}");

        char VerdictAt(int second)
        {
            node.Now = TimeSpan.FromSeconds(second);
            verdicts.Tick(isRegular: true);
            return node.Raft.Read(3, node.Raft.LastIndex, 1) is [var entry]
                ? "ab!".Single(each => DigestOf(each) == ((MachineCommand.Verdict)MachineCommand.Of(entry)).Digest)
                : '-';
        }
    }

    private static OutcomeDigest DigestOf(char letter) =>
        default(OutcomeDigest).After(2, letter == '!' ? Outcome.Failed("no") : Outcome.Done([(byte)letter]));

    private static MachineContext Leader(MachineStart start)
    {
        var state = ReplicatedState.First(1, GroupStage.Level4, [(1, default), (2, default), (3, default)]);
        var raft = new RaftNode(new() { Id = 1 }, new(1, 0, 1, state.Head, [], null), new Prng(1), TimeSpan.Zero);
        raft.Campaign(TimeSpan.Zero);
        raft.Step(TimeSpan.Zero, new RaftMessage.PreVoteReply(2, 1, 2, true, default));
        raft.Step(TimeSpan.Zero, new RaftMessage.VoteReply(2, 1, 2, true, default));
        state.Apply(raft.Read(2, 2, 1)[0]);
        return new(new(), start with { State = state }, default, raft);
    }
}
