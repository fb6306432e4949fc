using Trefoil.Cluster.Harness;
using Trefoil.Wire.Rdb;
using Xunit;

namespace Trefoil.Cluster.Scenarios;

/// <summary>What somebody who comes from Redis brings along: a dump file and settings.</summary>
public sealed class MovingInTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_dump_reaches_the_whole_shard_and_its_keys_of_other_slots_are_reported()
    {
        await using var cluster = await LocalCluster.UpAsync(4, "--replicas", "1");

        // The worst order of a restart: the empty replica leads before the node with the file is back.
        await Eventually.Equals("the hand-over", "OK", () => cluster.CallAsync(3, "CLUSTER", "FAILOVER"), Deadline);
        await cluster.KillAsync(1);
        var directory = Path.GetDirectoryName(Directory.GetDirectories(
            cluster.NodeDirectory(1), "wal", SearchOption.AllDirectories).Single())!;
        Directory.CreateDirectory(Path.Combine(directory, "db", "kv"));
        await File.WriteAllBytesAsync(
            Path.Combine(directory, "db", "kv", "dump.rdb"), Dump(300), TestContext.Current.CancellationToken);

        await cluster.RestartAsync(1);

        await Eventually.Equals("the node has the keys", "300", () => cluster.CallAsync(1, "DBSIZE"), Deadline);
        await Eventually.Equals("its peer has them", "300", () => cluster.CallAsync(3, "DBSIZE"), Deadline);
        await Eventually.See(
            "the warning", "keys of other slots",
            () => File.ReadAllTextAsync(Path.Combine(cluster.NodeDirectory(1), "log")),
            log => log.Contains("keys are in slots that this node does not own", StringComparison.Ordinal), Deadline);
        var check = await Tool.TrefoilAsync("cluster", "check", "--node", $"127.0.0.1:{cluster.Resp(2)}");
        Assert.True(check.ExitCode == 1 && check.Output.Contains("in slots that it does not own"), check.ToString());

        // The host name is one node's setting, and another node's redirects show it.
        Assert.Equal("OK", await cluster.CallAsync(2, "CONFIG", "SET", "cluster-announce-hostname", "localhost"));
        Assert.Equal("OK", await cluster.CallAsync(1, "CONFIG", "SET", "cluster-preferred-endpoint-type", "hostname"));
        await Eventually.Equals(
            "the redirect", $"MOVED 15495 localhost:{cluster.Resp(2)}",
            () => cluster.CallAsync(1, "GET", "a"), Deadline);
    }

    /// <summary>An RDB file as Redis writes it with checksums off.</summary>
    private static byte[] Dump(int keys)
    {
        using var rdb = new RdbWriter();
        rdb.Header();
        rdb.SelectDb(0);
        for (var i = 0; i < keys; i++)
        {
            rdb.Byte(0);
            rdb.String(System.Text.Encoding.ASCII.GetBytes($"k{i}"));
            rdb.String("value"u8);
        }

        return [.. rdb.Written, RdbOpcode.End, .. new byte[8]];
    }
}
