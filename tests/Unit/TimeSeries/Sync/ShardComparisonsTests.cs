using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Sync;
using Trefoil.Unit.Replication.Barriers;
using Xunit;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.TimeSeries.Sync;

/// <summary>Who compares what with whom, and what follows: with models of three nodes.</summary>
public sealed class ShardComparisonsTests
{
    private readonly ModelShards[] _nodes = [new(), new(), new(), new(), new()]; // from 1
    private readonly HashSet<int> _dead = [];
    private readonly List<string> _outcomes = [];
    private readonly Dictionary<ShardComparisons, BarrierRound> _barriers = [];
    private TimeSpan _now = TimeSpan.FromSeconds(100);

    [Fact]
    public void An_owner_that_missed_writes_has_them_seconds_after_its_return()
    {
        Write(1, 2);
        var (node, map) = (NewNode(), MapOf(3, [1, 2, 3], [2, 3, 1]));
        node.Return(_now);

        Work(node, map, 3);
        Assert.Equal(_nodes[1].Points, _nodes[3].Points);
        Assert.False(node.HasCaughtUp);

        // What was under way when it returned has settled.
        Pass(node, map, 3, seconds: 5);
        Assert.True(node.HasCaughtUp);
    }

    [Fact]
    public void A_routine_comparison_that_took_long_is_repeated_later_unless_it_is_asked_for()
    {
        Write(1, 3);
        var (node, map) = (NewNode(), MapOf(3, [1, 3]));
        node.Follow(map, _now);
        var slow = node.Begin(_now, Clock)!;
        while (slow.Session.Next() is { } step)
        {
            slow.Session.Handle(_nodes[step.Side == SyncSide.Local ? 3 : 1].Answer(step.Request));
        }

        _now += TimeSpan.FromSeconds(10);
        node.Finish(slow, _now);

        Assert.Null(node.Begin(_now + TimeSpan.FromSeconds(199), Clock));
        node.Round.CompareAll(_now);
        Assert.NotNull(node.Begin(_now, Clock));
    }

    [Fact]
    public void An_owner_that_others_do_not_answer_has_caught_up_with_what_there_is()
    {
        _dead.UnionWith([1, 2]);
        var (node, map) = (NewNode(), MapOf(3, [1, 2, 3]));
        node.Return(_now);

        Pass(node, map, 3, seconds: 3);
        Assert.False(node.HasCaughtUp);
        Pass(node, map, 3, seconds: 30);
        Assert.True(node.HasCaughtUp);
    }

    [Fact]
    public void A_wiped_owner_whose_source_dies_lacks_its_copy_until_another_one_has_given_it()
    {
        Write(1, 2);
        var (node, map) = (NewNode(), MapOf(3, [1, 2, 3]));
        node.Return(_now);
        node.Follow(map, _now);
        var first = node.Begin(_now, Clock)!;
        for (var step = 0; step < 2; step++)
        {
            var asked = first.Session.Next()!;
            first.Session.Handle(_nodes[asked.Side == SyncSide.Local ? 3 : 1].Answer(asked.Request));
            node.Advance(first, _now);
        }

        _dead.UnionWith([1, 2]);
        node.Finish(first, _now);
        Pass(node, map, 3, seconds: 120);
        Assert.False(node.HasCaughtUp);
        Assert.Equal("copying 1 of 2 ranges", node.Round.Progress?.Step);
        Assert.Contains("failed: dead", node.Round.Progress!.Obstacle, StringComparison.Ordinal);

        // No back-off has built up, and the peer's own comparison does not go first.
        _dead.Remove(2);
        _now += SyncPlan.Backoff;
        node.Asked(Member(2), _now);
        Work(node, map, 3);
        Assert.Equal(_nodes[1].Points, _nodes[3].Points);
        Pass(node, map, 3, seconds: 2); // for the next poll
        Assert.Null(node.Round.Progress);
    }

    [Fact]
    public void A_long_copy_is_not_begun_again_from_another_owner_while_it_advances()
    {
        Write(1, 2);
        var node = NewNode();
        node.Follow(MapOf(3, [1, 2], joining: 3), _now);
        var copy = node.Begin(_now, Clock)!;
        while (copy.Session.Next() is { } step)
        {
            copy.Session.Handle(_nodes[step.Side == SyncSide.Local ? 3 : 1].Answer(step.Request));
            node.Advance(copy, _now);
            _now += ShardComparisons.Alone / 2;
            Assert.Null(node.Begin(_now, Clock));
        }

        _now += ShardComparisons.Alone / 2;
        Assert.NotNull(node.Begin(_now, Clock));
    }

    [Fact]
    public void A_node_that_is_asked_lets_the_other_one_finish_first()
    {
        var (node, map) = (NewNode(), MapOf(1, [1, 2]));
        node.Return(_now);
        node.Follow(map, _now);
        node.Asked(Member(2), _now);

        Assert.Null(node.Begin(_now, Clock));
        _now += SyncPlan.Turn;
        Assert.NotNull(node.Begin(_now, Clock));
    }

