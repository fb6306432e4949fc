using Trefoil.Assertions.Cluster;
using Trefoil.Replication;
using Trefoil.Replication.Quorums;
using Xunit;
using static Trefoil.Unit.Replication.ReplicaBench;

namespace Trefoil.Unit.Replication;

/// <summary>A managed cluster acknowledges nothing on one copy, in any data model.</summary>
public sealed class MinCopiesTests
{
    private static readonly ReplicationError Down = new ReplicationError.Network("down");

    [Fact]
    public void A_primary_promoted_alone_serves_once_a_second_member_is_committed()
    {
        var bench = Elected(0);
        Assert.Equal((false, 0UL), (bench.Nodes[0].Status().Serving, bench.Acked(0)));

        bench.SetReplicaSet(0, 1);
        var lsn = bench.Write(0);
        bench.Pass(100);

        Assert.Equal((true, lsn), (bench.Nodes[0].Status().Serving, bench.Acked(0)));
    }

    [Fact]
    public void A_primary_that_hears_no_replica_holds_writes_and_keeps_its_successors()
    {
        var bench = Elected(0, 1, 2);
        bench.Loses = (from, _, _) => from != 0;
        var lsn = bench.Write(0);
        bench.Pass(6000);

        Assert.Empty(bench.Take<ReplicaEffect.Propose>(0));
        Assert.Equal((true, lsn - 1), (bench.Nodes[0].Status().LacksCopies, bench.Acked(0)));
    }

    [Fact]
    public void A_standby_leaves_the_set_and_returns_when_it_is_the_only_second_copy()
    {
        var bench = Elected(0, 1, 2);
        bench.Commit(view => view with { Standbys = [Id(1)] });
        bench.Pass(200);
        Assert.Equal([Id(0), Id(2)], bench.Take<ReplicaEffect.Propose>(0)[0].Set);

        bench.SetReplicaSet(0, 2);
        bench.Loses = (from, _, _) => from == 2;
        bench.Pass(2000);
        Assert.Equal([Id(0), Id(1)], bench.Take<ReplicaEffect.Propose>(0)[0].Set);
    }

    [Fact]
    public void A_primary_that_is_a_standby_hands_over_to_a_member_that_is_not()
    {
        var bench = Elected(0, 1, 2);
        bench.Commit(view => view with { Standbys = [Id(0), Id(1)] });
        bench.Pass(300);

        Assert.Equal(Id(2), Assert.Single(bench.Take<ReplicaEffect.ProposeHandOver>(0)).To);
    }

    [Theory]
    [InlineData(AckLevel.Local)]
    [InlineData(AckLevel.Quorum)]
    [InlineData(AckLevel.All)]
    internal void A_claim_with_one_owner_waits_for_a_second_node(AckLevel level)
    {
        var write = new QuorumWrite(Id(0), [Id(0)], [], AckLevels.PolicyOf(level)) { MinCopies = 2 };
        write.Answered(Id(0), null);
        Assert.False(write.IsEnough);

        write.Answered(Id(1), null);
        Assert.True(write.IsEnough);
    }

    [Theory]
    [InlineData(Consistency.Any, false)]
    [InlineData(Consistency.Quorum, false)]
    [InlineData(Consistency.Quorum, true)]
    internal void A_point_with_one_owner_depends_on_the_joining_node(Consistency level, bool isStored)
    {
        var write = new QuorumWrite(Id(0), [Id(0)], [Id(1)], WritePolicy.OfPoints(level)) { MinCopies = 2 };

        Assert.Equal(isStored, DecidedByLast(write, null, isStored ? null : Down).IsQuorumReached);
    }

    [Fact]
    public void An_awaited_owner_delays_a_point_but_its_failure_does_not_fail_it()
    {
        var write = new QuorumWrite(Id(0), [Id(0), Id(1), Id(2)], [], WritePolicy.PointsQuorum)
        {
            Awaited = [Id(2)],
        };

        Assert.True(DecidedByLast(write, null, null, Down).IsQuorumReached);
    }

    [Fact]
    public void An_awaited_owner_that_stalls_delays_a_point_no_longer()
    {
        var write = new QuorumWrite(Id(0), [Id(0), Id(1)], [], WritePolicy.PointsOne) { Awaited = [Id(1)] };
        write.AskAll();
        write.Answered(Id(0), null);
        Assert.Null(write.TakeResult());

        write.Stall(Id(1));

        Assert.True(write.TakeResult()?.IsQuorumReached);
    }

    private static ReplicationResult DecidedByLast(QuorumWrite write, params ReplicationError?[] answers)
    {
        write.AskAll();
        foreach (var (node, error) in answers.Index())
        {
            Assert.Null(write.TakeResult());
            write.Answered(Id(node), error);
        }

        return Assert.IsType<ReplicationResult>(write.TakeResult());
    }

    private static ReplicaBench Elected(params int[] set)
    {
        var bench = new ReplicaBench(3);
        bench.Commit(view => view with { MinCopies = 2 });
        bench.Elect(0, set);
        bench.Pass(200);
        return bench;
    }
}
