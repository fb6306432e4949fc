using Trefoil.Cluster.Differential;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Cluster.Sharing;
using Xunit;

namespace Trefoil.Cluster.Import;

/// <summary><c>trefoil kv export</c>, with the servers that are to load its file as the judges.</summary>
[Interop]
public sealed class ExportTests(SharedClusters clusters) : SharedClusterTest(clusters)
{
    private const string Library = "#!lua name=lib\nredis.register_function('answer', function() return 42 end)";

    private string Rdb => Path.Combine(Scratch, "dump.rdb");

    [Fact]
    public async Task Valkey_loads_every_type_from_all_shards_and_each_library_once()
    {
        using var source = await ImportSource.StartAsync("valkey-9.1");
        var cluster = Clusters.Sharded;
        source.Write(1000);
        ImportSource.WriteLarge(source.Client);
        source.Client.Call("FUNCTION", "LOAD", Library);
        (await Tool.TrefoilAsync("kv", "import", source.Url, "--node", $"127.0.0.1:{cluster.Resp(1)}")).Ok();

        var said = (await ExportAsync(cluster.Resp(2))).Ok().Output;

        using var valkey = await LoadAsync("valkey-server");
        using var loaded = new KeyClient(valkey.Port);
        Assert.Equal(source.Contents().Order(StringComparer.Ordinal), loaded.Contents().Order(StringComparer.Ordinal));
        Assert.Equal("42", KeyClient.Show(loaded.Call("FCALL", "answer", "0")));
        Assert.Contains("for Valkey from 9.0", said, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Redis_7_0_loads_all_databases_when_the_newer_types_are_gone_and_a_file_is_replaced_only_by_force()
    {
        await using var server = await EmbeddedServer.StartAsync(standalone: true);
        using var first = new KeyClient(server.Port);
        using var other = new KeyClient(server.Port, 3);
        first.Call("XADD", "gone", "*", "f", "v");
        first.Call("DEL", "gone");
        first.Call("SET", "a", "1", "PXAT", "4000000000000");
        other.Call("RPUSH", "a", "x", "y");
        File.WriteAllText(Rdb, "mine");

        var refused = await ExportAsync(server.Port);
        Assert.Equal((2, "mine"), (refused.ExitCode, File.ReadAllText(Rdb)));
        (await ExportAsync(server.Port, "--force")).Ok();

        Assert.Equal([Rdb], Directory.GetFiles(Scratch));
        using var redis = await LoadAsync("redis-server");
        using var loadedFirst = new KeyClient(redis.Port);
        using var loadedOther = new KeyClient(redis.Port, 3);
        Assert.Equal(["0 a 4000000000000 string 1", "3 a -1 list [x,y]"], loadedFirst.Contents().Concat(loadedOther.Contents()));
    }

    [Fact]
    public async Task A_node_that_relays_to_the_primary_gives_the_whole_snapshot()
    {
        await using var cluster = await StandaloneCluster.StartAsync();
        var port = (await cluster.ReplicaAsync()).Port;
        using var client = new KeyClient(port);
        ImportSource.WriteLarge(client);

        (await ExportAsync(port)).Ok();

        using var valkey = await LoadAsync("valkey-server");
        using var loaded = new KeyClient(valkey.Port);
        Assert.NotEmpty(loaded.Contents());
        Assert.Equal(client.Contents().Order(StringComparer.Ordinal), loaded.Contents().Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_refused_login_leaves_no_file()
    {
        await using var server = await EmbeddedServer.StartAsync(standalone: true);
        ImportSource.Call(server.Port, "CONFIG", "SET", "requirepass", "pw");

        var refused = await ExportAsync(server.Port);

        Assert.Contains("requires a password", refused.Error, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(Scratch));
    }

    private Task<ToolResult> ExportAsync(int port, params string[] flags) =>
        Tool.TrefoilAsync(["kv", "export", Rdb, "--node", $"127.0.0.1:{port}", .. flags]);

    private async Task<RedisServer> LoadAsync(string program)
    {
        var server = await RedisServer.StartPlainAsync(program, "--dir", Scratch);
        await Eventually.See(
            "loading", "PONG", () => Task.FromResult(ImportSource.Call(server.Port, "PING")), reply => reply == "PONG",
            TimeSpan.FromSeconds(20));
        return server;
    }
}
