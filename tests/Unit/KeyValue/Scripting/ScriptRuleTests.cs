using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.Transport;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Sharding;
using Trefoil.Storage.Files;
using Trefoil.Unit.KeyValue.Replication;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.KeyValue.Transport;
using Trefoil.Unit.Security;
using Xunit;

namespace Trefoil.Unit.KeyValue.Scripting;

/// <summary>What a script may do, and what becomes of its writes.</summary>
public sealed class ScriptRuleTests
{
    private const string Write = "return redis.call('set', 'k', 1)";
    private const string Read = "return redis.call('exists', 'k')";

    [Fact]
    public void The_writes_of_a_script_are_one_record_even_if_it_fails()
    {
        using var node = Primary(Standalone());
        var before = node.Log.LastLsn;
        Starts("-ERR user_script:1: x", node.Session,
            "redis.call('mset', 'a', 1, 'b', 2) redis.call('select', 3) redis.call('set', 'c', 3) error('x')");
        Assert.Equal(before + 1, node.Log.LastLsn);
        Assert.Equal(before + 1, node.Session.Client.NeededLsn);
        Assert.Equal(":2\r\n", node.Session.Call("EXISTS a b c"));
        node.Session.Call("SELECT 3");
        Starts("$1\r\n3", node.Session, "return redis.call('get', 'c')");
    }

    [Fact]
    public void Scripts_in_a_transaction_share_its_record()
    {
        using var node = Primary(Standalone());
        var (session, before) = (node.Session, node.Log.LastLsn);
        session.Call("MULTI");
        Starts("+QUEUED", session, Write);
        session.Call("SET other 1");
        Starts("+QUEUED", session, "redis.setresp(3) return redis.call('incr', 'k')");
        Assert.Equal("*3\r\n+OK\r\n+OK\r\n:2\r\n", session.Call("EXEC"));
        Assert.Equal(before + 1, node.Log.LastLsn);
    }

    [Fact]
    public void A_blocked_client_is_served_after_the_script()
    {
        using var session = new RespSession();
        using var waiter = session.Another();
        waiter.Call("BLPOP k 0");
        Starts(":2", session, "redis.call('rpush', 'k', 'a') return redis.call('lpush', 'k', 'b')");
        Assert.Equal("*2\r\n$1\r\nk\r\n$1\r\nb\r\n", waiter.Resume());
    }

