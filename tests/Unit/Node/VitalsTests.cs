using Trefoil.Http;
using Trefoil.Node.Context;
using Xunit;

namespace Trefoil.Unit.Node;

public sealed class VitalsTests
{
    [Theory]
    [InlineData(0, 0, 0.000_001)]
    [InlineData(9, 0, 0.000_001)]
    [InlineData(11, 0.01, 0.025)]
    [InlineData(1000, 0.024, 0.025)]
    public void The_p99_includes_waits_if_more_than_one_request_in_a_hundred_waited(int waited, double low, double high)
    {
        var (ran, waits) = (new Timings(), new Timings());
        ran.Record(TimeSpan.FromMicroseconds(1), 1000);
        waits.Record(TimeSpan.FromMilliseconds(20), waited);

        var load = ModelLoad.Of(2, [.. ran.Read().Select(each => each.Count)], [.. waits.Read().Select(each => each.Count)]);

        Assert.Equal(500, load.PerSecond);
        Assert.InRange(load.P99Seconds!.Value, low, high);
    }

    [Fact]
    public void Ten_minutes_of_samples_are_kept_oldest_first()
    {
        var (vitals, idle) = (new Vitals(), new ModelLoad(0, null));
        for (var time = 2000; time <= 660_000; time += 2000)
        {
            vitals.Add(new(time, idle, idle, idle, 0, 0, 0, 0));
        }

        Assert.Equal(62_000, vitals.Since(0)[0].Time);
        Assert.Equal([658_000, 660_000], vitals.Since(656_000).Select(sample => sample.Time));
    }
}
