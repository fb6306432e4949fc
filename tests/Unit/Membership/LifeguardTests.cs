using Trefoil.Consensus.Membership;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Membership;

/// <summary>Some members stall again and again. The test's output counts the false deaths.</summary>
public sealed class LifeguardTests(ITestOutputHelper output)
{
    private static readonly int[] Gaps = [1, 64];

    [Theory]
    [Trait(Soak.Trait, "yes")]
    [InlineData(10, 3)]
    [InlineData(30, 8)]
    [Slow]
    public void Members_whose_traffic_stalls_cause_a_tenth_of_the_false_deaths(int members, int slow)
    {
        int[] stalls = members == 10 || Soak.IsOn ? [2048, 4096, 8192, 16384, 32768] : [8192];
        var (without, with) = (Count(usesLifeguard: false), Count(usesLifeguard: true));
        output.WriteLine($"{members} members, {slow} slow: {without} false deaths without Lifeguard, {with} with it");

        Assert.InRange(without, 100, int.MaxValue);
        Assert.InRange(with, 0, without / 10);

        int Count(bool usesLifeguard) => (
            from stall in stalls
            from gap in Gaps
            from seed in Enumerable.Range(1, Soak.Times(1, 3))
            from dead in Deaths(members, slow, stall, gap, isPaused: false, usesLifeguard, seed)
            where dead >= slow
            select dead).Count();
    }

    [Fact]
    public void Paused_processes_cause_no_false_death()
    {
        var deaths = Deaths(10, slow: 3, stall: 16384, gap: 64, isPaused: true, usesLifeguard: true, seed: 1);

        Assert.Equal([0, 1, 2], deaths.Distinct().Order());
    }

    /// <summary>The member in each report of a death by anyone in three minutes. The first ones are slow.</summary>
    private static List<int> Deaths(
        int members, int slow, int stall, int gap, bool isPaused, bool usesLifeguard, int seed)
    {
        var network = SwimNetwork.Of(members, SwimConfig.Lan with { UsesLifeguard = usesLifeguard }, (ulong)seed);
        for (network.RunFor(TimeSpan.FromSeconds(10)); network.Now < TimeSpan.FromSeconds(190);)
        {
            for (var index = 0; index < slow; index++)
            {
                network.Stall(index, TimeSpan.FromMilliseconds(stall), isPaused);
            }

            network.RunFor(TimeSpan.FromMilliseconds(stall + gap));
        }

        return [.. network.Events.Select(each => each.Event).OfType<SwimEvent.Failed>()
            .Select(failed => (int)failed.Member.Id.Low - 1)];
    }
}
