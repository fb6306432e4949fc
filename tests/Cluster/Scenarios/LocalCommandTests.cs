using System.Diagnostics;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.TimeSeries;
using Xunit;

namespace Trefoil.Cluster.Scenarios;

/// <summary><c>trefoil local</c>, from outside.</summary>
public sealed class LocalCommandTests
{
    [Fact]
    public async Task Restart_returns_only_when_every_data_model_is_served()
    {
        await using var cluster = await LocalCluster.WithAllModelsAsync(1, "--set", "timeseries=true");
        using var client = new InfluxClient(cluster.BasePort + 501);
        await client.QueryAsync("CREATE DATABASE db");
        var points = Enumerable.Range(0, 90_000).Select(series => $"m,t={series} v=1 1");
        await client.MustWriteAsync("db", string.Join('\n', points));

        await cluster.KillAsync(1);
        await cluster.RestartAsync(1);

        Assert.True(await client.IsUpAsync());
        Assert.Contains("[0,90000]", await client.QueryAsync("SELECT count(v) FROM m", "db"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_takes_seconds_to_reply_aborts_no_command()
    {
        await using var cluster = await LocalCluster.UnsettledAsync(1, "--set", "enable_debug_command=true");

        // The node's only I/O thread sleeps, so every other client waits for it.
        var sleeping = cluster.CallAsync(1, "DEBUG", "SLEEP", "4");
        var results = await Task.WhenAll(
            cluster.LocalAsync("status"), cluster.LocalAsync("up"),
            Tool.TrefoilAsync("cluster", "check", "--node", $"127.0.0.1:{cluster.Resp(1)}"));

        Assert.Equal("OK", await sleeping);
        Assert.All(results, result => result.Ok());
    }

    [Fact]
    public async Task A_local_cluster_is_shown_broken_mended_and_stopped()
    {
        await using var cluster = await LocalCluster.UnsettledAsync(3, "--set", "cluster_name=shamrock");
        Assert.Contains("cluster_name = \"shamrock\"", File.ReadAllText(Path.Combine(cluster.NodeDirectory(2), "node.toml")), StringComparison.Ordinal);
        foreach (var node in cluster.Indexes)
        {
            Assert.Contains("serve", File.ReadAllText($"/proc/{cluster.Pid(node)}/cmdline"), StringComparison.Ordinal);
        }

        Assert.Equal(0, (await cluster.LocalAsync("status")).ExitCode);
        Assert.Equal(3, (await cluster.FieldAsync(1, "replica_set", "INFO", "replication")).Split(',').Length);
        Assert.Equal("quorum", await cluster.FieldAsync(1, "replication_mode", "INFO", "replication"));
        Assert.Equal("durable", await cluster.FieldAsync(1, "replication_ack", "INFO", "replication"));

        await cluster.KillAsync(2);
        var status = await cluster.LocalAsync("status");
        Assert.Equal(3, status.ExitCode);
        Assert.Contains("node 2 does not answer", status.Error, StringComparison.Ordinal);

        await cluster.RestartAsync(2);
        Assert.Equal(0, (await cluster.LocalAsync("status")).ExitCode);

        var other = await cluster.LocalAsync("up", "--nodes", "4");
        Assert.Equal(2, other.ExitCode);
        Assert.Contains("has 3 nodes, not 4", other.Error, StringComparison.Ordinal);

        (await cluster.LocalAsync("down")).Ok();
        Assert.All(cluster.Indexes, n => Assert.False(cluster.IsRunning(n)));
    }

    [Fact]
    public async Task A_node_has_its_own_session_and_log_and_a_process_that_reuses_its_pid_is_not_signalled()
    {
        await using var cluster = await LocalCluster.UpAsync(1, "--alone");
        var (pid, log) = (cluster.Pid(1), Path.Combine(cluster.NodeDirectory(1), "log"));
        using var node = Process.GetProcessById(pid);
        Assert.Equal(pid, node.SessionId);
        Assert.All([1, 2], stream => Assert.Equal(log, new FileInfo($"/proc/{pid}/fd/{stream}").LinkTarget));

        Assert.Equal("all nodes are down\n", (await cluster.LocalAsync("down")).Ok().Output);
        var firstRun = File.ReadAllText(log);
        Assert.NotEmpty(firstRun);
        await cluster.RestartAsync(1);
        Assert.StartsWith(firstRun, File.ReadAllText(log), StringComparison.Ordinal);

        await cluster.KillAsync(1);
        using var other = Tool.Start("cat");
        using var input = other.StandardInput;
        File.WriteAllText(Path.Combine(cluster.NodeDirectory(1), "pid"), $"{other.Id}\n");

        Assert.Equal("node 1 was not running\n", (await cluster.LocalAsync("kill", "1")).Ok().Output);
        (await cluster.LocalAsync("down")).Ok();

        Assert.False(other.HasExited);
    }

    [Fact]
    public async Task A_directory_with_foreign_files_is_refused_and_left_alone()
    {
        var directory = Directory.CreateTempSubdirectory("trefoil-test-").FullName;
        File.WriteAllText(Path.Combine(directory, "thesis.txt"), "mine");

        var up = await Tool.TrefoilAsync("local", "up", "--dir", directory);

        Assert.Equal(2, up.ExitCode);
        Assert.Contains("it holds 'thesis.txt'", up.Error, StringComparison.Ordinal);
        Assert.Equal(["thesis.txt"], Directory.GetFileSystemEntries(directory).Select(Path.GetFileName));
        Directory.Delete(directory, recursive: true);
    }

    [Theory]
    [InlineData("--replicas 3", "need 4 nodes, and there are 3")]
    [InlineData("--replicas -1", "--replicas -1")]
    [InlineData("--set replication_mode=eventual", "must be one of asynchronous, quorum, synchronous")]
    [InlineData("--set requirepass=x", "local clusters have no password")]
    [InlineData("--set replication_mod=quorum", "did you mean 'replication_mode'?")]
    [InlineData("--nodes 100", "give 1 to 99")]
    [InlineData("--base-port 65500", "give 1 to 64936")]
    [InlineData("--set loglevel", "give key=value")]
    [InlineData("--set no_such_key=1", "no_such_key")]
    [InlineData("--alnoe", "Did you mean '--alone'?")]
    public async Task A_request_that_cannot_be_met_is_a_usage_error(string arguments, string expected)
    {
        var directory = Path.Combine(Path.GetTempPath(), $"trefoil-never-{Environment.ProcessId}");

        var up = await Tool.TrefoilAsync(["local", "up", "--dir", directory, .. arguments.Split(' ')]);

        Assert.Equal(2, up.ExitCode);
        Assert.Contains(expected, up.Error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(directory));
    }
}
