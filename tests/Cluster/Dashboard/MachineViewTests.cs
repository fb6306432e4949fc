using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Dashboard;

[Interop]
public sealed class MachineViewTests
{
    [Fact]
    public async Task With_a_shard_per_machine_each_node_is_one_card_that_lists_its_copies()
    {
        await using var cluster = new BrowserCluster { Flags = ["--shards", "auto"] };
        await cluster.InitializeAsync();

        var failure = await cluster.RunAsync("machines.mjs", "showsMachinesFirst");
        Assert.True(failure.Length == 0, failure);
    }
}
