using System.Text;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Differential;

/// <summary>FUNCTION and FCALL answer as Valkey 9.1 does, and each takes the other's dumps.</summary>
[Interop]
public sealed class FunctionComparisonTests
{
    private const string Register = "redis.register_function";
    private const string One = Register + "('f', function() return 1 end)";

    private static readonly string[] Headers =
    [
        "", "#!lua name=l ", "#!lua name=\n", "#!lua name=a-b\n", "#!LUA NAME=a\n", "#!lua name=\"a\n", "#!lua  name='a'\r\n",
        "#!lua \"name=a\"\n", "#!js name=a\n", "#!js\n", "#! lua name=a\n", "#!lua flags=no-writes name=a\n", "#!\n",
        "#!lua name=a name=b\n",
    ];

    /// <summary><c>R</c> stands for <see cref="Register"/>, and <c>F</c> for an empty function.</summary>
    private static readonly string[] Bodies =
    [
        "", "error('a')", "return math.x", "a = 1", "redis.x = 1", "return redis.call", "R()", "R(1)", "R(1, F)", "R(nil, 1)",
        "R('a', 1)", "R('a-b', F)", "R('', F)", "R('f', F) R('f', F)", "R('f', F, 1)", "R{1}", "R{}", "R{x = 1}",
        "R{function_name = 'f'}", "R{callback = 1}", "R{description = {}}", "R{function_name = {}}", "R{[{}] = 1}",
        "R{function_name = 'f', callback = F, flags = 1}", "R{function_name = 'f', callback = F, flags = {'x'}}",
        "R{function_name = 'f', Callback = F, description = 'x y', flags = {'allow-stale', 'allow-oom', 'no-writes'}}",
        "R{function_name = 'f', callback = F, flags = {'no-cluster', 'allow-cross-slot-keys'}}",
        "local r = R\nR('f', function() r('g', F) end)", "R('f', function() error('x') end)",
        "R('f', function() return redis.call('nope') end)", "R('f', function() return ARGV end)",
        "local log = server.log\nR('f', function(...) log(redis.LOG_DEBUG, 'x') return {...} end)",
        "local s = ('a'):upper() R('f', function(k, a) return redis.call('set', k[1], s .. a[1], 'get') end)",
        "R{function_name = 'f', callback = function(k) return redis.call('del', k[1]) end, flags = {'no-writes'}}",
    ];

    private static readonly string[] Calls =
    [
        "FUNCTION LIST WITHCODE", "FUNCTION STATS", "FCALL f 1 k v", "FCALL F 1 k w", "FCALL_RO f 1 k v", "FUNCTION FLUSH",
    ];

    private static readonly string[] Others =
    [
        "FCALL nope x", "FCALL f x", "FCALL f -1", "FCALL f 2 k", "FUNCTION LIST LIBRARYNAME L*", "FUNCTION LIST LIBRARYNAME x",
        "FUNCTION LIST x", "FUNCTION LIST LIBRARYNAME", "FUNCTION LIST WITHCODE WITHCODE", "FUNCTION LOAD x y", "FUNCTION KILL",
        "FUNCTION RESTORE x", "FUNCTION RESTORE x y", "FUNCTION RESTORE x y z", "FUNCTION FLUSH x", "FUNCTION flush SYNC x",
        "MULTI", "FCALL f 0", "FUNCTION DELETE L", "FUNCTION DELETE l", "FCALL f 0", "EXEC", "FUNCTION FLUSH ASYNC",
    ];

    [Theory]
    [InlineData(false, "2")]
    [InlineData(true, "3")]
    public async Task Replies_are_the_same(bool sharded, string protocol)
    {
        using var judge = await RedisServer.StartValkeyAsync(sharded);
        await using var server = await EmbeddedServer.StartAsync(standalone: !sharded);
        using var theirs = new RawConnection(judge.Port);
        using var ours = new RawConnection(server.Port);
        theirs.Call("HELLO", protocol);
        ours.Call("HELLO", protocol);
        var differences = new List<string>();
        var libraries = Headers.Select(header => header + One).Concat(Bodies.Select(body => "#!lua name=l\n" + Expand(body)));
        foreach (var library in libraries)
        {
            Compare(library, "FUNCTION", "LOAD", library);
            Array.ForEach(Calls, call => Compare(library, call.Split(' ')));
        }

        Compare("new", "FUNCTION", "LOAD", $"#!lua name=l\n{One}");
        Compare("known", "FUNCTION", "LOAD", "#!lua name=l\nx x");
        Compare("taken", "FUNCTION", "LOAD", $"#!lua name=m\n{One}");
        Array.ForEach(Others, call => Compare("", call.Split(' ')));

        Assert.True(differences.Count == 0, string.Join('\n', differences));

        void Compare(string about, params string[] command)
        {
            var (expected, actual) = (Text(theirs.Call(command)), Text(ours.Call(command)));
            if (expected != actual)
            {
                differences.Add($"{about} / {string.Join(' ', command)}:\n  Valkey {expected}\n  Trefoil {actual}");
            }
        }
    }

    [Fact]
    public async Task Dumps_pass_both_ways()
    {
        using var judge = await RedisServer.StartValkeyAsync(cluster: false);
        await using var server = await EmbeddedServer.StartAsync(standalone: true);
        using var theirs = new RawConnection(judge.Port);
        using var ours = new RawConnection(server.Port);

        // Long and repetitive, so that Valkey compresses it.
        theirs.Call("FUNCTION", "LOAD", $"#!lua name=l\n{One} --{new string('é', 5000)}");
        var listed = Text(theirs.Call("FUNCTION", "LIST", "WITHCODE"));
        foreach (var (from, to) in new[] { (theirs, ours), (ours, theirs) })
        {
            var dump = Text(from.Call("FUNCTION", "DUMP"));
            var payload = dump[(dump.IndexOf('\n', StringComparison.Ordinal) + 1)..^2];
            Assert.Equal("+OK\r\n", Text(to.Call("FUNCTION", "RESTORE", payload, "FLUSH")));
            Assert.Equal("-ERR Library l already exists\r\n", Text(to.Call("FUNCTION", "RESTORE", payload)));
            Assert.Equal(listed, Text(to.Call("FUNCTION", "LIST", "WITHCODE")));
        }
    }

    private static string Expand(string body) =>
        System.Text.RegularExpressions.Regex.Replace(body, @"\b[RF]\b", found => found.Value == "R" ? Register : "function() end");

    private static string Text(byte[] reply) => Encoding.Latin1.GetString(reply);
}
