using System.Text;
using Trefoil.KeyValue.Scripting;
using Trefoil.Unit.KeyValue.Server;
using Xunit;

namespace Trefoil.Unit.KeyValue.Scripting;

/// <summary>Conversions, errors and the cache. Expected replies are Valkey 9.1's, with <c>|</c> for a line break.</summary>
public sealed class EvalTests : IDisposable
{
    private const string Place = " script: on @user_script:1.|";
    private const string ShaOfReturnOne = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db";

    private readonly RespSession _session = new();

    public void Dispose() => _session.Dispose();

    [Theory]
    [InlineData("return {1, -3.9, 'a', true, false, {}, nil, 2}", "*6|:1|:-3|$1|a|:1|$-1|*0|", "*6|:1|:-3|$1|a|:1|_|*0|")]
    [InlineData("return {{ok='a\\nb'}, {err='A b\\n'}, 1e30}", "*3|+a b|-A b|:-9223372036854775808|", null)]
    [InlineData("redis.setresp(3) return {true, false}", "*2|:1|:0|", "*2|#t|#f|")]
    [InlineData("return {{double=0.1}, {big_number='1\\r2'}}", "*2|$3|0.1|$3|1 2|", "*2|,0.1|(1 2|")]
    [InlineData("return {{map={a=1}}, {set={b=true}}}", "*2|*2|$1|a|:1|*1|$1|b|", "*2|%1|$1|a|:1|~1|$1|b|")]
    [InlineData("return {verbatim_string={format='md', string='b'}}", "$1|b|", "=5|md :b|")]
    [InlineData("return {redis.call('set', 'k', 1).ok, redis.call('decrby', 'k', 3), redis.call('get', 'k')}", "*3|$2|OK|:-2|$2|-2|", null)]
    [InlineData("return {redis.call('get', 'k') == false, redis.call('blpop', 'k', 0) == false, redis.call('wait', 1, 0)}", "*3|:1|:1|:0|", null)]
    [InlineData("redis.setresp(3) redis.call('hset', 'k', 'a', 'b') return redis.call('hgetall', 'k').map.a", "$1|b|", null)]
    [InlineData("redis.setresp(3) redis.call('zadd', 'k', '-inf', 'a') return redis.call('zscore', 'k', 'a')", "$4|-inf|", ",-inf|")]
    [InlineData("redis.setresp(3) redis.call('sadd', 'k', 'a') return redis.call('smembers', 'k')", "*1|$1|a|", "~1|$1|a|")]
    [InlineData("redis.setresp(3) return redis.call('info', 'nosuch')", "$0||", "=4|txt:|")]
    public void Values_are_converted_for_both_protocols(string script, string resp2, string? resp3)
    {
        Assert.Equal(resp2, Eval(script));
        Call("FLUSHALL");
        Call("HELLO", "3");
        Assert.Equal(resp3 ?? resp2, Eval(script));
    }

    [Theory]
    [InlineData("redis.call('nosuch')", "-ERR Unknown command called from script" + Place)]
    [InlineData("redis.call('get')", "-ERR Wrong number of args calling command from script" + Place)]
    [InlineData("redis.call('get', {})", "-ERR Command arguments must be strings or integers" + Place)]
    [InlineData("redis.call('eval', 'return 1', 0)", "-ERR This Redis command is not allowed from script" + Place)]
    [InlineData("redis.call('cluster', 'bumpepoch')", "-ERR This Redis command is not allowed from script" + Place)]
    [InlineData("return redis.pcall('set', 'k', 1, 'x')", "-ERR syntax error|")]
    [InlineData("error({err='MY x'})", "-MY x" + Place)]
    [InlineData("error('x')", "-ERR user_script:1: x" + Place)]
    [InlineData("error({})", "-ERR unknown error" + Place)]
    [InlineData("return redis.error_reply('x')", "-ERR x|")]
    [InlineData("#!lua flags=a\nreturn 1", "-ERR Unexpected flag in script shebang: a|")]
    [InlineData("#!js\nreturn 1", "-ERR Could not find scripting engine 'js'|")]
    [InlineData("#!lua flags=no-cluster\nreturn 1", "-ERR Can not run script on cluster, 'no-cluster' flag is set.|")]
    [InlineData("#!lua\nerror({err='A b'})", "-A b script: on @user_script:2.|")]
    public void Errors_have_a_code_and_a_place(string script, string expected) => Assert.Equal(expected, Eval(script));

