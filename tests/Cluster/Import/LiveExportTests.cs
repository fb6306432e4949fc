using Trefoil.Cluster.Differential;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Import;

/// <summary><c>trefoil kv export --follow</c> into a real Valkey.</summary>
[Interop]
public sealed class LiveExportTests
{
    /// <summary>Its expiries are over before Valkey learns that they were taken back.</summary>
    private const string KeptInTime = """
        redis.call('SET', 'kept', 1, 'PX', 50)
        redis.call('PERSIST', 'kept')
        redis.call('HSET', 'fields', 'f', 'v')
        redis.call('HPEXPIRE', 'fields', 50, 'FIELDS', 1, 'f')
        redis.call('COPY', 'fields', '{fields}copy')
        redis.call('RENAME', '{fields}copy', 'elsewhere')
        redis.call('RESTORE', 'restored', 0, redis.call('DUMP', 'fields'), 'REPLACE')
        redis.call('RENAME', 'fields', 'renamed')
        redis.call('RENAME', 'renamed', 'fields')
        for _, key in ipairs{'fields', 'elsewhere', 'restored'} do redis.call('HPERSIST', key, 'FIELDS', 1, 'f') end
        return redis.call('SET', 'clock', 1, 'PX', 51)
        """;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(20);
    private static readonly string[] KeysOnly = ["--assertions", "false", "--timeseries", "false"];

    [Fact]
    public async Task A_following_Valkey_ends_equal_through_a_failover()
    {
        await using var cluster = await StandaloneCluster.StartAsync();
        using var valkey = await RedisServer.StartPlainAsync("valkey-server");
        var (primary, port) = (await cluster.PrimaryAsync(), (await cluster.ReplicaAsync()).Port);
        using var writes = new AwkwardWrites(port);
        writes.Write(500);
        writes.Run(0, "SWAPDB 0 2");
        Load(port, "first");
        Load(port, "gone");
        using var export = new FollowProcess(UrlOf(valkey), primary.Port, "export");
        await export.SaysAsync("caught up", () => writes.Write(50));

        // The next primary must give what the export has not read.
        await export.SignalAsync("-STOP");
        writes.Write(500);
        await primary.SignalAsync("-KILL");
        await export.SignalAsync("-CONT");
        writes.Write(500);
        Load(port, "second");
        ImportSource.Call(port, "FUNCTION", "DELETE", "gone");
        (await export.CutOverAsync()).Ok();

        await AssertEqualAsync(port, valkey, leastKeys: 30);
        Assert.Equal("[import-mode,no]", ImportSource.Call(valkey.Port, "CONFIG", "GET", "import-mode"));
        Assert.Equal(
            ["first", "second", "ERR Function not found"],
            "first second gone".Split(' ').Select(name => ImportSource.Call(valkey.Port, "FCALL", name, "0")));
    }

    [Fact]
    public async Task Flushes_large_values_and_writes_that_arrive_after_an_expiry_end_equal()
    {
        using var nodes = new SeededNodes("start", 1, seeds: 0, KeysOnly);
        var port = await StartAsync(nodes);
        using var valkey = await RedisServer.StartPlainAsync("valkey-server");
        using var writes = new AwkwardWrites(port);
        using var client = new KeyClient(port);
        ImportSource.WriteLarge(client);
        using var export = new FollowProcess(UrlOf(valkey), port, "export");
        await export.SaysAsync("caught up");

        writes.Run(0, "RENAME {large}h far|MOVE {large}l 1|COPY {large}x other|RENAME {large}x {large}y");
        client.Call("RESTORE", "restored", "900000", KeyClient.Show(client.Call("DUMP", "far")));
        await AssertEqualAsync(port, valkey, leastKeys: 8);
        string[] flushes = ["FLUSHDB", "SET K V|FLUSHDB|SET K V|SET K V", "FLUSHALL", "SET K V|FLUSHALL|SET K V"];
        foreach (var flush in flushes)
        {
            writes.Write(400);
            await AssertEqualAsync(port, valkey, leastKeys: 20);
            Array.ForEach([0, 1, 2], database => writes.Run(database, flush));
            await AssertEqualAsync(port, valkey, leastKeys: 0);
        }

        await export.SignalAsync("-STOP");
        Assert.Equal("OK", KeyClient.Show(client.Call("EVAL", KeptInTime, "0")));
        await Eventually.Equals(
            "the expiry", "nil", () => Task.FromResult(KeyClient.Show(client.Call("GET", "clock"))), Deadline);
        await export.SignalAsync("-CONT");
        (await export.CutOverAsync()).Ok();

        await AssertEqualAsync(port, valkey, leastKeys: 4);
    }

