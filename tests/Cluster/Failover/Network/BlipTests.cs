using Trefoil.Cluster.Failover.Clusters;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Failover.Network;

/// <summary>A primary is cut off for a moment, and returns with writes that were never acknowledged.</summary>
[Interop]
[Collection(FaultLane.Name)]
public sealed class BlipTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task The_old_primary_returns_without_a_full_copy_and_outlives_its_successor()
    {
        await using var cluster = await NetworkCluster.ManagedUpAsync();
        var first = await cluster.PrimaryOfAsync(0);
        int[] others = [.. Enumerable.Range(1, 3).Where(node => node != first)];
        await Eventually.Equals("RPUSH", "1", () => Task.FromResult(cluster.Say(first, "RPUSH", "list", "kept")), Deadline);

        // The connection is made first and the links are cut without a pause, so that the write runs under the lease.
        using (var client = cluster.MakeSocket())
        {
            await client.ConnectAsync(NetworkLab.AddressOf(first), 6379, TestContext.Current.CancellationToken);
            await cluster.Lab.CutAsync([first], others);
            await client.SendAsync("RPUSH list lost\r\n"u8.ToArray());
            await Eventually.See(
                "the failover", "another primary", () => Task.FromResult(Primaries(cluster, others)),
                primaries => primaries.Length == 1, Deadline);
        }

        var successor = Primaries(cluster, others)[0];
        await cluster.Lab.HealAsync();
        await Eventually.See(
            "the replica set", "three members", () => Task.FromResult(cluster.Field(successor, "replication", "replica_set")),
            members => members.Split(',').Length == 3, Deadline);
        Assert.Equal("0", cluster.Field(successor, "stats", "sync_full"));

        await cluster.KillAsync(successor);
        int[] survivors = [.. Enumerable.Range(1, 3).Where(node => node != successor)];
        await Eventually.Equals("the list", "kept", () => Task.FromResult(string.Concat(
            Primaries(cluster, survivors).Select(node => cluster.Say(node, "LRANGE", "list", "0", "-1")))), Deadline);
        Assert.Equal("2", cluster.Say(Primaries(cluster, survivors)[0], "RPUSH", "list", "new"));
    }

    private static int[] Primaries(NetworkCluster cluster, int[] among) =>
        [.. among.Where(node => cluster.Field(node, "replication", "role") == "master")];
}
