using Trefoil.Assertions.Service;
using Xunit;

namespace Trefoil.Unit.Assertions.Http;

public sealed class ArrivalTimesTests
{
    [Fact]
    public void An_arrival_never_counts_as_stored_before_it_was()
    {
        var times = new ArrivalTimes();
        foreach (var (ms, arrival) in ((long, ulong)[])[(1000, 5), (2000, 6), (3000, 7), (25_000, 8)])
        {
            times.Note(ms, arrival);
        }

        Assert.Equal([0UL, 5, 5, 7, 7, 8], ((long[])[999, 1000, 2999, 3000, 24_999, 25_000]).Select(times.StoredBy));
    }

    [Fact]
    public void Old_steps_are_forgotten_but_not_the_start()
    {
        var times = new ArrivalTimes();
        for (var step = 1; step <= 10_000; step++)
        {
            times.Note(step * 10_000L, (ulong)step);
        }

        Assert.Equal((1UL, 9000UL), (times.StoredBy(1000 * 10_000L), times.StoredBy(9000 * 10_000L)));
    }
}
