using Trefoil.Consensus;
using Trefoil.Primitives;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Consensus;

/// <summary>Broken local state stops Raft, and no message of a peer does.</summary>
public sealed class RaftInvariantTests
{
    [Fact]
    public void A_log_with_a_gap_or_a_compacted_uncommitted_entry_names_its_rule()
    {
        var log = new RaftLog();
        log.Append(EntryAt(1, term: 1));

        var gap = Assert.Throws<InvariantViolation>(() => log.Append(EntryAt(3, term: 1)));
        log.CompactTo(1);
        var compacted = Assert.Throws<InvariantViolation>(log.Check);

        Assert.Contains("a Raft entry follows the last one (3, 1)", gap.Message, StringComparison.Ordinal);
        Assert.Contains("Raft compacts only committed entries (1, 0)", compacted.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(2UL, 0UL)]
    [InlineData(1UL, 1UL)]
    public void An_append_with_a_gap_or_a_future_term_is_refused_and_counted(ulong step, ulong termAhead)
    {
        var group = RaftGroup.LedByOne(1, 2, 3);
        var (follower, last) = (group[2].Node, group[2].Node.LastIndex);
        var entry = EntryAt(last + step, follower.Term + termAhead);

        group.Inject(new RaftMessage.Append(1, 2, follower.Term, last, follower.Term, last, [entry]));

        Assert.Equal((last, 1UL), (follower.LastIndex, follower.Counters.Refused));
    }

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void No_message_makes_a_member_throw()
    {
        for (var seed = 1; seed <= Soak.Times(300, 20_000); seed++)
        {
            var random = new Prng((ulong)seed);
            var node = RaftGroup.LedByOne(1, 2, 3)[(ulong)(1 + (seed % 2))].Node;
            for (var now = TimeSpan.Zero; now < TimeSpan.FromSeconds(10); now += TimeSpan.FromMilliseconds(100))
            {
                node.Propose(new byte[1]);
                node.Step(now, Draw(random, node));
                node.Tick(now);
                while (node.HasReady)
                {
                    node.TakeReady();
                    node.Advance();
                }

                if (random.Chance(0.1))
                {
                    node.Compact(new Snapshot(node.AppliedIndex, node.Term, node.Configuration, new byte[1]), 1);
                }
            }
        }
    }

    private static Entry EntryAt(ulong index, ulong term) => new(index, term, EntryKind.Command, new byte[1]);

    /// <summary>A message whose numbers are near the receiver's, or extreme.</summary>
    private static RaftMessage Draw(Prng random, RaftNode to)
    {
        var (from, term, previous) = (3UL, to.Term + (random.Chance(0.1) ? 1UL : 0), Index());
        var commit = new CommitPoint(Index(), Term());
        return random.Below(9) switch
        {
            < 2 => new RaftMessage.Append(from, to.Id, term, previous, Term(), Index(),
                [.. Enumerable.Range(1, random.Below(3)).Select(n => EntryAt(previous + (ulong)n, Term()))]),
            < 4 => new RaftMessage.AppendReply(from, to.Id, term, Index(), Flag(), Index(), Term(), Flag()),
            4 => new RaftMessage.Heartbeat(from, to.Id, term, Index(), Index()),
            5 => new RaftMessage.Vote(from, to.Id, term, Index(), Term(), Flag(), commit),
            6 => new RaftMessage.VoteReply(from, to.Id, term, Flag(), commit),
            7 => new RaftMessage.SnapshotChunk(from, to.Id, term, Index(), Term(), to.Configuration, 0, 1, new byte[1], true),
            _ => new RaftMessage.TimeoutNow(from, to.Id, term),
        };

        ulong Index() => random.Chance(0.03) ? ulong.MaxValue - (ulong)random.Below(2) : Near(to.LastIndex);
        ulong Term() => Near(to.Term);
        ulong Near(ulong number) => number + 1 - Math.Min(number + 1, (ulong)random.Below(4));
        bool Flag() => random.Chance(0.5);
    }
}
