using Trefoil.Assertions.Http;
using Xunit;

namespace Trefoil.Unit.Assertions.Http;

public sealed class FeedPositionTests
{
    [Theory]
    [InlineData(7, 7, 40)]
    [InlineData(7, 9, 0)]
    [InlineData(0, 9, 40)]
    [InlineData(7, 0, 40)]
    public void A_position_in_another_store_of_its_node_replays_the_history(ulong named, ulong store, ulong after)
    {
        var position = new FeedPosition(LoneService.Self, After: 40, SentThroughMs: 5, ReplayEnd: 0, Store: named);

        var resolved = FeedPosition.Read(position.ToString())!.Value.Resolved(last: 100, store);

        Assert.Equal(position with { After = after, ReplayEnd = after == 0 ? 100ul : 0, Store = store }, resolved);
    }
}
