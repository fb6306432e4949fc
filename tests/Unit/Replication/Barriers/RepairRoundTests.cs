using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Replication.Merkle;
using Trefoil.Replication.Repair;
using Trefoil.Sharding.Ranges;
using Xunit;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.Replication.Barriers;

/// <summary>Node 1 shares a range with nodes 2 and 3, and holds data of one that only node 4 owns.</summary>
public sealed class RepairRoundTests
{
    private static readonly RangeDescriptor Shared = Range(1, 1, 2, 3), Foreign = Range(2, 4);

    private readonly BarrierRound _barriers = new(new Prng(1));
    private readonly RepairRound _round;
    private Ownership _map = new(Member(1), [Shared, Foreign]);
    private TimeSpan _now;
    private bool _arePeersUp = true;

    public RepairRoundTests()
    {
        _round = new(new("points", _ => 1), _barriers, _ => _arePeersUp, new Prng(1));
        _round.Follow(_map, [Target(Shared, 2), Target(Shared, 3), Target(Foreign, 4)], _now);
    }

    [Fact]
    public void A_node_whose_comparisons_keep_failing_has_not_caught_up_until_a_majority_makes_up_for_it()
    {
        RunAMinute(succeeds: _ => false);
        Assert.False(_round.HasCaughtUp);
        Assert.NotNull(_round.Progress);

        RunAMinute(succeeds: job => job.Pair.Node == Member(2));
        Assert.True(_round.HasCaughtUp);
        Assert.Null(_round.Progress);
    }

    [Fact]
    public void A_lone_survivor_does_not_wait_for_owners_that_are_down()
    {
        _arePeersUp = false;
        RunAMinute(succeeds: _ => false);
        Assert.True(_round.HasCaughtUp);
    }

    [Fact]
    public void A_node_with_a_full_disk_takes_nothing_but_still_hands_data_off()
    {
        RunAMinute(succeeds: _ => true); // The barriers get their first comparisons.
        var jobs = RunAMinute(succeeds: _ => true, lacksRoom: true);

        Assert.Equal([Member(4)], jobs.Select(job => job.Pair.Node).Distinct());
        Assert.False(_round.HasCaughtUp);
    }

    [Fact]
    public void A_range_is_compared_with_one_node_at_a_time()
    {
        var first = _round.Begin(_now)!;
        Assert.Equal((Member(2), Member(4)), (first.Pair.Node, _round.Begin(_now)!.Pair.Node));
        Assert.Null(_round.Begin(_now));

        _round.End(first, new(IsComplete: true, [Shared]), _now);
        Assert.Equal(Member(3), _round.Begin(_now)!.Pair.Node);
    }

    [Fact]
    public void A_learner_is_proposed_once_and_again_only_after_a_timeout()
    {
        var learned = Shared with { Owners = [new(Member(1), IsServing: false), new(Member(2), IsServing: true)] };
        _map = new(Member(1), [learned]);
        _round.Follow(_map, [Target(Shared, 2) with { Ranges = [learned] }], _now);
        Assert.Null(_round.Promotions.Next(_now));

        RunAMinute(succeeds: _ => true);

        Assert.Equal((learned, null), (_round.Promotions.Next(_now), _round.Promotions.Next(_now)));
        Assert.Equal(learned, _round.Promotions.Next(_now + Promotions.Timeout));
    }

    private static RangeDescriptor Range(int id, params int[] owners) =>
        new((ulong)id, id - 1, default, default, 1, [.. owners.Select(owner => new RangeOwner(Member(owner), true))]);

    private static RepairTarget Target(RangeDescriptor range, int peer) =>
        new(new(new(range.Id, Member(peer)), IsServing: range == Shared), [range], IsHandoff: range != Shared);

    private List<RepairJob> RunAMinute(Predicate<RepairJob> succeeds, bool lacksRoom = false)
    {
        List<RepairJob> jobs = [];
        for (var end = _now + TimeSpan.FromMinutes(1); _now < end; _now += SyncPlan.Backoff)
        {
            IdlePeers.Answer(_barriers, _map, _ => _arePeersUp, _now);
            _round.Observe(lacksRoom, _now);
            _round.Tick(_now);
            while (_round.Begin(_now) is { } job)
            {
                jobs.Add(job);
                _round.End(job, new(succeeds(job), succeeds(job) ? job.Target.Ranges : []), _now);
            }
        }

        return jobs;
    }
}
