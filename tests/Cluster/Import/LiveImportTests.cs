using System.Globalization;
using Trefoil.Client;
using Trefoil.Cluster.Differential;
using Trefoil.Cluster.Gateway;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Import;

/// <summary><c>trefoil kv import</c> from real servers that are being written to.</summary>
[Interop]
public sealed class LiveImportTests
{
    private const string Library = "#!lua name=lib\nredis.register_function('answer', function() return 42 end)";

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(20);

    public static MatrixTheoryData<string, bool> Sources =>
        Soak.IsOn ? new(["redis-7.0", "valkey-9.1", "redis-8.8"], [false, true]) : new(["valkey-9.1"], [false]);

    [Fact]
    public async Task A_followed_Valkey_ends_equal_although_links_break_and_keys_expire_on_the_way()
    {
        using var source = await ImportSource.StartAsync("valkey-9.1");
        await using var target = await LocalCluster.UpAsync(2);

        await FollowAsync(source, target.Resp(1), target.Resp(1), databases: 1, () =>
        {
            ImportSource.Call(target.Resp(1), "CLIENT", "KILL", "TYPE", "normal");
            return Task.CompletedTask;
        });
    }

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task A_target_with_a_shard_per_machine_ends_equal_although_it_loses_one()
    {
        using var source = await ImportSource.StartAsync("valkey-9.1", isCluster: true);
        using var target = new SeededNodes("start", 3, seeds: 3, Shards.Layout.KeysOnly);
        await SeededNodes.StartAsync(target.All);
        await Shards.Layout.AwaitEvenAsync(target);

        await FollowAsync(source, target[0].Port, target[1].Port, databases: 1, () =>
        {
            target[2].Dispose();
            return Task.CompletedTask;
        });
    }

    [Theory]
    [MemberData(nameof(Sources))]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task A_sharded_target_ends_equal_through_a_migration_and_a_failover(string peer, bool isCluster)
    {
        using var source = await ImportSource.StartAsync(peer, isCluster);
        await using var target = await LocalCluster.UpAsync(
            6, "--replicas", "2", "--set", "assertions=false", "--set", "timeseries=false");

        await FollowAsync(source, target.Resp(1), target.Resp(2), databases: 1, async () =>
        {
            (await Tool.TrefoilAsync(
                "cluster", "reshard", "--node", $"127.0.0.1:{target.Resp(2)}", "--to", $"127.0.0.1:{target.Resp(2)}",
                    "--slots", "4000")).Ok();
            await target.KillAsync(1);
        });
    }

    [Theory]
    [MemberData(nameof(Sources))]
    [Trait(Soak.Trait, "yes")]
    public async Task A_standalone_target_ends_equal_through_a_failover(string peer, bool isCluster)
    {
        var databases = isCluster ? 1 : 2;
        using var source = await ImportSource.StartAsync(peer, isCluster, databases, isDiskless: false);
        await using var target = await StandaloneCluster.StartAsync();
        var primary = await target.PrimaryAsync();

        await FollowAsync(
            source, primary.Port, (await target.ReplicaAsync()).Port, databases, () => primary.SignalAsync("-KILL"));
    }

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task A_target_behind_a_gateway_ends_equal()
    {
        using var source = await ImportSource.StartAsync("valkey-9.1", isCluster: true);
        await using var target = await LocalCluster.UpAsync(2);
        using var gateway = await GatewayProcess.StartAsync(target);

        await FollowAsync(source, gateway.Port, target.Resp(1), databases: 1, () => Task.CompletedTask);
    }

    [Theory]
    [InlineData("valkey-9.1", false, "DEBUG CHANGE-REPL-ID;CLIENT KILL TYPE replica", "cannot continue its stream")]
    [InlineData("valkey-9.1", false, "SELECT 2;SET a 1", "has keys in database 2")]
    [InlineData("valkey-9.1", true, "CLUSTER DELSLOTS 5", "are changing")]
    [InlineData("redis-8.8", false, "ARSET a 0 x", "\"a\" in database 0: Trefoil has no array")]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task Following_stops_where_it_cannot_go_on_rightly(
        string peer, bool isCluster, string commands, string said)
    {
        using var source = await ImportSource.StartAsync(peer, isCluster);
        await using var target = await EmbeddedServer.StartAsync();
        using var import = new FollowProcess(source.Url, target.Port);
        await import.SaysAsync("caught up");

        Array.ForEach(commands.Split(';'), command => source.Client.Call(command.Split(' ')));

        var ended = await import.EndAsync();
        Assert.True(ended.ExitCode == 1 && ended.Error.Contains(said, StringComparison.Ordinal), ended.ToString());
    }

