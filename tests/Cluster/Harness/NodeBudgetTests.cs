using Xunit;

namespace Trefoil.Cluster.Harness;

public sealed class NodeBudgetTests
{
    private readonly NodeBudget _budget = new(6);

    [Fact]
    public async Task A_large_cluster_waits_for_room_and_is_not_overtaken()
    {
        var first = await _budget.TakeAsync("a", 3);
        var large = _budget.TakeAsync("b", 24);
        var small = _budget.TakeAsync("c", 1);
        Assert.Equal((false, false), (large.IsCompleted, small.IsCompleted));

        first.Dispose();
        Assert.Equal((true, false), (large.IsCompleted, small.IsCompleted));

        (await large).Dispose();
        Assert.True(small.IsCompleted);
    }

    [Fact]
    public void Only_a_test_that_has_nodes_may_exceed_the_budget() => Assert.Equal(
        [true, true, false, true],
        ((string[])["a", "b", "c", "a"]).Select(owner => _budget.TakeAsync(owner, 3).IsCompleted).ToList());
}
