using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Scenarios;

/// <summary>The sample has the production timings. On a busy machine its gateway takes a node for silent, and repeats
/// the claim.</summary>
[Collection(FaultLane.Name)]
public sealed class EmbeddedNodeTests
{
    [Fact]
    public async Task The_sample_runs_two_nodes_in_one_program_and_serves_through_their_gateway()
    {
        var directory = Directory.CreateTempSubdirectory("trefoil-sample-").FullName;
        try
        {
            var run = await Tool.RunAsync(
                "dotnet", Path.Combine(AppContext.BaseDirectory, "Trefoil.EmbeddedNode.dll"), directory, $"{Ports.Take(12)}");

            Assert.Equal("members: 2\nposted: Created\nfound: True\n", run.Ok().Output);
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }
}
