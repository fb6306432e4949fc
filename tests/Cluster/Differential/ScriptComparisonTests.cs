using System.Text;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Differential;

/// <summary>The same scripts on Valkey 9.1 and on Trefoil give the same bytes, in both protocols and both modes.</summary>
[Interop]
public sealed class ScriptComparisonTests
{
    private const string Write = "return redis.call('set', KEYS[1], ARGV[1])";

    /// <summary>One script a line, in which <c>¶</c> is a line break. Each gets two keys of one slot and two arguments.</summary>
    private const string Scripts = """
        return {KEYS, ARGV, #KEYS, #ARGV}
        return {1, -3.9, 'a', true, false, {}, {{2}}, nil, 2}
        return {2^53, -2^62, function() end}
        return {{ok='a\r\nb'}, {err='A b\n'}, {err=1}, {ok='a\0b'}}
        return {{double=0.1}, {double=1e100}, {double=1/0}, {double=3}, {double=1.5e-7}, {big_number='1\r2'}}
        return {{map={a={set={b=true}}}}, {verbatim_string={format='txt', string='b'}}, {verbatim_string={}}}
        return setmetatable({}, {__index=function() error('never') end})
        redis.setresp(3) return {true, false, redis.call('get', KEYS[1]) == nil, redis.call('blpop', KEYS[1], 0) == nil}
        return {redis.call('get', KEYS[1]), redis.call('blpop', KEYS[1], 0), redis.call('wait', 1, 0), redis.call('ping')}
        redis.call('hset', KEYS[1], 'a', 1) redis.setresp(3) return redis.call('hgetall', KEYS[1])
        redis.call('zadd', KEYS[1], 1.5, 'a', '-inf', 'b') redis.setresp(3) return redis.call('zrange', KEYS[1], 0, -1, 'withscores')
        redis.call('sadd', KEYS[1], 'c', 'a', 'b') return redis.call('sort', KEYS[1], 'by', 'nosort')
        redis.call('rpush', KEYS[1], 0.1, 1e15, 5e18, 2^63, 1e-5, 0.0001234, 1/3, -1/0) return redis.call('lrange', KEYS[1], 0, -1)
        redis.call('set', KEYS[1], 1, 'px', 1000) redis.call('rename', KEYS[1], KEYS[2]) return redis.call('pttl', KEYS[2])
        redis.call('set', KEYS[1] .. 'undeclared', 1) return redis.call('incrbyfloat', KEYS[1] .. 'undeclared', 0.5)
        redis.call('set', KEYS[1], 'kept') redis.call('incr', KEYS[1])
        redis.call('set', KEYS[1], 'a') return {redis.pcall('lpop', KEYS[1]), pcall(redis.call, 'lpop', KEYS[1])}
        return {xpcall(function() redis.call('nosuch') end, function(e) return e.err end)}
        return redis.call()
        return redis.call('get')
        return redis.call('multi')
        return redis.pcall('get', {})
        error('x')
        error('a\nb', 0)
        error()
        error({})
        error({err='MY x'})
        local function f()¶error(redis.error_reply('x'))¶end¶f()
        local a = nil + 1
        return nosuch
        x = 1
        redis.call = nil
        return (
        return {redis.error_reply('-A b\r\n'), redis.error_reply(''), redis.error_reply(1), redis.status_reply('a'), redis.status_reply()}
        return {redis.sha1hex(''), redis.sha1hex(12), redis.replicate_commands(), redis.breakpoint(), server == redis}
        return {redis.LOG_DEBUG, redis.LOG_WARNING, redis.REPL_NONE, redis.REPL_AOF, redis.REPL_SLAVE, redis.REPL_ALL}
        return {redis.acl_check_cmd('get', 'a'), pcall(redis.acl_check_cmd, 'nosuch')}
        return {{pcall(redis.setresp, 4)}, {pcall(redis.set_repl, 9)}, {pcall(redis.log, 9, 'x')}, {pcall(redis.log, 1)}}
        redis.call('set', KEYS[1], cjson.encode({1, 'a'})) return cmsgpack.pack(cjson.decode(redis.call('get', KEYS[1])))
        #!lua
        #!js¶return 1
        #!lua a=b¶return 1
        #!lua flags=no-writes,¶return 1
        #!lua flags=¶error('x')
        #!lua flags=no-writes¶redis.call('publish', 'a', 'b')
        #!lua flags=no-cluster,allow-stale¶return 1
        """;

