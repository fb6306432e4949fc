using Trefoil.Node.Observability;
using Xunit;

namespace Trefoil.Unit.Node;

public sealed class VitalsTests
{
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