    [Fact]
    public async Task Writes_that_have_left_the_log_stop_the_export()
    {
        using var nodes = new SeededNodes(
            "start", 1, seeds: 0, [.. KeysOnly, "--appendonly", "false", "--repl-backlog-size", "1mb"]);
        var port = await StartAsync(nodes);
        using var valkey = await RedisServer.StartPlainAsync("valkey-server");
        using var client = new KeyClient(port);
        using var export = new FollowProcess(UrlOf(valkey), port, "export");
        await export.SaysAsync("caught up");

        await export.SignalAsync("-STOP");
        for (var i = 0; i < 100; i++)
        {
            client.Call("SET", "large", new string('v', 100_000));
        }

        await export.SignalAsync("-CONT");

        var ended = await export.EndAsync();
        Assert.True(
            ended.ExitCode == 1 && ended.Error.Contains("raise repl-backlog-size", StringComparison.Ordinal),
            ended.ToString());
    }

    [Fact]
    public async Task A_Valkey_that_evicts_after_the_last_write_fails_the_export()
    {
        using var nodes = new SeededNodes("start", 1, seeds: 0, KeysOnly);
        var port = await StartAsync(nodes);
        using var valkey = await RedisServer.StartPlainAsync(
            "valkey-server", "--maxmemory", "4mb", "--maxmemory-policy", "allkeys-lru");
        using var export = new FollowProcess(UrlOf(valkey), port, "export");
        await export.SaysAsync("caught up");

        ImportSource.Call(port, "SET", "large", "a");
        ImportSource.Call(port, "SETRANGE", "large", "8000000", "z");
        var ended = await export.CutOverAsync();

        Assert.True(
            ended.ExitCode == 1 && ended.Error.Contains("the target evicted 1 keys", StringComparison.Ordinal),
            ended.ToString());
    }

    [Fact]
    public async Task A_sharded_cluster_and_a_target_that_is_no_empty_Valkey_are_refused()
    {
        using var standalone = new SeededNodes("start", 1, seeds: 0, KeysOnly);
        using var sharded = new SeededNodes("start", 1, seeds: 0, Shards.Layout.KeysOnly);
        await SeededNodes.StartAsync(standalone[0], sharded[0]);
        await Task.WhenAll(standalone.SettledAsync(), sharded.SettledAsync());
        var port = standalone[0].Port;
        using var valkey = await RedisServer.StartPlainAsync("valkey-server");
        ImportSource.Call(valkey.Port, "SET", "mine", "1");

        await AssertRefusedAsync(sharded[0].Port, UrlOf(valkey), "only a standalone cluster can be followed");
        await AssertRefusedAsync(port, UrlOf(valkey), "is not empty");
        await AssertRefusedAsync(port, $"redis://127.0.0.1:{port}", "is not a Valkey");
        Assert.Equal("1", ImportSource.Call(valkey.Port, "GET", "mine"));
    }

    private static string UrlOf(RedisServer server) => $"redis://127.0.0.1:{server.Port}";

    private static async Task<int> StartAsync(SeededNodes one)
    {
        await SeededNodes.StartAsync(one.All);
        await one.SettledAsync();
        return one[0].Port;
    }

    private static void Load(int port, string name)
    {
        var code = $"#!lua name={name}\nredis.register_function('{name}', function() return '{name}' end)";
        Assert.Equal(name, ImportSource.Call(port, "FUNCTION", "LOAD", code));
    }

    private static async Task AssertRefusedAsync(int port, string url, string reason)
    {
        var ended = await Tool.TrefoilAsync("kv", "export", url, "--follow", "--node", $"127.0.0.1:{port}");
        Assert.True(ended.ExitCode == 1 && ended.Error.Contains(reason, StringComparison.Ordinal), ended.ToString());
    }

    private static async Task AssertEqualAsync(int port, RedisServer valkey, int leastKeys)
    {
        await Eventually.Equals("the keys that differ", "", () => Task.FromResult(Difference()), Deadline);
        Assert.InRange(AwkwardWrites.Contents(valkey.Port).Count, leastKeys, int.MaxValue);

        string Difference()
        {
            var (ours, theirs) = (AwkwardWrites.Contents(port), AwkwardWrites.Contents(valkey.Port));
            return string.Join('\n', ours.Except(theirs).Select(line => "Trefoil: " + line).Take(3)
                .Concat(theirs.Except(ours).Select(line => "Valkey: " + line).Take(3))
                .Select(line => line[..Math.Min(line.Length, 600)]));
        }
    }
}
