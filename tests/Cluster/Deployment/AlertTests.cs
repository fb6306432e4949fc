using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Deployment;

[Interop]
[Collection(Exclusive.Name)] // Its tool needs a core for itself, or it misses its deadline.
public sealed class AlertTests
{
    [Fact]
    public async Task Each_alert_fires_and_is_silent_when_healthy() =>
        (await Tool.RunAsync("promtool", "test", "rules", ReferenceDeployment.Shipped("prometheus/alerts_test.yml"))).Ok();
}
