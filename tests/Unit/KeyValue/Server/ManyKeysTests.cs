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
}