    private static readonly string[][] Commands =
    [
        ["EVAL", "return 1", "x"], ["EVAL", "return 1", "-1"], ["EVAL", "return 1", "1"], ["EVALSHA", "a", "0"],
        ["EVAL_RO", Write, "1", "k", "v"], ["EVAL_RO", "#!lua\nreturn 1", "0"], ["COMMAND", "GETKEYS", "EVAL", "x", "0"],
        ["SCRIPT", "LOAD", "return 1"], ["SCRIPT", "LOAD", "return ("], ["SCRIPT", "KILL"], ["SCRIPT", "FLUSH", "x"],
        ["SCRIPT", "EXISTS", "E0E1F9FABFC9D4800C877A703B823AC0578FF8DB", "a"], ["SCRIPT", "DEBUG", "NO"],
        ["SCRIPT", "SHOW", "e0e1f9fabfc9d4800c877a703b823ac0578ff8db"], ["EVALSHA_RO", "e0e1f9fabfc9d4800c877a703b823ac0578ff8db", "0"],
        ["SCRIPT", "FLUSH", "ASYNC"], ["EVALSHA", "e0e1f9fabfc9d4800c877a703b823ac0578ff8db", "0"],
        ["EVAL", "return redis.call('mset', KEYS[1], 1, KEYS[2], 2)", "2", "a", "b"],
        ["EVAL", "#!lua\nreturn redis.call('get', 'b')", "1", "a"],
        ["MULTI"], ["EVAL", Write, "1", "k", "v"], ["EVAL", "error('x')", "0"], ["GET", "k"], ["EXEC"],
        ["WATCH", "k"], ["EVAL", Write, "1", "k", "w"], ["MULTI"], ["EXEC"],
        ["CONFIG", "SET", "maxmemory", "1"], .. UnderRefusal(), ["CONFIG", "SET", "maxmemory", "0"],
        ["CONFIG", "SET", "min-replicas-to-write", "1"], .. UnderRefusal(), ["CONFIG", "SET", "min-replicas-to-write", "0"],
    ];

    private static readonly string[][] AcrossDatabases =
    [
        ["SELECT", "2"], ["EVAL", "redis.call('set', 'a', 2) redis.call('select', 3) redis.call('set', 'a', 3)", "0"], ["GET", "a"],
        ["EVAL", "redis.call('swapdb', 2, 3) redis.call('move', 'a', 4) return {redis.call('dbsize'), redis.call('keys', '*')}", "0"],
        ["EVAL", "redis.call('flushall') redis.call('set', 'b', 1) return redis.call('mget', 'a', 'b')", "0"],
        ["EVAL", "redis.call('select', 16)", "0"], ["SELECT", "0"],
    ];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Scripts_answer_as_on_valkey(bool standalone)
    {
        using var valkey = await RedisServer.StartValkeyAsync(cluster: !standalone);
        await using var trefoil = await EmbeddedServer.StartAsync(standalone);
        using var judge = new RawConnection(valkey.Port);
        using var judged = new RawConnection(trefoil.Port);
        var differences = new List<string>();
        foreach (var protocol in new[] { "2", "3" })
        {
            judge.Call("HELLO", protocol);
            judged.Call("HELLO", protocol);
            var scripts = Scripts.Split('\n').SelectMany(script => new string[][]
            {
                ["EVAL", script.Replace('¶', '\n'), "2", "{t}a", "{t}b", "x", ""], ["DEBUG", "DIGEST"], ["FLUSHALL"],
            });
            foreach (var command in scripts.Concat(Commands).Concat(standalone ? AcrossDatabases : []).Append(["FLUSHALL"]))
            {
                var expected = Encoding.Latin1.GetString(judge.Call(command)).Replace("This Valkey ", "This Redis ", StringComparison.Ordinal);
                if (Encoding.Latin1.GetString(judged.Call(command)) is var actual && actual != expected)
                {
                    differences.Add($"RESP{protocol} {string.Join(' ', command)}\n  valkey  {expected}\n  trefoil {actual}");
                }
            }
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences).Replace("\r\n", "|", StringComparison.Ordinal));
    }

    private static IEnumerable<string[]> UnderRefusal() => new[]
    {
        Write, "#!lua\nreturn 1", "return redis.call('get', KEYS[1])", "redis.call('del', KEYS[1]) " + Write,
        "#!lua flags=allow-oom\n" + Write, "#!lua flags=no-writes\nreturn 1",
    }.Select(script => new[] { "EVAL", script, "1", "k", "v" });
}
