using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Deploy;

[Interop]
public sealed class WorkflowTests
{
    [Fact]
    public async Task Actionlint_accepts_the_workflow() =>
        (await Tool.RunAsync("actionlint", DeployFiles.PathOf("../.github/workflows/ci.yml"))).Ok();
}
