using Trefoil.Replication;
using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Unit.Replication;

/// <summary>Promises keep reads fresh, and replicas report a missing primary (correctness.md, 3).</summary>
public sealed class PromiseTests
{
    [Fact]
    public void An_idle_primary_always_has_promises_and_needs_only_a_quorum_of_them()
    {
        var bench = Settled();
        bench.Loses = (from, to, _) => from == 2 || to == 2;
        for (var step = 0; step < 50; step++)
        {
            bench.Pass(20);
            Assert.InRange(PromisedUntil(bench), bench.Now, bench.Now + FailoverTimes.Promise);
        }

        Assert.Empty(bench.Take<ReplicaEffect.Unpromised>(0));
    }

    [Fact]
    public void Lapsed_promises_depose_nobody_and_the_leader_is_asked_instead()
    {
        var bench = Settled();
        bench.Loses = (_, _, _) => true;
        bench.Pass(300);

        Assert.True(PromisedUntil(bench) < bench.Now);
        Assert.NotEmpty(bench.Take<ReplicaEffect.Unpromised>(0));
        Assert.True(bench.Nodes[0].Status().Serving);
        Assert.Empty(bench.Take<ReplicaEffect.Missed>(1));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_replica_reports_to_an_election_only_after_its_promise_even_if_it_restarts(bool restarts)
    {
        var bench = Settled();
        var relied = PromisedUntil(bench);
        if (restarts)
        {
            bench.Boot(1, bench.Shown);
            Enable(bench, 1);
        }

        bench.Commit(view => view with { IsElecting = true }, 1);
        for (bench.Settle(); !bench.Nodes[1].Status().Fenced; bench.Pass(20))
        {
            Assert.True(bench.Now < relied + (2 * FailoverTimes.PromiseKept));
        }

        Assert.True(bench.Now > relied);
    }

    [Fact]
    public void A_hand_over_waits_for_no_promise()
    {
        var bench = Settled();
        bench.Commit(view => view with { IsElecting = true, HasCandidate = true });
        bench.Settle();

        Assert.All(bench.Nodes, node => Assert.True(node.Status().Fenced));
    }

    [Fact]
    public void A_primary_is_missed_at_once_if_it_refuses_and_after_900_ms_if_it_is_silent()
    {
        var bench = Settled();
        bench.Loses = (_, _, _) => true;
        bench.Hand(1, new ReplicaInput.Unreachable(ReplicaBench.Id(0)));
        Assert.Equal(bench.View.Epoch, Assert.Single(bench.Take<ReplicaEffect.Missed>(1)).Epoch);

        bench.Pass(780);
        Assert.Empty(bench.Take<ReplicaEffect.Missed>(2));
        bench.Pass(240);
        Assert.NotEmpty(bench.Take<ReplicaEffect.Missed>(2));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_primary_hands_over_to_a_preferred_member_unless_it_was_chosen_on_purpose(bool wasChosen)
    {
        var bench = Settled();
        bench.Commit(view => view with { IsElecting = true, HasCandidate = wasChosen });
        bench.Commit(view => view with { IsElecting = false, HasCandidate = false, Preferred = [ReplicaBench.Id(2)] });
        bench.Pass(1000);

        Assert.Equal(wasChosen ? [] : [ReplicaBench.Id(2)],
            bench.Take<ReplicaEffect.ProposeHandOver>(0).Select(each => each.To));
    }

    private static TimeSpan PromisedUntil(ReplicaBench bench) =>
        bench.Effects[0].OfType<ReplicaEffect.Promised>().Last().Until;

    private static void Enable(ReplicaBench bench, int node) =>
        bench.Hand(node, new ReplicaInput.Settings(AckKind.Received));

    private static ReplicaBench Settled()
    {
        var bench = new ReplicaBench(3, new() { UsesPromises = true });
        Array.ForEach([0, 1, 2], node => Enable(bench, node));
        bench.Elect(0, 0, 1, 2);
        bench.Pass(400);
        bench.Logs.ForEach(log => log.Sync());
        bench.Take<ReplicaEffect.Unpromised>(0);
        return bench;
    }
}
