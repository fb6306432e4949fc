using Trefoil.Node.Configuration;
using Trefoil.Node.Lifetime;
using Trefoil.Node.Recovery;
using Trefoil.Storage.Ordered;
using Xunit;

namespace Trefoil.Unit.Node;

public sealed class DamageReportsTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("trefoil-damage-");

    /// <summary>A node waits ten minutes before it tries a failed repair again.</summary>
    [Fact]
    public void Damage_that_a_read_meets_during_the_start_is_no_failed_repair()
    {
        var config = new NodeConfig { DataDir = _directory.FullName };
        var start = new DamageReports(config);

        start.Notice(ModelStore.Points, new OrderedStoreFailure("Corruption", isCorruption: true));

        Assert.True(start.Any);
        Assert.False(start.HasFailedRepair);
        Assert.True(new DamageReports(config).HasFailedRepair);
    }

    public void Dispose() => _directory.Delete(recursive: true);
}