    [Fact]
    public void A_new_owner_is_confirmed_once_it_has_taken_from_all_but_a_minority()
    {
        Write(1, 2);
        var (node, map) = (NewNode(), MapOf(3, [1, 2], joining: 3));
        var three = MapOf(4, [1, 2, 3], joining: 4);

        Pass(node, map, 3, seconds: 3);
        Assert.Equal(_nodes[1].Points, _nodes[3].Points);
        Assert.Empty(_outcomes); // a node that has not heard of it may have written to the others only

        Pass(node, map, 3, seconds: 3);
        Assert.Equal(["promote 0"], _outcomes.Distinct());

        _outcomes.Clear();
        _dead.Add(2);
        Pass(NewNode(), map, 3, seconds: 10);
        Assert.Empty(_outcomes); // one of two is no majority
        Pass(NewNode(), three, 4, seconds: 10);
        Assert.Equal(["promote 0"], _outcomes.Distinct()); // from two of three
        _outcomes.Clear();
        _dead.Add(3);
        Pass(NewNode(), three, 4, seconds: 10);
        Assert.Empty(_outcomes);
    }

    [Fact]
    public void What_a_new_owner_brings_along_is_taken_at_once_also_of_shards_that_it_keeps_since_later()
    {
        Write(2);
        var node = NewNode();
        Pass(node, MapOf(1, [1], [1, 2]), 1, seconds: 1);
        Assert.Empty(_nodes[1].Points);

        Pass(node, MapOf(1, [1, 2], [1, 2]), 1, seconds: 1);
        Assert.Equal(_nodes[2].Points, _nodes[1].Points);
    }

    [Fact]
    public void Points_of_a_shard_that_others_keep_are_given_to_all_of_them_and_then_let_go()
    {
        Write(3);
        _nodes[1].Add(new ModelPoint(0, 9, 9, 9, 9)); // an owner may have more
        _dead.Add(2);
        var (node, map) = (NewNode(), MapOf(3, [1, 2], [3]));

        Pass(node, map, 3, seconds: 10);
        Assert.Empty(_outcomes);
        Assert.Equal(21, _nodes[1].Points.Count());

        _dead.Clear();
        Pass(node, map, 3, seconds: 40);
        Assert.StartsWith("LetGo { Shard = 0", _outcomes[0], StringComparison.Ordinal);
        Assert.Empty(_nodes[3].Points);
        Assert.Equal((21, 20), (_nodes[1].Points.Count(), _nodes[2].Points.Count()));
    }

    [Fact]
    public void Points_that_an_owner_refuses_stay_where_they_are()
    {
        Write(3);
        _nodes[1].CutoffNs = 5;
        var (node, map) = (NewNode(), MapOf(3, [1], [3]));

        Pass(node, map, 3, seconds: 100);

        Assert.Empty(_outcomes);
        Assert.Equal(20, _nodes[3].Points.Count());
        Assert.Equal(20, _nodes[1].Stored);
    }

    private HybridTime Clock => new(_now.Ticks / TimeSpan.TicksPerMillisecond, 0, Member(1));

    /// <summary>Two shards, both of the same owners unless it is said.</summary>
    private static ShardRouter MapOf(int self, int[] first, int[]? second = null, int joining = 0) => new(
        Member(self), new ShardPlacement(new ShardingStrategy.BySeries(), 2), ReplicationMode.Quorum,
        Enumerable.Range(1, 4).Select(node => new ShardNode(Member(node), $"node{node}", Record(node).Endpoints)),
        [ShardOf(0, first, joining), ShardOf(1, second ?? first, joining: 0)]);

    private static Shard ShardOf(int id, int[] owners, int joining) => new(id, Member(owners[0]), new HostPort("127.0.0.1", 0), [.. owners[1..].Select(Member)], ShardState.Active)
    {
        Joining = joining == 0 ? [] : [Member(joining)],
    };

    private ShardComparisons NewNode()
    {
        var barriers = new BarrierRound(new Prng(1));
        var node = new ShardComparisons(new Prng(1), barriers, IsUp);
        _barriers[node] = barriers;
        return node;
    }

    private bool IsUp(NodeId node) => !_dead.Select(Member).Contains(node);

    /// <summary>Twenty points of shard 0 to each of some nodes.</summary>
    private void Write(params int[] nodes)
    {
        for (var i = 0; i < 20; i++)
        {
            foreach (var node in nodes)
            {
                _nodes[node].Add(new ModelPoint(0, i % 3, i, 1, 7));
            }
        }
    }

    private void Pass(ShardComparisons node, ShardRouter map, int place, int seconds)
    {
        for (var end = _now + TimeSpan.FromSeconds(seconds); _now < end; _now += TimeSpan.FromMilliseconds(100))
        {
            Work(node, map, place);
        }
    }

    /// <summary>Runs all sessions that are due.</summary>
    private void Work(ShardComparisons node, ShardRouter map, int place)
    {
        IdlePeers.Answer(_barriers[node], map.Ownership, IsUp, _now);
        node.Follow(map, _now);
        while (node.Begin(_now, Clock) is { } comparison)
        {
            var peer = Enumerable.Range(1, 4).Single(number => Member(number) == comparison.Peer.Id);
            while (comparison.Session.Next() is { } step)
            {
                comparison.Session.Handle(
                    step.Side == SyncSide.Local ? _nodes[place].Answer(step.Request)
                    : _dead.Contains(peer) ? new ShardAnswer.Refused("dead")
                    : _nodes[peer].Answer(step.Request));
            }

            foreach (var outcome in node.Finish(comparison, _now))
            {
                _outcomes.Add($"{outcome}");
                Assert.True(outcome is not ShardOutcome.LetGo(var shard, var digest) || _nodes[place].LetGo(shard, digest));
            }

            _outcomes.AddRange(node.Round.Promotions.Ready.Select(range => $"promote {range.Shard}"));
        }
    }
}
