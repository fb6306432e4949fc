using Trefoil.Node.Overview;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Xunit;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.Node.Overview;

public sealed class TimelineTests
{
    private readonly Scene _scene = new(4);
    private readonly Timeline _timeline;
    private long _now;

    public TimelineTests() => _timeline = new(_scene.At(0));

    [Fact]
    public void A_death_a_failover_and_a_return_are_told_in_order()
    {
        _scene.Absent[Member(1)] = "suspect";
        Assert.Equal(["Node 7001 is suspected of being down."], News());
        _scene.Absent[Member(1)] = "dead";
        Assert.Equal(["Node 7001 is down."], News());
        _scene.Do(id => new TopologyCommand.BeginElection(id, _scene.Shard.Id, _scene.Shard.Epoch, NodeId.None, false));
        _scene.Do(id => new TopologyCommand.Promote(id, _scene.Shard.Id, _scene.Shard.Epoch, Member(2), [Member(2), Member(3)]));
        Assert.Equal(["Failover from 7001 to 7002, which now serves 16384 slots."], News());
        _scene.Absent.Clear();
        Assert.Equal(["Node 7001 is back."], News());
        _scene.InSync(_scene.Voters);
        Assert.Equal(["Replica 7001 is in sync with 7002.", "Replication is complete: all data has 3 copies."], News());
        Assert.Empty(News());
    }

    [Fact]
    public void A_running_replica_that_falls_behind_is_told()
    {
        _scene.InSync([Member(1), Member(2)]);

        Assert.Equal(["Replica 7003 is no longer in sync with 7001."], News());
    }

    [Fact]
    public void Members_join_shut_down_and_are_removed()
    {
        _scene.Do(id => new TopologyCommand.AddNode(id, Record(5), []));
        Assert.Equal(["Node 7005 joined."], News());
        _scene.Absent[Member(5)] = "left";
        Assert.Equal(["Node 7005 shut down."], News());
        _scene.Do(id => new TopologyCommand.RemoveNode(id, Member(5), 0));
        _scene.Absent.Clear();
        Assert.Equal(["Node 7005 was removed."], News());
    }

    [Fact]
    public void The_leader_the_majority_and_damage_are_told_once()
    {
        Assert.Equal(["Node 7002 is the Raft leader."], News(moment => moment with { Leader = Member(2) }));
        Assert.Equal(["Node 7001 lost the majority of the Raft voters."], News(moment => moment with { HasMajority = false }));
        Assert.Equal(["Node 7001 reaches a majority of the Raft voters again."], News(moment => moment with { Leader = Member(2) }));
        Assert.Equal(["Node 7001: The store is damaged."], News(moment => moment with { Damage = ["The store is damaged."] }));
        Assert.Empty(News(moment => moment with { Damage = ["The store is damaged."] }));
    }

    [Fact]
    public void A_migration_starts_and_ends()
    {
        _scene.Do(id => new TopologyCommand.BeginMigrations(id, Member(1), [new(Member(4), [new(0, 99)])], 0));
        Assert.Equal(["The migration of 100 slots from 7001 to 7004 started."], News());
        _scene.Do(id => new TopologyCommand.CompleteMigration(id, _scene.Topology.Migrations[0].Id, 1, 0));
        Assert.Equal(["The migration of 100 slots from 7001 to 7004 finished."], News());
    }

    [Fact]
    public void Ranges_that_move_one_after_the_other_make_two_events()
    {
        List<string> news = [];
        foreach (var range in _scene.Topology.Ranges.Ranges.ToList())
        {
            _scene.Do(id => new TopologyCommand.MoveRange(id, range.Id, range.Generation, [.. _scene.Voters, Member(4)]));
            news.AddRange(News());
            _scene.Do(id => new TopologyCommand.RangeCaughtUp(id, range.Id, _scene.Topology.Ranges.Find(range.Id)!.Generation, Member(4)));
            news.AddRange([.. News(), .. News()]);
        }

        Assert.Equal(["Copying ranges of claims to new owners started."], news);
        _now += 5000;
        Assert.Equal(["Copying ranges of claims finished: 2 copies were made."], News());
    }

    [Fact]
    public void Only_the_newest_events_are_kept()
    {
        for (var flap = 0; flap < Timeline.Capacity; flap++)
        {
            _scene.Absent[Member(4)] = "suspect";
            News();
            _scene.Absent.Clear();
            News();
        }

        Assert.Equal(Timeline.Capacity, _timeline.Events.Count);
        Assert.Equal(new(_now, "info", "127.0.0.1:7004", "Node 127.0.0.1:7004 answers again."), _timeline.Events[0]);
    }

    /// <summary>Lets a second pass; the new events, oldest first and without the host.</summary>
    private List<string> News(Func<Moment, Moment>? change = null)
    {
        var (known, moment) = (_timeline.Events, _scene.At(_now += 1000));
        _timeline.Observe(change?.Invoke(moment) ?? moment);
        return [.. _timeline.Events.Except(known).Reverse().Select(news => news.Text.Replace("127.0.0.1:", "", StringComparison.Ordinal))];
    }
}
