using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Native;

/// <summary>The demo's check, which kills a node, works without .NET and the checkout.</summary>
[Interop]
[Collection(FaultLane.Name)]
public sealed class ArchiveDemoTests : IsolatedArchiveTest
{
    [Fact]
    public async Task The_demo_passes_its_check()
    {
        // It takes the default ports, so it gets a network of its own.
        (await Tool.RunAsync(
            "unshare", "--map-root-user", "--net", "sh", "-c", "ip link set lo up && exec \"$0\" demo --check", Isolated)).Ok();
    }
}