    [Fact]
    public void A_result_is_limited_in_depth_and_size()
    {
        Call("CONFIG", "SET", "lua-memory-limit", "1mb");
        Assert.Equal(
            string.Concat(Enumerable.Repeat("*2|", 1000).Concat(Enumerable.Repeat("-ERR reached lua stack limit|", 1001))),
            Eval("local t = {} t[1] = t t[2] = t return t"));
        string[] tooLarge =
        [
            "local t = {} for i = 1, 60 do t = {t, t} end return t",
            "local t = {} while true do t = {t} end",
            "local s = string.rep('x', 400000) return redis.call('rpush', 'k', s, s, s)",
            "redis.call('setrange', 'k', 2000000, 'x') return #redis.call('get', 'k')",
        ];
        Assert.All(tooLarge, script => Assert.StartsWith("-ERR not enough memory", Eval(script), StringComparison.Ordinal));
        Assert.StartsWith("-ERR not enough memory", Eval("return 1", "0", new string('x', 2 << 20)), StringComparison.Ordinal);
        Assert.Equal(":1|", Eval("return 1"));
    }

    [Fact]
    public void Loaded_scripts_stay_and_the_least_recently_used_of_the_others_is_evicted()
    {
        Assert.Equal($"$40|{ShaOfReturnOne}|", Call("SCRIPT", "LOAD", "return 1"));
        var (used, unused) = (Sha("return 2"), Sha("return 3"));
        for (var i = 2; i <= 502; i++)
        {
            Eval($"return {i}");
            Assert.Equal(":2|", Call("EVALSHA", used, "0"));
        }

        Assert.Equal("*3|:1|:1|:0|", Call("SCRIPT", "EXISTS", ShaOfReturnOne.ToUpperInvariant(), used, unused));
        Assert.Equal("$8|return 2|", Call("SCRIPT", "SHOW", used));
        Assert.Contains("|number_of_cached_scripts:501|", Call("INFO", "memory"), StringComparison.Ordinal);
        Assert.Contains("|evicted_scripts:1|", Call("INFO", "stats"), StringComparison.Ordinal);
        Assert.Equal("+OK|", Call("SCRIPT", "FLUSH"));
        Assert.Equal("-NOSCRIPT No matching script.|", Call("EVALSHA", ShaOfReturnOne, "0"));
    }

    [Fact]
    public void The_cache_is_limited_in_bytes()
    {
        Call("CONFIG", "SET", "lua-memory-limit", "1mb");
        var comment = " --" + new string('x', 100_000);
        Assert.Equal(":1|", Eval("return 1" + comment));
        Assert.StartsWith("$40|", Call("SCRIPT", "LOAD", "return 2" + comment), StringComparison.Ordinal);
        Assert.StartsWith("-OOM Cached scripts may take 131072 bytes", Eval("return 1" + comment), StringComparison.Ordinal);
    }

    [Fact]
    public void Time_stands_still_in_a_script()
    {
        Call("DEBUG", "SET-DISABLE-DENY-SCRIPTS", "1");
        Assert.Equal("*2|:1|:1|", Eval("""
            local began = redis.call('time')
            redis.call('set', 'k', 1, 'px', 1)
            redis.call('debug', 'sleep', 0.003)
            return {redis.call('pttl', 'k'), redis.call('time')[2] == began[2]}
            """));
        Assert.StartsWith("+Value at:", Call("DEBUG", "OBJECT", "k"), StringComparison.Ordinal);
        Assert.Equal(":0|", Eval("return redis.call('exists', 'k')"));
    }

