using Xunit;

namespace Trefoil.Cluster.Sharing;

/// <summary>
/// The base of functional tests that stop no node and change no setting. They run in turn on the same clusters. Each
/// begins without keys, and names its own databases and subjects.
/// </summary>
[Collection(Name)]
public abstract class SharedClusterTest(SharedClusters clusters) : IAsyncLifetime
{
    private const string Name = "Trefoil.Cluster.Sharing.SharedClusterTest";

    protected SharedClusters Clusters => clusters;

    /// <summary>An empty folder that is deleted after the test.</summary>
    protected string Scratch { get; } = Directory.CreateTempSubdirectory("trefoil-test-").FullName;

    public async ValueTask InitializeAsync() => await clusters.FlushAsync();

    public ValueTask DisposeAsync()
    {
        Directory.Delete(Scratch, recursive: true);
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }

    [CollectionDefinition(Name)]
    public sealed class Definition : ICollectionFixture<SharedClusters>;
}
