using Trefoil.Cluster.Backup;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Standby;

/// <summary>What CONFIG SET has shared in a cluster goes along with its data.</summary>
public sealed class CarriedSettingsTests
{
    private static readonly string[] Names = ["notify-keyspace-events", "maxmemory", "maxmemory-policy", "timeout", "save"];

    [Fact]
    public async Task Shared_settings_reach_a_standby_outlast_a_switchover_and_are_restored()
    {
        var (east, west) = await Region.StartPairAsync(2, 2, "--timeout", "500", "--timeseries", "false");
        await using var first = east;
        await using var second = west;
        await SetAsync(west.Site, "timeout", "600");
        await SetAsync(east.Site, "notify-keyspace-events", "AKE", "maxmemory", "100mb", "save", "");
        east.Archive();
        await west.Follow(east).SaysAsync("Following");
        await SetAsync(east.Site, "maxmemory-policy", "allkeys-lru");

        // The standby's own timeout is reset, and the lower limit of memory waits until it is active.
        await ExpectAsync(west.Site, "AKE|0|allkeys-lru|500|");
        (await west.TakeOverAsync(east)).Ok();
        await ExpectAsync(west.Site, "AKE|104857600|allkeys-lru|500|");

        await SetAsync(west.Site, "maxmemory", "200mb", "notify-keyspace-events", "");
        await west.Archive().SaysAsync("is complete");
        east.Follow(west);
        await ExpectAsync(east.Site, "|209715200|allkeys-lru|500|");

        await using var target = await Site.StartAsync(1, null, "--notify-keyspace-events", "AK");
        (await west.BackupAsync("restore", target.Options)).Ok();
        await ExpectAsync(target, "|209715200|allkeys-lru|0|");
    }

    /// <summary>As an application does it, because a local connection changes one node.</summary>
    private static Task SetAsync(Site site, params string[] pairs) => Eventually.Equals(
        "CONFIG SET", "OK",
        async () => (await site.CallThroughAsync(site.Running.First(), ["CONFIG", "SET", .. pairs])).Text ?? "",
        Site.Deadline);

    private static Task ExpectAsync(Site site, string values) => Task.WhenAll(site.Running.Select(node =>
        Eventually.Equals($"the settings of {node.Address}", values, async () =>
        {
            await using var connection = await node.ConnectLocalAsync();
            var replies = await Task.WhenAll(Names.Select(name => connection.SendAsync(["CONFIG", "GET", name])));
            return string.Join('|', replies.Select(reply => reply.Items![1].Text));
        }, Site.Deadline / 3)));
}