    [Fact]
    public async Task A_followed_replica_continues_in_the_database_that_its_primary_had_selected()
    {
        using var primary = await ImportSource.StartAsync("valkey-9.1");
        using var replica = await StartReplicaAsync(primary);
        await using var target = await EmbeddedServer.StartAsync(standalone: true);
        using var third = new KeyClient(primary.Port, 3);
        third.Call("SET", "a", "old");
        third.Call("WAIT", "1", "20000");
        using var import = new FollowProcess(replica.Url, target.Port);
        await import.SaysAsync("caught up");

        third.Call("SET", "a", "three");
        third.Call("WAIT", "1", "20000");
        (await import.CutOverAsync()).Ok();

        using var copy = new KeyClient(target.Port, 3);
        Assert.Equal(
            ("zero", "three"), (ImportSource.Call(target.Port, "GET", "a"), KeyClient.Show(copy.Call("GET", "a"))));
    }

    [Fact]
    public async Task A_replica_whose_link_is_down_lags_and_fails_the_cut_over()
    {
        using var primary = await ImportSource.StartAsync("valkey-9.1");
        using var replica = await StartReplicaAsync(primary);
        await using var target = await EmbeddedServer.StartAsync();
        using var import = new FollowProcess(replica.Url, target.Port);
        await import.SaysAsync("caught up");

        replica.Client.Call("CONFIG", "SET", "primaryuser", "nobody", "primaryauth", "wrong");
        primary.Client.Call("CLIENT", "KILL", "TYPE", "replica");
        primary.Client.Call("EVAL", "for i = 1, 900 do redis.call('SET', i, i) end", "0");
        await Eventually.See(
            "the import", "a lag", () => Task.FromResult(import.Said),
            said => said.Contains(" KiB, ", StringComparison.Ordinal), Deadline);
        var ended = await import.CutOverAsync();

        Assert.Equal(3, ended.ExitCode);
        Assert.Matches("the cut-over is not confirmed: .* its link is down", ended.Error);
    }

