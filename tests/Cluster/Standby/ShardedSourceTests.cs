using Trefoil.Backup.Keys;
using Trefoil.Backup.Models;
using Trefoil.Cluster.Backup;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Cluster.Standby;

/// <summary>A standby follows a real sharded cluster, while a client writes and slots move.</summary>
public sealed class ShardedSourceTests
{
    private const string Library = "#!lua name=shop\nredis.register_function('greet', function() return 1 end)";

    private const string Script = "redis.call('RPUSH', KEYS[1], 'x'); return redis.call('INCR', KEYS[2])";

    private static readonly string[] OnlyKeys = ["--timeseries", "false", "--assertions", "false"];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public Task A_standby_follows_a_new_shard_and_takes_over() => RunAsync(
        nodes: 1,
        ["--sharded"],
        async (east, west) =>
        {
            await east.Site.AddPrimaryAsync();
            west.Follow(east);
        });

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public Task A_standby_follows_a_rebalance_and_failovers_at_both_sites() => RunAsync(
        nodes: 3,
        ["--shards", "auto"],
        async (east, west) =>
        {
            var growing = east.Site.AddPrimaryAsync();
            await west.Follow(east).SaysAsync("Following");
            await growing;
            for (var round = 0; round < 4; round++)
            {
                var killed = await Task.WhenAll(east.Site.KillPrimaryAsync(), west.Site.KillPrimaryAsync());
                await west.CaughtUpAsync();
                west.Follow(east);
                await SeededNodes.StartAsync(killed.Select(kill => kill.Node));
                await Task.WhenAll(east.Site.SettleAsync(), west.Site.SettleAsync());
            }
        });

    [Fact]
    [Interop]
    [Trait(Soak.Trait, Soak.Only)]
    public Task A_standby_follows_while_redis_cli_moves_slots_back_and_forth() => RunAsync(
        nodes: 1,
        ["--sharded"],
        async (east, west) =>
        {
            await east.Site.AddPrimaryAsync();
            var primaries = await east.Site.PrimariesAsync();
            var ids = await Task.WhenAll(primaries.Select(node => east.Site.CallAsync(node, "CLUSTER", "MYID")));
            for (var round = 0; round < 4; round++)
            {
                west.Follow(east);
                (await Tool.RunLongAsync(
                    "redis-cli", "--cluster", "reshard", primaries[0].Address, "--cluster-from", ids[round % 2],
                    "--cluster-to", ids[1 - (round % 2)], "--cluster-slots", "300", "--cluster-yes")).Ok();
            }
        });

    private static async Task RunAsync(int nodes, string[] sharding, Func<Region, Region, Task> disturb)
    {
        var starting = Site.StartAsync(nodes, null, OnlyKeys);
        await using var east = new Region(await Site.StartAsync(nodes, null, [.. OnlyKeys, .. sharding]));
        await using var west = new Region(await starting);
        Assert.Equal("shop", (await east.Site.Keys.SendAsync("FUNCTION", "LOAD", Library)).Text);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var writing = Task.Run(() => WriteAsync(east.Site, stop.Token), Cancellation);
        try
        {
            east.Archive();
            await west.Follow(east).SaysAsync("Following");
            await disturb(east, west);
        }
        finally
        {
            await stop.CancelAsync();
            await writing;
        }

        await west.CaughtUpAsync();
        var refused = await west.TakeOverAsync(east);
        Assert.Contains(
            "is sharded, so it cannot become a standby. Nothing was changed", refused.Error, StringComparison.Ordinal);
        Assert.True((await east.RoleAsync()).IsActive);

        (await west.StandbyAsync("promote", "--from", east.Location, "--yes")).Ok();
        Assert.Equal(await KeysOfAsync(east), await KeysOfAsync(west));
        Assert.Equal(1, (await west.Site.Keys.SendAsync("FCALL", "greet", "0")).Integer);
        Assert.Equal(1, (await west.Site.Keys.SendAsync("INCR", "promoted")).Integer);
        await Eventually.See(
            "the old source", "sealed", east.RoleAsync, role => role.Kind == RoleKind.Sealed, Site.Deadline);
        await Eventually.See(
            "a write", "refused", () => east.Site.Keys.SendAsync("SET", "late", "1"),
            reply => reply.Text?.StartsWith("READONLY", StringComparison.Ordinal) == true, Site.Deadline);
    }

    /// <summary>Without the libraries, which each shard has for itself.</summary>
    private static async Task<ModelDigest> KeysOfAsync(Region region)
    {
        using var link = region.Link();
        var export = new PartExport(link, new(0, HashSlot.Count - 1), null, new(0), Cancellation);
        await link.TopologyAsync(Cancellation);
        await export.CopyServedAsync();
        Assert.InRange(export.Digest.Items, 10, long.MaxValue);
        return export.Digest;
    }

    /// <summary>A write that is lost or repeated changes the digest.</summary>
    private static async Task WriteAsync(Site site, CancellationToken stop)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        for (var n = 0; !stop.IsCancellationRequested; n++)
        {
            await Task.WhenAll(Enumerable.Range(n % 100 * 5, 5).Select(
                async tag => await site.Keys.SendAsync("EVAL", Script, "2", $"{{{tag}}}list", $"{{{tag}}}count")));
            await pace.WaitForNextTickAsync(CancellationToken.None);
        }
    }
}
