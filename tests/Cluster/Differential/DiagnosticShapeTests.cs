using System.Text;
using System.Text.RegularExpressions;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Differential;

/// <summary>Replies full of measured numbers: all but the numbers is the same.</summary>
[Interop]
public sealed partial class DiagnosticShapeTests
{
    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Slow_commands_latencies_and_memory_have_the_shapes_of_valkey(int protocol)
    {
        using var valkey = await RedisServer.StartValkeyAsync();
        await using var trefoil = await EmbeddedServer.StartAsync();
        using var theirs = new RawConnection(valkey.Port);
        using var ours = new RawConnection(trefoil.Port);
        string[][] commands =
        [
            ["HELLO", $"{protocol}"], ["MEMORY", "STATS"], ["CLIENT", "SETNAME", "me"], ["CONFIG", "SET", "slowlog-log-slower-than", "0"], ["SLOWLOG", "RESET"],
            ["SET", "a", "1"], ["SET", "b", "2", "EX", "1000"], ["SET", "a", new string('x', 300)], ["GET"], ["NOPE"], ["MULTI"], ["GET", "a"], ["INCR", "b"], ["EXEC"],
            ["DEL", .. Enumerable.Range(0, 40).Select(i => $"{{a}}{i}")], ["DEL", .. Enumerable.Range(0, 31).Select(i => $"{{a}}{i}")], ["AUTH", "user", "secret"],
            ["CONFIG", "SET", "requirepass", ""], ["MIGRATE", "127.0.0.1", "1", "none", "0", "1", "AUTH2", "user", "secret"],
            ["HELLO", $"{protocol}", "SETNAME", "you"], ["SLOWLOG", "GET", "-1"], ["SLOWLOG", "LEN"], ["CONFIG", "SET", "slowlog-max-len", "2"],
            ["SLOWLOG", "LEN"], ["LATENCY", "LATEST"], ["CONFIG", "SET", "latency-monitor-threshold", "1"], ["DEBUG", "SLEEP", "0.01"], ["LATENCY", "HISTOGRAM", "nothing"],
            ["CONFIG", "SET", "slowlog-log-slower-than", "-1"], ["MEMORY", "STATS"], ["OBJECT", "IDLETIME", "a"], ["MEMORY", "USAGE", "a"],
        ];
        foreach (var command in commands)
        {
            string ShapeAt(RawConnection server) => $"{command[0]}: {Shape(command, server.Call(command))}";
            Assert.Equal(ShapeAt(theirs), ShapeAt(ours));
        }

        // The sleep is an event on both servers. Which other commands took a millisecond is chance.
        string[] latest = ["LATENCY", "LATEST"];
        Assert.All([theirs, ours], server => Assert.Contains(
            "*6\r\n$7\r\ncommand\r\n:#\r\n:#\r\n:#\r\n:#\r\n:#\r\n", Shape(latest, server.Call(latest)),
            StringComparison.Ordinal));
    }

    /// <summary>Both servers print a large ratio with an exponent, so that depends on the memory in use.</summary>
    [Theory]
    [InlineData("$21\r\n1.2115516655052264e+4\r\n")]
    [InlineData("$6\r\n1.5e-7\r\n")]
    public void A_ratio_with_an_exponent_has_the_shape_of_any_other(string ratio) =>
        Assert.Equal(Shape(["MEMORY"], [.. "$3\r\n1.5\r\n"u8]), Shape(["MEMORY"], Encoding.Latin1.GetBytes(ratio)));

    /// <summary>Numbers become one sign, except lengths; what HELLO says of the server is its own.</summary>
    private static string Shape(string[] command, byte[] reply)
    {
        var text = Encoding.Latin1.GetString(reply);
        if (command[0] == "HELLO")
        {
            return text[..1];
        }

        text = Number().Replace(text, "$1#");
        return command[0] is "MEMORY" ? Fraction().Replace(text, "#") : Address().Replace(text, "#");
    }

    [GeneratedRegex("([:,])-?[0-9][0-9.e+-]*")]
    private static partial Regex Number();

    [GeneratedRegex(@"\$[0-9]+\r\n[0-9][0-9.e+-]*\r\n|,-?[0-9][0-9.e+-]*")]
    private static partial Regex Fraction();

    [GeneratedRegex(@"\$1[0-9]\r\n127\.0\.0\.1:#")]
    private static partial Regex Address();
}
