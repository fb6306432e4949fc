using Trefoil.Backup.Standby;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Unit.Backup.Standby;

public sealed class SwitchoverRulesTests
{
    private const ulong LastGeneration = 16;

    private static readonly ClusterId[] Ids = [new(0, 1), new(0, 2)];

    /// <summary>Any number of commands run in both directions. Each may have read either role at any earlier time, may
    /// lift the seal instead of handing over, and may die after any step.</summary>
    [Fact]
    public void No_order_of_steps_makes_two_clusters_active_and_every_state_can_be_finished()
    {
        List<ClusterRole>[] start = [[ClusterRole.Initial], [new(RoleKind.Standby, 2, Ids[0])]];
        var (waiting, states) = (new Stack<List<ClusterRole>[]>([start]), 0);
        for (; waiting.TryPop(out var histories); states++)
        {
            ClusterRole[] now = [histories[0][^1], histories[1][^1]];
            Assert.False(now[0].IsActive && now[1].IsActive);
            Assert.True(Finishes(now, from: 0) || Finishes(now, from: 1));
            foreach (var (side, next) in Accepted(histories).Where(change => change.Next.Generation <= LastGeneration))
            {
                List<ClusterRole>[] after = [.. histories];
                after[side] = [.. histories[side], next];
                waiting.Push(after);
            }
        }

        Assert.InRange(states, 100, 100_000);
    }

    [Fact]
    public void A_role_survives_its_setting_and_only_the_current_generation_changes_it()
    {
        var standby = new ClusterRole(RoleKind.Standby, 2, Ids[0])
        {
            Backup = "20270101T000000Z",
            KeysFrom = (new(3, 4), 5, 6),
            Segment = 7,
            Applied = new(8, 0, 9, 10),
            Problem = "two words",
        };
        Assert.Equal((1UL, standby), ClusterRole.Parse(standby.Encode(1)));
        Assert.Equal(8, standby.Applied.AllMs);
        Assert.Null(ClusterRole.Parse(standby.Encode(1).Replace("1 3 2", "1 4 2", StringComparison.Ordinal)));
        Assert.Null(ClusterRole.Parse("0 0"));

        var topology =
            Topology.Empty with { Settings = [new(FeatureLevel.Key, "5"), new(ClusterRole.Key, standby.Encode(1))] };
        Assert.Null(ProblemOf(standby with { Segment = 8 }, basedOn: 2));
        Assert.Null(ProblemOf(standby.Become(RoleKind.Active, Ids[0]), basedOn: 2));
        Assert.Equal(ClusterRole.Conflict, ProblemOf(standby with { Segment = 6 }, basedOn: 2));
        Assert.Equal(ClusterRole.Conflict, ProblemOf(standby with { Kind = RoleKind.Active }, basedOn: 2));
        Assert.Equal(ClusterRole.Conflict, ProblemOf(standby, basedOn: 1));

        string? ProblemOf(ClusterRole next, ulong basedOn) =>
            ClusterRole.ProblemOf(topology, new(default, ClusterRole.Key, next.Encode(basedOn)));
    }

    private static IEnumerable<(int Side, ClusterRole Next)> Accepted(List<ClusterRole>[] histories) =>
    (
        from source in Enumerable.Range(0, 2)
        from own in histories[source]
        from other in histories[1 - source]
        from change in Changes(source, own, other)
        where histories[change.Side][^1].MayBecome(change.Next, (change.Side == source ? own : other).Generation)
        select change).Distinct();

    private static (int Side, ClusterRole Next)[] Changes(int source, ClusterRole from, ClusterRole to) =>
        SwitchoverRules.Next(Ids[source], from, Ids[1 - source], to) switch
        {
            SwitchStep.Seal => [(source, SwitchoverRules.Sealed(from, Ids[1 - source]))],
            SwitchStep.HandOver => [(source, SwitchoverRules.HandedOver(from, to)), (source, SwitchoverRules.Unsealed(from))],
            SwitchStep.Activate => [(1 - source, SwitchoverRules.Activated(from, to))],
            _ => [],
        };

    private static bool Finishes(ClusterRole[] start, int from)
    {
        ClusterRole[] roles = [.. start];
        while (Changes(from, roles[from], roles[1 - from]) is [var (side, next), ..])
        {
            roles[side] = next;
        }

        return SwitchoverRules.Next(Ids[from], roles[from], Ids[1 - from], roles[1 - from]) == SwitchStep.Done;
    }
}
