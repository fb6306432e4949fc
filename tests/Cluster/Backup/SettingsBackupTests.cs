using System.Text;
using Trefoil.Backup;
using Trefoil.Backup.Settings;
using Trefoil.Cluster.Harness;
using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Cluster.Backup;

/// <summary>The backup of users and cluster settings, and what the nodes do for any backup call.</summary>
public sealed class SettingsBackupTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Users_and_settings_come_back_as_they_were_at_a_time_and_weaken_nothing()
    {
        using var source = Node();
        using var target = Node("--replication-mode", "quorum");
        await Task.WhenAll(source.StartAsync(), target.StartAsync());
        using var from = ModelHarness.Link($"http://127.0.0.1:{source.ApiPort}");
        using var to = ModelHarness.Link($"http://127.0.0.1:{target.ApiPort}");
        using var stored = new ModelHarness();
        var model = new SettingsBackup(from, TimeProvider.System);
        await RunAsync(source, "OK", "ACL", "SETUSER", "ann", "on", ">secret-1", "~app:*", "+get");
        await model.ExportAsync(stored, Token);
        await RunAsync(source, "OK", "CONFIG", "SET", "slot-migration-rate", "12345");
        await stored.ArchiveAsync(model);
        await stored.ArchiveAsync(model);
        stored.UntilMs = stored.ThroughMs;
        await RunAsync(source, "1", "ACL", "DELUSER", "ann");
        SpinWait.SpinUntil(() => ModelHarness.NowMs > stored.UntilMs);
        await stored.ArchiveAsync(model);
        Assert.Equal(2, stored.Changes.Count);

        var state = new ClusterState(to);
        await state.WriteRestoreMarkAsync("one", Token);
        Assert.Equal("one", await state.ReadRestoreMarkAsync(Token));
        var check = await Tool.TrefoilAsync("cluster", "check", "--node", $"127.0.0.1:{target.Port}");
        Assert.Contains("restore-unfinished", check.Output);
        await new SettingsBackup(to, TimeProvider.System).RestoreAsync(stored, Token);

        Assert.Null(await state.ReadRestoreMarkAsync(Token));
        await RunAsync(target, "OK", "AUTH", "ann", "secret-1");
        var topology = await to.TopologyAsync(Token);
        Assert.Equal(("12345", ReplicationMode.Quorum), (topology.SettingOf("migration_rate"), topology.WantedMode));
        var foreign = await Assert.ThrowsAsync<BackupFailure>(() => state.WriteAsync([new("placement", "auto")], Token));
        Assert.Equal(400, foreign.Status);

        await state.ReportAsync(new(BackupMs: 5000, ArchivedMs: ModelHarness.NowMs - 90_000, GapMs: 6000), Token);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var api = new Uri($"http://127.0.0.1:{target.ApiPort}");
        var metrics = await http.GetStringAsync(new Uri(api, "/metrics"), Token);
        Assert.Contains("trefoil_backup_last_timestamp_seconds 5\n", metrics);
        Assert.Contains("trefoil_archive_gap 1\n", metrics);
        Assert.Matches(@"trefoil_archive_lag_seconds (9\d|[1-9]\d\d)\n", metrics);

        await RunAsync(target, "OK", "CONFIG", "SET", "requirepass", "later");
        foreach (var (password, status) in new[] { ("", 401), ("wrong", 401), ("later", 200) })
        {
            http.DefaultRequestHeaders.Authorization =
                password.Length == 0 ? null : new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($":{password}")));
            using var answer = await http.PostAsync(new Uri(api, "/v1/backup/cluster/topology"), null, Token);
            Assert.Equal(status, (int)answer.StatusCode);
        }

        await target.StopAsync();
        var log = target.RestOfLog;
        Assert.InRange(log.Split('\n').Count(line => line.Contains("{path} cluster/topology", StringComparison.Ordinal)), 1, 3);
    }

    [Fact]
    public async Task A_static_node_on_another_port_keeps_the_restore_mark_and_says_that_it_takes_no_users()
    {
        using var node = ServedNode.Create("--api-port", $"{Ports.Take()}");
        await node.StartAsync();
        using var link = ModelHarness.Link($"http://127.0.0.1:{node.ApiPort}");
        var state = new ClusterState(link);

        await state.WriteRestoreMarkAsync("one", Token);
        Assert.Equal("one", await state.ReadRestoreMarkAsync(Token));
        var failure = await Assert.ThrowsAsync<BackupFailure>(() => state.WriteAsync([new("user.ann", "on")], Token));
        Assert.Contains("users_file", failure.Message);
    }

    private static ServedNode Node(params string[] options) =>
        ServedNode.Alone(["--api-port", $"{Ports.Take()}", "--assertions", "false", "--timeseries", "false", .. options]);

    private static async Task RunAsync(ServedNode node, string expected, params string[] command) =>
        Assert.Contains(expected, await RespCall.RunAsync(node.Port, command));
}
