using System.Text;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Handlers.Data;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Unit.KeyValue.Server;

/// <summary>Commands that take another way when they name many keys.</summary>
public sealed class ManyKeysTests
{
    [Theory]
    [InlineData("SDIFFSTORE {k}rest {k}all", "SMISMEMBER", "*4\r\n:0\r\n:0\r\n:1\r\n:0\r\n")]
    [InlineData("ZDIFFSTORE {k}rest 23 {k}all", "ZMSCORE", "*4\r\n$-1\r\n$-1\r\n$1\r\n1\r\n$-1\r\n")]
    public void A_difference_leaves_out_the_members_of_many_small_sets(string command, string read, string found)
    {
        using var session = new RespSession();
        session.Call($"SADD {{k}}all {string.Join(' ', Enumerable.Range(0, 100))}");
        session.Call($"SADD {{k}}large {string.Join(' ', Enumerable.Range(70, 100))}");
        var small = Enumerable.Range(0, 20).Select(i => (Key: $"{{k}}{i}", Member: i)).ToList();
        small.ForEach(set => session.Call($"SADD {set.Key} {set.Member} other"));

        var reply = session.Call($"{command} {{k}}absent {string.Join(' ', small.Select(set => set.Key))} {{k}}large");

        Assert.Equal(":50\r\n", reply);
        Assert.Equal(found, session.Call($"{read} {{k}}rest 0 19 20 70"));
    }

    [Fact]
    public void A_key_that_is_named_often_is_one_input()
    {
        using var session = new RespSession();
        session.Call("MSET {k}often 1 {k}rare 1");
        var table = session.Server.Member.Store.Table(HashSlot.Of("k"u8));
        string[] keys = ["{k}rare", .. Enumerable.Repeat("{k}often", 1000), "{k}rare"];
        Entry EntryOf(string key) => table.Look(Encoding.ASCII.GetBytes(key), 0).Entry;

        lock (table)
        {
            Assert.Equal(["{k}rare", "{k}often"], RepeatedKeys.Once(keys, EntryOf));
            Assert.Equal(["{k}rare", "{k}rare", "{k}often"], RepeatedKeys.Merged(keys, EntryOf, same => [same[0]]));
        }
    }

    [Theory]
    [InlineData("SINTERCARD 41 # {k}b", ":1\r\n")]
    [InlineData("SINTERCARD 41 # {k}absent", ":0\r\n")]
    [InlineData("SUNIONSTORE {k}a # {k}b", ":3\r\n")]
    [InlineData("SDIFF {k}b #", "*1\r\n$1\r\nz\r\n")]
    [InlineData("SDIFF #", "*0\r\n")]
    [InlineData("ZDIFF 40 #", "*0\r\n")]
    [InlineData("ZINTERCARD 41 # {k}b", ":1\r\n")]
    public void Repeating_a_set_changes_no_result(string command, string reply)
    {
        using var session = new RespSession();
        session.Call("SADD {k}a x y");
        session.Call("SADD {k}b y z");

        Assert.Equal(reply, session.Call(command.Replace("#", Repeat("{k}a", 40))));
    }

    [Theory]
    [InlineData("ZUNIONSTORE", "SUM", "445", "-880")]
    [InlineData("ZUNIONSTORE", "MIN", "-28", "-100")]
    [InlineData("ZUNIONSTORE", "MAX", "50", "56")]
    [InlineData("ZINTERSTORE", "SUM", "445", null)]
    [InlineData("ZINTERSTORE", "MIN", "-28", null)]
    public void Each_weight_of_a_repeated_key_counts(string command, string aggregate, string x, string? y)
    {
        using var session = new RespSession();
        session.Call("ZADD {k}a 2 x -4 y");
        session.Call("ZADD {k}b 5 x");
        var weights = string.Join(' ', Enumerable.Range(-14, 40));

        session.Call($"{command} {{k}}to 41 {Repeat("{k}a", 40)} {{k}}b WEIGHTS {weights} 1 AGGREGATE {aggregate}");

        Assert.Equal(Bulk(x) + Bulk(y), session.Call("ZSCORE {k}to x") + session.Call("ZSCORE {k}to y"));
    }

    [Theory]
    [InlineData("XOR", 40, "", "\0\0\0")]
    [InlineData("XOR", 40, " {k}b", "5\0\0")]
    [InlineData("XOR", 41, " {k}b", "Tbc")]
    [InlineData("OR", 40, " {k}b", "ubc")]
    [InlineData("AND", 40, " {k}b", "!\0\0")]
    [InlineData("AND", 40, " {k}absent", "\0\0\0")]
    public void Bit_operations_count_a_repeated_key(string operation, int times, string other, string result)
    {
        using var session = new RespSession();
        session.Call("MSET {k}a abc {k}b 5");

        session.Call($"BITOP {operation} {{k}}a {Repeat("{k}a", times)}{other}");

        Assert.Equal(Bulk(result), session.Call("GET {k}a"));
    }

    [Fact]
    public void A_repeated_sketch_counts_once()
    {
        using var session = new RespSession();
        session.Call("PFADD {k}a x y");
        session.Call("PFADD {k}b y z");

        Assert.Equal(":3\r\n", session.Call($"PFCOUNT {Repeat("{k}a {k}absent", 40)} {{k}}b"));
    }

    private static string Repeat(string words, int times) => string.Join(' ', Enumerable.Repeat(words, times));

    private static string Bulk(string? text) => text is null ? "$-1\r\n" : $"${text.Length}\r\n{text}\r\n";
}
