using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Verbs;

/// <summary>Two primaries with all models. Key b is on node 1, and key a on node 2.</summary>
public sealed class TwoNodes : IAsyncLifetime
{
    internal LocalCluster Cluster { get; private set; } = null!;

    internal string Scratch { get; } = Directory.CreateTempSubdirectory("trefoil-verbs-").FullName;

    internal string Address(int node) => $"127.0.0.1:{Cluster.Resp(node)}";

    public async ValueTask InitializeAsync() => Cluster = await LocalCluster.WithAllModelsAsync(2, LocalCluster.Steady);

    public ValueTask DisposeAsync()
    {
        Directory.Delete(Scratch, recursive: true);
        return Cluster.DisposeAsync();
    }
}