    [Fact]
    public async Task The_cut_over_waits_for_the_writes_that_a_replica_has_not_applied_yet()
    {
        using var primary = await ImportSource.StartAsync("valkey-9.1");
        using var replica = await StartReplicaAsync(primary);
        await using var target = await EmbeddedServer.StartAsync();
        using var import = new FollowProcess(replica.Url, target.Port);
        await import.SaysAsync("caught up");

        // A paused replica keeps its link up, and applies nothing.
        replica.Client.Call("CLIENT", "PAUSE", "1000", "WRITE");
        primary.Client.Call("SET", "late", "1");
        (await import.CutOverAsync()).Ok();

        Assert.Equal("1", ImportSource.Call(target.Port, "GET", "late"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_import_during_which_the_target_evicts_fails_with_their_number(bool usesGateway)
    {
        const string Fill = """
            local members = {}
            for i = 1, 200 do members[i] = i end
            for i = 1, 4000 do redis.call('SADD', i, unpack(members)) redis.call('EXPIRE', i, 900) end
            """;
        using var source = await ImportSource.StartAsync("valkey-9.1");
        await using var target = await LocalCluster.UpAsync(1);
        using var gateway = usesGateway ? await GatewayProcess.StartAsync(target) : null;
        var port = target.Resp(1);
        source.Client.Call("EVAL", Fill, "0");
        var limit = InfoFields.Read(ImportSource.Call(port, "INFO", "memory")).Number("used_memory") + (1 << 20);
        ImportSource.Call(port, "CONFIG", "SET", "maxmemory-policy", "volatile-lru", "maxmemory", $"{limit}");

        var ended = await Tool.TrefoilAsync("kv", "import", source.Url, "--node", $"127.0.0.1:{gateway?.Port ?? port}");

        var missing = 4000 - int.Parse(ImportSource.Call(port, "DBSIZE"), CultureInfo.InvariantCulture);
        Assert.True(ended.ExitCode == 1 && missing > 0, $"{missing} are missing after {ended}");
        var evicted = ended.Error.Split("the target evicted ")[1].Split(' ')[0];
        Assert.InRange(int.Parse(evicted, CultureInfo.InvariantCulture), missing * 9 / 10, missing);
    }

    [Fact]
    public async Task A_copy_logs_in_to_its_source_and_never_prints_the_password()
    {
        using var source = await ImportSource.StartAsync("redis-7.0");
        await using var target = await EmbeddedServer.StartAsync();
        source.Client.Call("SET", "a", "1");
        source.Client.Call("ACL", "SETUSER", "ann", "on", ">p@ss/word", "~*", "+psync", "+replconf", "+info");
        source.Client.Call("ACL", "SETUSER", "default", "off");
        Task<ToolResult> ImportAsync(string password) => Tool.TrefoilAsync(
            "kv", "import", $"redis://ann:{password}@127.0.0.1:{source.Port}", "--node", $"127.0.0.1:{target.Port}");

        var (wrong, right) = (await ImportAsync("sword"), await ImportAsync("p%40ss/word"));

        Assert.Equal((2, 0, "1"), (wrong.ExitCode, right.ExitCode, ImportSource.Call(target.Port, "GET", "a")));
        Assert.DoesNotMatch(@"\bsword|/word", wrong.Error + right.Error + right.Output);
    }

    private static async Task<ImportSource> StartReplicaAsync(ImportSource primary)
    {
        var replica = await ImportSource.StartAsync("valkey-9.1");
        replica.Client.Call("REPLICAOF", "127.0.0.1", $"{primary.Port}");
        primary.Client.Call("SET", "a", "zero");
        Assert.Equal("1", KeyClient.Show(primary.Client.Call("WAIT", "1", "20000")));
        await Eventually.Equals(
            "the replica's link", "up",
            () => Task.FromResult(InfoFields.Read(ImportSource.Call(replica.Port, "INFO"))["master_link_status"]),
            Deadline);
        return replica;
    }

    /// <summary>Writes go on from before the snapshot until after <paramref name="disturb"/>.</summary>
    private static async Task FollowAsync(ImportSource source, int entry, int reader, int databases, Func<Task> disturb)
    {
        source.Write(1000);
        ImportSource.WriteLarge(source.Client);
        source.Ports.ToList().ForEach(port => ImportSource.Call(port, "FUNCTION", "LOAD", Library));
        using var import = new FollowProcess(source.Url, entry);
        await import.SaysAsync("caught up", () => source.Write(100));

        // While it is stopped, expiries pass that the source removes in time.
        await import.SignalAsync("-STOP");
        source.Write(2000);
        source.Client.Call(source.Ports.Count() > 1 ? ["FLUSHALL"] : databases > 1 ? ["SWAPDB", "0", "1"] : ["PING"]);
        source.Write(1000);
        ImportSource.Call(source.Port, "CLIENT", "KILL", "TYPE", "replica");
        source.Write(500);
        await import.SignalAsync("-CONT");
        await import.SaysAsync("continues where it ended");
        if (databases > 1)
        {
            // A failover during SWAPDB rightly stops the import, because nobody knows whether it ran.
            ImportSource.Call(source.Port, "SET", "swapped", "yes");
            await Eventually.Equals(
                "the write after SWAPDB", "yes",
                () => Task.FromResult(ImportSource.Call(reader, "GET", "swapped")), Deadline);
        }

        for (var disturbing = Task.Run(disturb); !disturbing.IsCompletedSuccessfully; source.Write(300))
        {
            await (disturbing.IsFaulted ? disturbing : Task.CompletedTask);
        }

        source.Write(300);
        (await import.CutOverAsync()).Ok();

        await Eventually.Equals(
            "the keys that differ", "", () => Task.FromResult(Difference(source, reader, databases)), Deadline);
        Assert.Equal("42", ImportSource.Call(reader, "FCALL", "answer", "0"));
    }

    private static string Difference(ImportSource source, int target, int databases)
    {
        var (theirs, ours) = (source.Contents(), new List<string>());
        for (var database = 0; database < databases; database++)
        {
            using var client = new KeyClient(target, database);
            ours.AddRange(client.Contents());
        }

        Assert.True(theirs.Count > 30, $"only {theirs.Count} keys");
        return string.Join('\n', theirs.Except(ours).Select(line => "source: " + line).Take(5)
            .Concat(ours.Except(theirs).Select(line => "target: " + line).Take(5))
                .Select(line => line[..Math.Min(line.Length, 600)]));
    }
}
