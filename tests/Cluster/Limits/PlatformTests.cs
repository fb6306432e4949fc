using System.Globalization;
using Trefoil.Cluster.Differential;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Trefoil.Cluster.Observability;
using Trefoil.Http;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Limits;

/// <summary>Servers under the limits, signals, files and file systems that users' machines give them.</summary>
[Interop]
public sealed class PlatformTests
{
    /// <summary>A library that reports blocks as virtiofs does: their size is no longer the unit of the counts.</summary>
    private const string LargeBlocks = """
        #define _GNU_SOURCE
        #include <dlfcn.h>
        #include <sys/statfs.h>
        #include <sys/statvfs.h>
        #define WRAP(name) int name(const char *path, struct name *found) { \
            int result = ((__typeof__(&name))dlsym(RTLD_NEXT, #name))(path, found); \
            found->f_bsize *= 256; \
            return result; }
        WRAP(statfs) WRAP(statfs64) WRAP(statvfs) WRAP(statvfs64)
        """;

    [Fact]
    public async Task Under_a_soft_limit_of_1024_files_a_node_and_a_gateway_serve_5000_clients_and_outlive_SIGHUP()
    {
        Assert.SkipWhen(Descriptors.Limit < 16_384, "the hard limit of open files is below 16384");
        using LimitedProcess node = new(), gateway = new();
        Assert.Null(await node.StartNodeAsync("ulimit -Sn 1024"));
        Assert.Null(await gateway.StartGatewayAsync("ulimit -Sn 1024", node));

        await ServeThroughHangUpAsync(node);
        await ServeThroughHangUpAsync(gateway);

        Assert.DoesNotContain("is lowered", node.Log + gateway.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_size_of_a_disk_is_counted_in_fragments()
    {
        using var nodes = new SeededNodes("start", 1, seeds: 0);
        var library = nodes[0].Variables["LD_PRELOAD"] = Path.Combine(nodes.Directory, "large-blocks.so");
        (await Tool.RunWithInputAsync(LargeBlocks, "gcc", "-shared", "-fPIC", "-x", "c", "-o", library, "-")).Ok();
        var df = (await Tool.RunAsync("df", "--block-size=1", "--output=size", nodes.Directory)).Ok().Output;
        var size = long.Parse(df.Split('\n')[1], CultureInfo.InvariantCulture);

        await StartAsync(nodes.All);

        var metrics = await Scrape.OfAsync(nodes[0].Api);
        Assert.Equal(size, metrics["disk_size_bytes"]);
        Assert.InRange(metrics["disk_free_bytes"], 1, size);
    }

    [Fact]
    public async Task A_continuous_query_reports_a_missing_time_zone_and_resumes_once_it_is_installed()
    {
        const string Reason = "unable to find time zone Europe/Berlin";
        using var nodes = new SeededNodes("start", 1, seeds: 0);
        var node = nodes[0];
        await StartAsync(node);
        await nodes.SettledAsync();
        var created = await node.QueryAsync("CREATE DATABASE d; CREATE CONTINUOUS QUERY q ON d "
            + "BEGIN SELECT sum(v) INTO o FROM m GROUP BY time(1s) tz('Europe/Berlin') END");
        Assert.DoesNotContain("error", created.Body, StringComparison.Ordinal);
        await node.StopAsync();

        var zones = node.Variables["TZDIR"] = Path.Combine(nodes.Directory, "zones");
        await StartAsync(node);
        await nodes.SettledAsync();
        Assert.Equal(204, (await NodeCalls.PostAsync($"{node.Influx}/write?db=d", "m v=42")).Status);

        Assert.Matches($"{Reason}.*tzdata", (await node.QueryAsync("SHOW CONTINUOUS QUERIES STATUS")).Body);
        await node.LogsAsync(Reason);
        var metrics = await Eventually.See(
            "the metrics", "a lag", () => Scrape.OfAsync(node.Api),
            scrape => scrape["timeseries_continuous_lag_seconds"] > 3, Deadline);
        Assert.InRange(metrics["timeseries_continuous_failures_total"], 1, double.MaxValue);
        Assert.Equal(0, metrics["timeseries_continuous_runs_total"]);

        Directory.CreateSymbolicLink(zones, "/usr/share/zoneinfo");

        await Eventually.See(
            "the target", "the sum", () => node.QueryAsync("SELECT * FROM o"),
            answer => answer.Body.Contains(",42]]", StringComparison.Ordinal), 2 * Deadline);
    }

    private static async Task ServeThroughHangUpAsync(LimitedProcess server)
    {
        List<RawConnection> clients = [];
        try
        {
            while (clients.Count < 5000)
            {
                clients.Add(new RawConnection(server.RespPort));
                AssertServed(clients[^1]);
            }

            await server.SignalAsync("-HUP");

            clients.ForEach(AssertServed);
        }
        finally
        {
            clients.ForEach(client => client.Dispose());
        }

        await Eventually.See(
            "the connections", "their end", () => Task.FromResult(server.OpenDescriptors), open => open < 1000, Deadline);

        static void AssertServed(RawConnection client) => Assert.Equal(":0\r\n"u8, client.Call("EXISTS", "nothing"));
    }
}