    [Fact]
    public void When_sharded_a_script_stays_in_one_slot()
    {
        using var session = new RespSession();
        Assert.Equal("+OK\r\n", session.Call("EVAL", "return redis.call('set', '{a}undeclared', 1)", "1", "a"));
        const string Two = "redis.call('get', 'a') return redis.call('get', 'b')";
        Starts("-ERR Script attempted to access keys that do not hash to the same slot", session, Two);
        Starts("-ERR When sharded, Trefoil keeps a script in one", session, "#!lua flags=allow-cross-slot-keys\n" + Two);
        Assert.StartsWith("-CROSSSLOT", session.Call("EVAL", "return 1", "2", "a", "b"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_read_only_script_cannot_write_and_no_write_can_skip_the_log()
    {
        using var session = new RespSession();
        const string Refused = "-ERR Write commands are not allowed from read-only scripts.";
        Starts(Refused, session, Write, "EVAL_RO");
        Starts(Refused, session, "#!lua flags=no-writes\nredis.call('publish', 'a', 'b')");
        Starts("-ERR Can not execute a script with write flag", session, "#!lua\nreturn 1", "EVAL_RO");
        Starts("-ERR Trefoil logs and replicates every write", session, "redis.set_repl(redis.REPL_AOF) " + Write);
        Starts(":0", session, "redis.set_repl(redis.REPL_NONE) " + Read);
        Starts("+OK", session, Write);
    }

    [Theory]
    [InlineData("maxmemory", "-OOM ")]
    [InlineData("min-replicas-to-write", "-NOREPLICAS ")]
    public void A_refusal_comes_before_the_first_write(string setting, string refusal)
    {
        using var session = new RespSession();
        session.Call($"CONFIG SET {setting} 1");
        Starts(refusal, session, Write);
        Starts(refusal, session, "#!lua\nreturn 1");
        Starts(":0", session, Read);
        Starts(":0", session, "#!lua flags=no-writes\n" + Read);
        Starts(setting == "maxmemory" ? "+OK" : refusal, session, "redis.call('del', 'k') " + Write);
        Starts(setting == "maxmemory" ? "+OK" : refusal, session, "#!lua flags=allow-oom\n" + Write);
    }

    [Fact]
    public void A_replica_runs_scripts_that_only_read()
    {
        var cluster = new ScriptedCluster(2) { SelfIndex = 1 };
        cluster.Assign(0, 0, HashSlot.Count - 1);
        cluster.Follow(1, 0);
        cluster.Join(1);
        using var session = new RespSession(cluster);
        session.Server.Replication.Publish(new ReplicaStatus { Role = ReplicaRole.Replica, Consistent = true }, TimeSpan.Zero);
        Assert.StartsWith("-MOVED ", session.Call("EVAL_RO", Read, "1", "k"), StringComparison.Ordinal);
        session.Call("READONLY");
        Assert.Equal(":0\r\n", session.Call("EVAL_RO", Read, "1", "k"));
        Starts("-READONLY ", session, Write);
        Starts("-READONLY ", session, "#!lua\nreturn 1");
        session.Call("CONFIG SET replica-serve-stale-data no");
        Starts("-MASTERDOWN ", session, "return 1");
        Starts(":1", session, "#!lua flags=no-writes,allow-stale\nreturn 1");
        Starts("-ERR Can not execute the command on a stale replica", session, "#!lua flags=no-writes,allow-stale\n" + Read);
    }

    [Fact]
    public void The_callers_permissions_hold_inside()
    {
        var access = new MemoryUsers([], _ => { }, TimeProvider.System).Access;
        var cluster = RespSession.Whole();
        using var server = new KeyValueServer(new Keyspace(), cluster, TimeProvider.System, new() { Access = access }, new Prng(1));
        using var session = new RespSession(cluster, server);
        using var user = session.Another();
        Assert.Equal("+OK\r\n", session.CallAndWait("ACL SETUSER app on nopass +@scripting +set ~k*"));
        Assert.Equal("+OK\r\n", user.CallAndWait("AUTH app any"));
        Starts("+OK", user, Write);
        Starts("-ERR ACL failure in script: User app has no permissions to run the 'exists' command", user, Read);
        Starts("-ERR ACL failure in script: No permissions to access a key", user, "redis.call('set', 'x', 1)");
        Starts("*2\r\n:1\r\n$-1", user, "return {redis.acl_check_cmd('set', 'k', 1), redis.acl_check_cmd('set', 'x', 1)}");
        Assert.StartsWith("-NOPERM", user.Call("EVAL", "return 1", "1", "x"), StringComparison.Ordinal);
        Assert.Contains("context\r\n$3\r\nlua\r\n$6\r\nobject\r\n$6\r\nexists", session.Call("ACL LOG"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("redis.call('set', 'k', string.rep('x', 1000))", "-ERR The script has written more than 1048576 bytes")]
    [InlineData("redis.call('set', 'k' .. i, string.rep('x', 1000))", "-ERR The script has written more than 1048576 bytes")]
    [InlineData("redis.call('setrange', 'k' .. i, 1000000, 'x')", "-OOM The script's writes have used up")]
    public void A_script_that_writes_for_ever_is_stopped_before_memory_runs_out(string write, string error)
    {
        using var node = Primary(Standalone(), memoryRoom: 16 << 20);
        var before = node.Log.LastLsn;
        Starts(error, node.Session, $"for i = 1, 1e9 do {write} end");
        Assert.Equal(before + 1, node.Log.LastLsn);
    }

    [Fact]
    public void Every_command_that_a_script_may_call_answers_at_once()
    {
        using var node = Primary(Standalone());
        var commands = node.Server.Table.All.Where(spec => spec is { IsScriptable: true, Handler: not null }).ToList();
        Assert.InRange(commands.Count, 150, 400);
        foreach (var spec in commands)
        {
            var name = spec.Name.Split('|');
            var reply = node.Session.Call([
                "EVAL", "redis.pcall(unpack(ARGV)) return 1", "0", .. name,
                .. Enumerable.Repeat("1", Math.Max(0, Math.Abs(spec.Arity) - name.Length))]);
            Assert.True(reply == ":1\r\n" && node.Server.Scripts.Run.Inner.Deferred is null, $"{spec.Name}: {reply}");
        }
    }

    [Theory]
    [InlineData(RespTransport.Epoll)]
    [InlineData(RespTransport.Kestrel)]
    internal async Task Scripts_commands_and_flushes_on_several_threads_lose_no_update(RespTransport transport)
    {
        const string Add = "for _, key in ipairs(ARGV) do redis.call('set', key, (redis.call('get', key) or 0) + 1) end return 1";
        await using var service = await LoopbackServer.StartAsync(transport, Standalone(), threads: 4);
        await Task.WhenAll(Enumerable.Range(0, 6).Select(async number =>
        {
            using var client = await service.ConnectAsync();
            string[] keys = number % 2 == 0 ? ["a", "b"] : ["b", "a"];
            for (var i = 0; i < 100; i++)
            {
                Assert.Equal(":1", await client.CallAsync(["EVAL", Add, "1", keys[0], .. keys]));
                await client.CallAsync("INCR", keys[1]);
                Assert.Equal("+OK", await client.CallAsync("SCRIPT", i % 25 == 0 ? "FLUSH" : "DEBUG", i % 25 == 0 ? "SYNC" : "NO"));
            }
        }));
        using var reader = await service.ConnectAsync();
        Assert.Equal(("$900", "$900"), (await reader.CallAsync("GET", "a"), await reader.CallAsync("GET", "b")));
    }

    private static ScriptedCluster Standalone()
    {
        var cluster = RespSession.Whole();
        cluster.Commit(request => new TopologyCommand.SetSetting(request, PlacementSettings.StandaloneKey, "true"));
        Assert.True(cluster.Topology.IsStandalone());
        return cluster;
    }

    private static Copy Primary(ScriptedCluster cluster, long memoryRoom = 0)
    {
        var node = Copy.Open(new MemoryDisk(), cluster: cluster, adjust: options => options with { MemoryRoom = memoryRoom });
        node.Lead(cluster.Topology.ClusterId, 1);
        node.Replica.HasPeers = false; // With peers, a script's text is a record too.
        return node;
    }

    private static void Starts(string expected, RespSession session, string script, string command = "EVAL") =>
        Assert.StartsWith(expected, session.Call(command, script, "0"), StringComparison.Ordinal);
}