    [Fact]
    public void Statistics_the_slow_log_and_monitors_see_the_commands_of_a_script()
    {
        using var monitor = _session.Another();
        monitor.Call("MONITOR");
        Call("CONFIG", "SET", "slowlog-log-slower-than", "0");
        Eval("redis.pcall('get') redis.call('incrby', 'k', 'x')");
        Assert.Matches("""^\+\S+ \[0 127.0.0.1:50000\] "EVAL" .*\n\+\S+ \[0 lua\] "incrby" "k" "x"\r\n$""", monitor.Send(""));
        Assert.Contains("|incrby|$1|k|$1|x|$15|127.0.0.1:50000|", Call("SLOWLOG", "GET"), StringComparison.Ordinal);
        Eval("return {err='\u001b[2J: x'}");
        var info = Call("INFO", "commandstats", "errorstats");
        Assert.Matches(@"cmdstat_eval:calls=2,[^|]*failed_calls=2\|", info);
        Assert.Matches(@"cmdstat_get:calls=0,[^|]*rejected_calls=1,", info);
        Assert.Matches(@"cmdstat_incrby:calls=1,[^|]*failed_calls=1\|", info);
        Assert.EndsWith("# Errorstats|errorstat_ERR:count=3||", info, StringComparison.Ordinal);
    }

    [Fact]
    public void The_log_gets_short_plain_lines_and_cannot_be_flooded()
    {
        var lines = new List<(int Level, string Text)>();
        _session.Server.Scripts.Log.Sink = (level, text) => lines.Add((level, text));
        Eval("redis.log(redis.LOG_WARNING, 'a\\27[2J\\n', 2) redis.log(redis.LOG_NOTICE, string.rep('x', 5000))");
        Assert.Equal([(3, "a [2J  2"), (2, new string('x', 1024))], lines);

        var log = new ScriptLog(new Testing.FakeClock()) { Sink = _session.Server.Scripts.Log.Sink };
        Enumerable.Range(0, 1000).ToList().ForEach(_ => log.Write(ScriptLog.Warning, "x"));
        Assert.Equal(102, lines.Count);
    }

    [Fact]
    public void A_cached_script_allocates_no_managed_memory()
    {
        const string Script = "redis.call('set', KEYS[1], ARGV[1] + 0.5) return {redis.call('get', KEYS[1]), redis.call('del', KEYS[1])}";
        var calls = RespSession.Encode("EVAL", Script, "1", "k", "1") + RespSession.Encode("EVALSHA", Sha(Script), "1", "k", "1");
        var bytes = Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat(calls, 500)));
        Call("CONFIG", "SET", "slowlog-log-slower-than", "-1", "latency-tracking", "no");
        var allocated = 0L;
        for (var round = 0; round < 2; round++)
        {
            var (start, before) = (0, GC.GetAllocatedBytesForCurrentThread());
            _session.Loop.Run(bytes, ref start, bytes.Length);
            allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            Assert.True(_session.Client.Output.Written.EndsWith("*2\r\n$3\r\n1.5\r\n:1\r\n"u8));
            _session.Client.Output.Drain(_session.Client.Output.Length);
        }

        Assert.InRange(allocated, 0, 8 * 1000);
    }

    private static string Sha(string script)
    {
        var sha = new byte[ScriptCache.ShaLength];
        ScriptCache.WriteSha(Encoding.ASCII.GetBytes(script), sha);
        return Encoding.ASCII.GetString(sha);
    }

    private string Eval(string script, params string[] rest) => Call(["EVAL", script, .. rest is [] ? ["0"] : rest]);

    private string Call(params string[] words) => _session.Call(words).Replace("\r\n", "|", StringComparison.Ordinal);
}
