using System.Text;
using FsCheck;
using FsCheck.Fluent;
using Trefoil.Primitives;
using Trefoil.Replication.Quorums;
using Trefoil.Sharding;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Replication.Quorums;

/// <summary>When a write to equals is decided, and who gets a hint.</summary>
public sealed class QuorumWriteTests
{
    private static readonly ReplicationError Away = new ReplicationError.Network("cannot be reached");
    private static readonly ReplicationError Unread = new ReplicationError.Serialization("the bytes are no points");

    [Fact]
    public void Writes_and_what_becomes_of_them()
    {
        var story = new StringBuilder();
        Tell("quorum of three: the second copy decides, the third owner gets a hint", Consistency.Quorum, 3, write => write.Ok(0, 2).Ok(1, 5).Fail(2, 9, Away));
        Tell("quorum of three: two are away", Consistency.Quorum, 3, write => write.Fail(1, 1, Away).Ok(0, 3).Fail(2, 2000, Away));
        Tell("all of two: one is away", Consistency.All, 2, write => write.Fail(1, 1, Away).Ok(0, 3));
        Tell("all of two: one is silent until the deadline, and answers after it", Consistency.All, 2, write => write.Ok(0, 3).Tick(9999).Tick(10_000).Ok(1, 10_500));
        Tell("one of three: an owner it must be", Consistency.One, 3, write => write.Fail(1, 1, Away).Kept(1, true).Ok(2, 4).Ok(0, 5));
        Tell("any of two: a hint does", Consistency.Any, 2, write => write.Fail(1, 1, Away).Fail(0, 2, Away).Kept(1, true));
        Tell("any of two: there is no room for hints", Consistency.Any, 2, write => write.Fail(1, 1, Away).Fail(0, 2, Away).Kept(1, false));
        Tell("what an owner cannot read it will not read later", Consistency.Quorum, 2, write => write.Ok(0, 1).Fail(1, 2, Unread));
        Tell("one that joins gets it and counts for nothing", Consistency.Quorum, 2, write => write.Ok(3, 1).Ok(0, 2).Fail(3, 3, Away).Ok(1, 4), joining: 3);
        Golden.Check("Replication", "quorum-writes", story.ToString());

        void Tell(string title, Consistency level, int owners, Func<ToldWrite, ToldWrite> tell, params int[] joining)
        {
            story.Append($"== {title}\n");
            tell(new ToldWrite(story, level, owners, joining));
        }
    }

    /// <summary>Owners 0..n − 1, of which node 0 coordinates.</summary>
    [Fact]
    public void A_write_is_decided_once_by_copies_that_there_are_and_each_owner_has_it_or_a_hint() => Prop.ForAll(ArbMap.Default.ArbFor<ulong>(), seed =>
    {
        var random = new Prng(seed);
        var (owners, level) = (1 + random.Below(5), (Consistency)random.Below(4));
        var nodes = Enumerable.Range(0, owners).Select(Node).ToArray();
        var write = new QuorumWrite(nodes[0], nodes, [], WritePolicy.OfPoints(level));
        var results = new List<ReplicationResult>();
        var (stored, hinted, asked) = (new HashSet<NodeId>(), new HashSet<NodeId>(), new HashSet<NodeId>());
        var open = write.AskAll().Select(to => (Node: to, IsHint: false)).ToList();
        Assert.Equal(nodes, open.Select(each => each.Node));
        while (open.Count > 0)
        {
            var next = random.Below(open.Count);
            var (node, isHint) = open[next];
            open.RemoveAt(next);
            var isGood = random.Below(2) == 0;
            if (isHint)
            {
                write.Kept(node, isGood);
            }
            else if (write.Answered(node, isGood ? null : Away))
            {
                asked.Add(node);
                open.Add((node, true));
            }

            (isHint ? hinted : stored).UnionWith(isGood ? [node] : []);
            results.AddRange(write.TakeResult() is { } decided ? [decided] : []);
            var copies = stored.Count + (level == Consistency.Any ? hinted.Count : 0);
            Assert.Equal(copies >= Consistencies.CopiesOf(level, owners), results.Any(result => result.IsQuorumReached));
        }

        Assert.Single(results);
        Assert.All(nodes[1..], node => Assert.NotEqual(stored.Contains(node), asked.Contains(node)));
    }).Check(Seeded.Config);

    [Theory]
    [InlineData("any", Consistency.Any)]
    [InlineData("ONE", Consistency.One)]
    [InlineData("Quorum", Consistency.Quorum)]
    [InlineData("all", Consistency.All)]
    [InlineData("2", null)]
    [InlineData("", null)]
    [InlineData("most", null)]
    internal void Levels_are_read_in_any_case_and_by_name_only(string text, Consistency? level) =>
        Assert.Equal(level, Consistencies.TryParse(text, out var read) ? read : null);

    [Fact]
    public void The_mode_of_a_cluster_is_a_level() =>
        Assert.Equal([Consistency.Any, Consistency.Quorum, Consistency.All], Enum.GetValues<ReplicationMode>().Select(Consistencies.Of));

    private static NodeId Node(int number) => new(0, (ulong)number + 1);

    /// <summary>A write of node 0, one line per event and effect.</summary>
    private sealed class ToldWrite
    {
        private readonly StringBuilder _story;
        private readonly QuorumWrite _write;

        public ToldWrite(StringBuilder story, Consistency level, int owners, int[] joining)
        {
            _story = story;
            NodeId[] nodes = [.. Enumerable.Range(0, owners).Select(Node)];
            _write = new QuorumWrite(Node(0), nodes, [.. joining.Select(Node)], WritePolicy.OfPoints(level))
            {
                Deadline = TimeSpan.FromSeconds(10),
            };
            Show("begin", [.. _write.AskAll().Select(to => $"send to {Number(to)}")]);
        }

        public ToldWrite Ok(int node, int ms) => Answered(node, ms, null);

        public ToldWrite Fail(int node, int ms, ReplicationError error) => Answered(node, ms, error);

        public ToldWrite Kept(int node, bool isKept)
        {
            _write.Kept(Node(node), isKept);
            return Show($"hint for {node} {(isKept ? "kept" : "not kept")}");
        }

        public ToldWrite Tick(int ms)
        {
            _write.Tick(TimeSpan.FromMilliseconds(ms));
            return Show($"{ms} ms");
        }

        private ToldWrite Answered(int node, int ms, ReplicationError? error)
        {
            var wantsHint = _write.Answered(Node(node), error, TimeSpan.FromMilliseconds(ms));
            return Show($"{ms} ms: {node} {error?.Message ?? "has it"}", wantsHint ? [$"keep for {node}"] : []);
        }

        private ToldWrite Show(string what, params string[] effects)
        {
            _story.Append($"{what}\n");
            foreach (var effect in effects)
            {
                _story.Append($"    {effect}\n");
            }

            if (_write.TakeResult() is { } result)
            {
                var verdict = $"{result.SuccessCount} of {result.Total} have it, {result.Problem?.Message ?? "enough"}";
                var acks = result.Acks.Select(ack =>
                    $"{Number(ack.Node)} {(ack.IsSuccess ? "yes" : "no")} after {ack.Latency.TotalMilliseconds} ms");
                _story.Append($"    decide: {verdict}; {string.Join(", ", acks)}\n");
            }

            return this;
        }

        private static int Number(NodeId node) => Enumerable.Range(0, 9).Single(number => Node(number) == node);
    }
}
