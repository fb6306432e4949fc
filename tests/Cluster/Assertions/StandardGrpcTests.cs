using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Sharing;
using Xunit;

namespace Trefoil.Cluster.Assertions;

[Interop]
public sealed class StandardGrpcTests(SharedClusters clusters) : SharedClusterTest(clusters)
{
    [Fact]
    public async Task A_python_client_finds_the_services_by_reflection_and_checks_their_health()
    {
        const string Services = "grpc.health.v1.Health grpc.reflection.v1.ServerReflection "
            + "grpc.reflection.v1alpha.ServerReflection stemedb.sync.v1.SyncService "
            + "trefoil.barriers.v1.Barriers trefoil.checkpoints.v1.Checkpoints trefoil.conditions.v1.Conditions "
            + "trefoil.overview.v1.Overview "
            + "trefoil.timeseries.v1.PointService trefoil.timeseries.v1.Questions";
        var script = Path.Combine(AppContext.BaseDirectory, "Scripts", "grpc_standard_client.py");
        var expected = $"""
            v1 {Services}
            v1alpha {Services}
            node status: SERVING
            sync status: SERVING
            other NOT_FOUND
            watch status: SERVING
            ping 16

            """.ReplaceLineEndings("\n");

        // The models add their services one after another while the node starts.
        await Eventually.Equals("the script's output", expected, RunAsync, TimeSpan.FromSeconds(30));

        async Task<string> RunAsync()
        {
            var result = await Tool.RunAsync("/usr/bin/python3", [script, $"{Clusters.Replica.Rpc.Port}"]);
            return result.ExitCode == 0 ? result.Output : result.Error;
        }
    }
}
