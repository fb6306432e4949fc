using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Deployment;

[Interop]
public sealed class AlertTests
{
    [Fact]
    public async Task Each_alert_fires_and_is_silent_when_healthy() => (await Tool.RunLongAsync(
        "promtool", "test", "rules", ReferenceDeployment.Shipped("prometheus/alerts_test.yml"))).Ok();
}
