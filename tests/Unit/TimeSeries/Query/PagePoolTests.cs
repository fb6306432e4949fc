using Trefoil.TimeSeries.Query;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Query;

public sealed class PagePoolTests
{
    [Fact]
    public void Only_so_many_pages_of_a_finished_query_are_kept_as_the_limit_allows()
    {
        var pool = new PagePool<long>(TimeProvider.System, mostFreeBytes: 3 * PagePool<long>.PageItems * sizeof(long));
        var first = RentTen();
        first.ForEach(page => page[0] = 1);
        first.ForEach(pool.Return);

        var second = RentTen();

        Assert.Equal(3, second.Intersect(first).Count());
        Assert.All(second, page => Assert.Equal(0, page[0]));

        List<long[]> RentTen() => [.. Enumerable.Range(0, 10).Select(_ => pool.Rent())];
    }
}
