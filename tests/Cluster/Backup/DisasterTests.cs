using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Security;
using Xunit;

namespace Trefoil.Cluster.Backup;

/// <summary>Three nodes are lost for good, and come back from a directory.</summary>
public sealed class DisasterTests
{
    [Fact]
    public async Task A_lost_cluster_is_restored_into_one_node()
    {
        using var repository = new TestRepository();
        await using var disaster = new Disaster(repository);
        await using (var source = await Site.StartAsync(3))
        {
            await disaster.RunAsync(source, bulkKeys: 400, movesSlots: false);
        }

        var recovery = new Recovery(repository, disaster);
        await recovery.MeetShardedTargetAsync();
        await using (var target = await Site.StartAsync(1))
        {
            await recovery.MeetDamageAsync(target);
            await recovery.RestoreBackupAsync(target);
        }

        Assert.Equal(await recovery.RestoreUntilAsync(() => Site.StartAsync(1)), await recovery.DrillAsync(nodes: 1));
        await recovery.PruneAsync();
    }

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task A_secured_cluster_with_a_shard_per_machine_is_restored_into_other_sizes()
    {
        using var certs = await PeerCerts.CreateAsync();
        using var repository = new TestRepository();
        await using var disaster = new Disaster(repository);
        await using (var source = await Site.StartAsync(3, certs, "--shards", "auto"))
        {
            await disaster.RunAsync(source, bulkKeys: 10_000, movesSlots: true);
        }

        var recovery = new Recovery(repository, disaster);
        await using (var target = await Site.StartAsync(1, certs))
        {
            await recovery.RestoreBackupAsync(target);
        }

        await recovery.RestoreUntilAsync(() => Site.StartAsync(5, certs, "--shards", "auto"));
    }

    [Theory]
    [InlineData(6, false)]
    [InlineData(3, true)]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task A_lost_cluster_is_restored_into_several_nodes(int nodes, bool isSecured)
    {
        using var certs = isSecured ? await PeerCerts.CreateAsync() : null;
        using var repository = new TestRepository();
        await using var disaster = new Disaster(repository);
        await using (var source = await Site.StartAsync(3, certs))
        {
            await disaster.RunAsync(source, bulkKeys: 10_000, movesSlots: true);
        }

        var recovery = new Recovery(repository, disaster);
        await using (var target = await StartTargetAsync())
        {
            await recovery.RestoreBackupAsync(target);
        }

        Assert.Equal(await recovery.RestoreUntilAsync(StartTargetAsync), await recovery.DrillAsync(nodes: 3));
        await using (var target = await Site.StartAsync(1, certs))
        {
            await recovery.RestoreLatestAsync(target);
        }

        Task<Site> StartTargetAsync() => Site.StartAsync(nodes, certs, "--sharded");
    }
}
