using Trefoil.Gateway.Upstreams;
using Trefoil.Http;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Unit.Gateway.Upstreams;

/// <summary>What decides about retries, hedging, broken nodes and greedy clients, on a clock that only the tests move.</summary>
public sealed class UpstreamTests
{
    private static readonly HostPort[] Nodes = [.. Enumerable.Range(1, 4).Select(i => new HostPort($"node-{i}", 18180))];

    [Fact]
    public void Extra_requests_stay_within_their_share_however_many_fail()
    {
        var (budget, spent) = (new ExtraBudget(share: 0.2, first: 10, most: 1000), 0);
        for (var request = 0; request < 10_000; request++)
        {
            budget.Earn();
            spent += budget.TrySpend() ? 1 : 0;
        }

        Assert.InRange(spent, 2000, 2010);
    }

    [Fact]
    public void After_a_busy_time_all_that_was_under_way_to_a_node_that_dies_can_be_asked_again()
    {
        var budget = new ExtraBudget(share: 0.2, first: 10, most: 1000);
        for (var request = 0; request < 10_000; request++)
        {
            budget.Earn();
        }

        Assert.Equal(1000, Enumerable.Range(0, 5000).Count(_ => budget.TrySpend()));
    }

    [Fact]
    public void The_95th_percentile_is_that_of_the_last_seconds()
    {
        var times = new AnswerTimes();
        for (var i = 1; i <= 99; i++)
        {
            times.Observe(TimeSpan.FromMilliseconds(i), At(0));
        }

        Assert.Null(times.Percentile95(At(0)));
        times.Observe(TimeSpan.FromMilliseconds(100), At(1));
        Assert.InRange(times.Percentile95(At(1))!.Value.TotalMilliseconds, 95, 95 * 1.2);

        for (var i = 0; i < 200; i++)
        {
            times.Observe(TimeSpan.FromMilliseconds(2), At(12));
        }

        Assert.InRange(times.Percentile95(At(21.9))!.Value.TotalMilliseconds, 50, 100 * 1.2); // the slow ones still count
        Assert.InRange(times.Percentile95(At(22.1))!.Value.TotalMilliseconds, 2, 2 * 1.2);
        Assert.Null(times.Percentile95(At(60)));
    }

    [Fact]
    public void A_node_that_fails_three_times_running_is_left_alone_then_tried_once_and_longer_each_time()
    {
        var circuit = new Circuit();
        Fail(circuit, At(0), 2);
        Assert.False(circuit.IsOpen(At(0)));
        Fail(circuit, At(0), 1);
        Assert.True(circuit.IsOpen(At(0.9)));

        Assert.False(circuit.IsOpen(At(1)));
        circuit.Begin();
        Assert.True(circuit.IsOpen(At(1))); // while the trial runs
        circuit.Fail(At(1));
        Assert.True(circuit.IsOpen(At(2.9)));

        circuit.Begin();
        circuit.Succeed();
        Fail(circuit, At(3), 2);
        Assert.False(circuit.IsOpen(At(3)));
    }

    [Fact]
    public void Never_more_than_half_of_the_nodes_are_left_alone()
    {
        var circuits = new Circuits(new Prng(1));
        Fail(circuits.Of(Nodes[0]), At(0), 3);
        Assert.DoesNotContain(Nodes[0], Chosen(circuits));

        foreach (var node in Nodes.Skip(1))
        {
            Fail(circuits.Of(node), At(0), 3);
        }

        Assert.Equal(2, Chosen(circuits).Count);
    }

    [Fact]
    public void Who_is_thought_dead_is_asked_when_nobody_else_is_left()
    {
        var circuits = new Circuits(new Prng(1));
        circuits.Keep(Nodes, dead: [Nodes[0]]);

        Assert.DoesNotContain(Nodes[0], Chosen(circuits));
        Assert.Null(circuits.Choose([Nodes[0]], At(0)));
        Assert.Equal(Nodes[0], circuits.ChooseDead(Nodes));

        circuits.Keep(Nodes, dead: []);
        Assert.Contains(Nodes[0], Chosen(circuits));
        Assert.Null(circuits.ChooseDead(Nodes));
    }

    [Fact]
    public void The_node_with_less_to_do_is_asked_more_often()
    {
        var circuits = new Circuits(new Prng(1));
        for (var i = 0; i < 100; i++)
        {
            circuits.Of(Nodes[0]).Begin();
        }

        var chosen = Enumerable.Range(0, 1000).Count(_ => circuits.Choose(Nodes, At(0)) == Nodes[0]);

        Assert.InRange(chosen, 20, 110); // only when both draws fall on it: 1 of 16
    }

    [Fact]
    public void A_client_may_make_twice_as_many_requests_at_once_as_in_a_second_and_others_do_not_notice()
    {
        var allowances = new RateLimiter(perSecond: 5);
        for (var left = 9; left >= 0; left--)
        {
            var allowance = allowances.Take("greedy", At(0));
            Assert.Equal((true, left), (allowance.IsGranted, allowance.Remaining));
        }

        var refused = allowances.Take("greedy", At(0));
        Assert.False(refused.IsGranted);
        Assert.Equal(0.2, refused.Wait.TotalSeconds, 3);
        Assert.True(allowances.Take("modest", At(0)).IsGranted);
        Assert.True(allowances.Take("greedy", At(0.21)).IsGranted);
        Assert.False(allowances.Take("greedy", At(0.22)).IsGranted);
    }

    private static HashSet<HostPort> Chosen(Circuits circuits) => [.. Enumerable.Range(0, 200).Select(_ => circuits.Choose(Nodes, At(0.5))!.Value)];

    private static void Fail(Circuit circuit, TimeSpan now, int times)
    {
        for (var i = 0; i < times; i++)
        {
            circuit.Begin();
            circuit.Fail(now);
        }
    }

    private static TimeSpan At(double seconds) => TimeSpan.FromSeconds(seconds);
}
