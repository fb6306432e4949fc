using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Backup;

/// <summary>Three nodes are lost for good, and come back from an S3 server that had an outage.</summary>
[Interop]
public sealed class S3DisasterTests
{
    /// <summary>More than the 1000 names of one page of a listing.</summary>
    private const int Leftovers = 1001;

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public Task A_lost_cluster_is_restored_into_one_node() => RunAsync(nodes: 1, bulkKeys: 400);

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public Task A_lost_cluster_is_restored_into_six_nodes() => RunAsync(nodes: 6, bulkKeys: 10_000);

    private static async Task RunAsync(int nodes, int bulkKeys)
    {
        await using var s3 = await S3Server.StartAsync();
        using var repository = new TestRepository(s3);
        await using var disaster = new Disaster(repository);
        var littering = LitterAsync(repository);
        await using (var source = await Site.StartAsync(3))
        {
            await littering;
            await disaster.RunAsync(source, bulkKeys, movesSlots: true);
        }

        var recovery = new Recovery(repository, disaster);
        if (nodes > 1)
        {
            await using var target = await StartTargetAsync();
            await recovery.MeetDamageAsync(target);
            await recovery.RestoreBackupAsync(target);
        }

        var digests = await recovery.RestoreUntilAsync(StartTargetAsync);
        if (nodes > 1)
        {
            Assert.Equal(digests, await recovery.DrillAsync(nodes: 1));
        }

        Assert.InRange(await recovery.PruneAsync(), Leftovers, int.MaxValue);

        Task<Site> StartTargetAsync() => Site.StartAsync(nodes, null, "--sharded");
    }

    /// <summary>Chunks as an interrupted backup leaves them. They sort first, so all others are on a later page.</summary>
    private static Task LitterAsync(TestRepository repository) => Parallel.ForAsync(
        0, Leftovers, new ParallelOptions { MaxDegreeOfParallelism = 8 },
        async (n, cancellation) => await repository.Store.CreateAsync($"chunks/00/{n:x64}", new byte[1], cancellation));
}
