using Xunit;

namespace Trefoil.Unit.KeyValue.Server;

/// <summary>Long patterns and long lists of names are refused, or cost their length.</summary>
public sealed class LongArgumentTests
{
    [Theory]
    [InlineData("KEYS")]
    [InlineData("SCAN 0 MATCH")]
    [InlineData("SSCAN s 0 MATCH")]
    [InlineData("PSUBSCRIBE short*")]
    [InlineData("PUBSUB CHANNELS")]
    [InlineData("COMMAND LIST FILTERBY PATTERN")]
    [InlineData("FUNCTION LIST LIBRARYNAME")]
    public void A_pattern_with_a_long_part_is_refused(string command)
    {
        using var session = new RespSession();
        session.Call("SADD s member");

        Assert.StartsWith("-ERR pattern too long", session.Call($"{command} *{new string('a', 1024)}"));
        Assert.False(session.Client.IsSubscribed);
        Assert.StartsWith("*", session.Call($"{command} *{new string('a', 1023)}"));
    }

    [Theory]
    [InlineData("CONFIG GET", "config|get")]
    [InlineData("ACL SETUSER u", "acl|setuser")]
    public void A_long_list_is_refused_with_the_limit(string command, string name)
    {
        using var session = new RespSession();

        Assert.Equal(
            $"-ERR the arguments of '{name}' may have 16384 bytes in all\r\n",
            session.Call(command + string.Concat(Enumerable.Repeat(" ~abc", 4097))));
    }

    [Fact]
    public void All_parameters_can_be_named_in_one_command()
    {
        using var session = new RespSession();
        var all = session.Call("CONFIG GET *");
        var names = all.Split("\r\n").Where((_, line) => line % 4 == 2);

        Assert.Equal(all, session.Call(["CONFIG", "GET", .. names]));
    }

    [Theory]
    [InlineData("COMMAND DOCS")]
    [InlineData("LATENCY HISTOGRAM")]
    public void A_command_that_is_named_again_is_described_once(string command)
    {
        using var session = new RespSession();
        session.Call("SET k v");

        Assert.StartsWith("*2\r\n$3\r\nset\r\n", session.Call($"{command} set SET set"));
    }
}
