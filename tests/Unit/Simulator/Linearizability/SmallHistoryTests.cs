using Trefoil.Primitives;
using Trefoil.Simulator.Linearizability;
using Xunit;

namespace Trefoil.Unit.Simulator.Linearizability;

/// <summary>The checker against a search of every order, on random histories short enough for that.</summary>
public sealed class SmallHistoryTests
{
    [Fact]
    public void The_verdict_is_that_of_trying_every_order()
    {
        var linearizable = 0;
        for (var seed = 1UL; seed <= 3000; seed++)
        {
            var random = new Prng(seed);
            var history = Enumerable.Range(0, 2 + random.Below(6)).Select(client => Draw(random, client)).ToList();
            var expected = HasOrder(history, null);
            var verdict = RegisterChecker.Check(history, new CheckLimits());

            Assert.True(expected ? verdict is Verdict.Linearizable : verdict is Verdict.Violation, $"seed {seed}");
            linearizable += expected ? 1 : 0;
        }

        Assert.InRange(linearizable, 300, 2700);
    }

    /// <summary>Calls are at even times and returns at odd ones, so there are no ties.</summary>
    private static RegisterOperation Draw(Prng random, int client)
    {
        var call = 2L * random.Below(10);
        var end = call + 1 + (2 * random.Below(5));
        var outcome = random.Chance(0.2) ? RegisterOutcome.Unknown : RegisterOutcome.Done;
        long value = random.Below(3);
        return random.Below(3) switch
        {
            0 => new(client, RegisterAction.Read, null, value == 0 ? null : value, outcome, call, end),
            1 => new(client, RegisterAction.Write, null, value, outcome, call, end),
            _ => new(
                client, RegisterAction.CompareAndSet, random.Below(3), value,
                random.Chance(0.4) ? RegisterOutcome.Mismatched : outcome, call, end),
        };
    }

    /// <summary>An operation without an answer may take effect at any time after its call, or never.</summary>
    private static bool HasOrder(List<RegisterOperation> left, long? value)
    {
        var answered = left.Where(each => each.Outcome != RegisterOutcome.Unknown).ToList();
        return answered.Count == 0 || left.Where(next => answered.All(other => other.Return > next.Call)).Any(next =>
        {
            List<RegisterOperation> rest = [.. left.Where(other => other.Client != next.Client)];
            return next switch
            {
                { Action: RegisterAction.Read } => next.Value == value && HasOrder(rest, value),
                { Action: RegisterAction.Write } => HasOrder(rest, next.Value),
                { Outcome: RegisterOutcome.Mismatched } => next.Expected != value && HasOrder(rest, value),
                _ => next.Expected == value && HasOrder(rest, next.Value),
            };
        });
    }
}
