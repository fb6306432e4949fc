using Trefoil.Backup.Settings;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Backup;

/// <summary>A model serves nothing while a restore of it is unfinished. No step waits for a node to catch up.</summary>
public sealed class UnfinishedRestoreTests
{
    private const string Remedy = "backup restore --abandon";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_node_refuses_the_marked_models_until_the_restore_ends()
    {
        using var repository = new TestRepository();
        await using var site = await Site.StartAsync(3);
        await site.Keys.SendAsync("SET", "kept", "1");
        await site.QueryAsync("CREATE DATABASE d");
        await site.InsistAsync("/write?db=d", "m v=1 1");
        var backup = await repository.JsonAsync("create", site);
        using var link = site.Link();
        var state = new ClusterState(link);
        var mark = $"1 {backup.GetProperty("id").GetString()} {(await link.TopologyAsync(Token)).ClusterId} -";
        await site.Keys.SendAsync("DEL", "kept");
        await site.QueryAsync("DROP DATABASE d");
        await using var queued = await (await site.PrimariesAsync())[0].ConnectAsync();
        await queued.SendAsync(["MULTI"]);
        await queued.SendAsync(["GET", "kept"]);

        foreach (var model in new[] { "keys", "assertions", "timeseries" })
        {
            await state.WriteRestoreMarkAsync($"{mark} {model} -", Token);
            Assert.Equal(model, await RefusedAsync(site));
            Assert.Equal(200, await StatusAsync(site, "/active"));
            await state.WriteRestoreMarkAsync(null, Token);
        }

        await state.WriteRestoreMarkAsync($"{mark} * latest", Token);
        Assert.Equal("keys assertions timeseries", await RefusedAsync(site));
        Assert.Contains(Remedy, (await queued.SendAsync(["EXEC"])).Text, StringComparison.Ordinal);
        Assert.Equal(503, await StatusAsync(site, "/active"));
        Assert.Equal(200, await StatusAsync(site, "/readyz"));
        await site.ChangeAsync("ACL", "SETUSER", "ann", "on");
        await AssertCheckFailsAsync(site.Running.Last().Port);

        Assert.True((await repository.JsonAsync("restore", site)).GetProperty("resumed").GetBoolean());
        Assert.Equal("", await RefusedAsync(site));
        Assert.Equal("1", (await site.Keys.SendAsync("GET", "kept")).Text);
        Assert.Contains("[0,1]", (await site.QueryAsync("SELECT v FROM m")).Body, StringComparison.Ordinal);

        // A dead node holds up neither the mark nor its end.
        site.Running.Except(await site.PrimariesAsync()).Last().Dispose();
        await state.WriteRestoreMarkAsync($"{mark} * -", Token);
        (await Tool.TrefoilAsync(["backup", "restore", "--abandon", .. site.Options])).Ok();
        Assert.Equal("", await RefusedAsync(site));
    }

    [Fact]
    public async Task All_nodes_of_a_static_cluster_refuse_also_after_a_restart()
    {
        using var folder = new TestRepository();
        var (file, ports) = (Path.Combine(folder.Folder, "cluster.toml"), new[] { Ports.Take(), Ports.Take() });
        int[] apis = [Ports.Take(), Ports.Take()];
        await File.WriteAllLinesAsync(file, ["shard_count = 2", "replication_factor = 1", .. ports.Select((port, i) => $"""
            [[nodes]]
            id = "n{i}"
            address = "127.0.0.1:{Ports.Take()}"
            shards = [{i}]
            resp_port = {port}
            rpc_port = {Ports.Take()}
            api_port = {apis[i]}
            """)], Token);
        string[] flags = ["--assertions", "false", "--timeseries", "false", "--api-port"];
        using var first = ServedNode.Member(file, "n0", ports[0], [.. flags, $"{apis[0]}"]);
        using var second = ServedNode.Member(file, "n1", ports[1], [.. flags, $"{apis[1]}"]);
        await Task.WhenAll(first.StartAsync(), second.StartAsync());
        using var link = ModelHarness.Link($"http://127.0.0.1:{apis[0]}");

        await new ClusterState(link).WriteRestoreMarkAsync("1 a b - * -", Token);
        Assert.All(await SizesAsync(), reply => Assert.Contains(Remedy, reply, StringComparison.Ordinal));
        await second.KillAsync();
        await second.StartAsync();
        Assert.All(await SizesAsync(), reply => Assert.Contains(Remedy, reply, StringComparison.Ordinal));
        await AssertCheckFailsAsync(second.Port);

        (await folder.RunAsync("restore", null, "--abandon", "--node", $"127.0.0.1:{second.Port}")).Ok();
        Assert.Equal(["0", "0"], await SizesAsync());
        Assert.False(File.Exists(Path.Combine(second.DataDirectory, "restore-mark")));

        Task<string[]> SizesAsync() => Task.WhenAll(ports.Select(port => RespCall.RunAsync(port, "DBSIZE")));
    }

    private static async Task<int> StatusAsync(Site site, string path)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var answer = await http.GetAsync(new Uri(site.Running.Last().Api + path), Token);
        return (int)answer.StatusCode;
    }

    private static async Task AssertCheckFailsAsync(int port)
    {
        var check = await Tool.TrefoilAsync("cluster", "check", "--node", $"127.0.0.1:{port}");
        Assert.Contains("restore-unfinished", check.Output, StringComparison.Ordinal);
        Assert.Equal(1, check.ExitCode);
    }

    /// <summary>The models that refuse. Their reads and writes must agree on all nodes.</summary>
    private static async Task<string> RefusedAsync(Site site)
    {
        List<(string Model, string? Reply)> replies = [];
        foreach (var (turn, node) in site.Running.Index())
        {
            replies.AddRange(
                ("keys", await RespCall.LocalAsync(node.Port, "DBSIZE")),
                ("keys", (await site.CallThroughAsync(node, "GET", "a")).Text),
                ("keys", (await site.CallThroughAsync(node, "DEL", "a")).Text),
                ("assertions", (await site.SendAsync("/v1/query?subject=a/b", null, turn)).Body),
                ("assertions", (await site.SendAsync("/v1/assert", "{}", turn)).Body),
                ("timeseries", (await site.SendAsync("/query?q=SHOW+DATABASES", null, turn)).Body),
                ("timeseries", (await site.SendAsync("/write?db=none", "m v=1", turn)).Body));
        }

        var models = replies.ToLookup(each => each.Model, each => each.Reply?.Contains(Remedy, StringComparison.Ordinal) == true);
        Assert.True(models.All(model => model.Distinct().Count() == 1), string.Join('\n', replies));
        return string.Join(' ', models.Where(model => model.First()).Select(model => model.Key));
    }
}
