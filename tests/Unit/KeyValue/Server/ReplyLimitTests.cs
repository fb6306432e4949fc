using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.Settings;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Unit.KeyValue.Server;

/// <summary>A reply that no buffer can hold.</summary>
public sealed class ReplyLimitTests
{
    private const string TooLong = "-ERR reply too long";

    private static readonly string Value = new('x', 10_000);

    [Theory]
    [InlineData("SRANDMEMBER {k}s -300000")]
    [InlineData("SRANDMEMBER {k}s -9223372036854775807")]
    [InlineData("HRANDFIELD {k}h -300000 WITHVALUES")]
    [InlineData("ZRANDMEMBER {k}z -300000")]
    [InlineData("ZRANDMEMBER {k}z -4611686018427387903 WITHSCORES")]
    public void Draws_for_gigabytes_are_refused_after_the_first_few(string command)
    {
        using var session = new RespSession();
        Fill(session);

        var before = GC.GetAllocatedBytesForCurrentThread();
        var reply = session.Call(command);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 4 << 20);
        Assert.StartsWith(TooLong, reply);
        Assert.Equal("+PONG\r\n", session.Call("PING"));
    }

    [Theory]
    [InlineData("MGET", " {k}v", "")]
    [InlineData("HMGET {k}h", " f", "")]
    [InlineData("HGETEX {k}h FIELDS 2000", " f", "")]
    [InlineData("SORT {k}s ALPHA", " GET #", "")]
    [InlineData("XREAD STREAMS", " {k}x", " 0")]
    [InlineData("XREADGROUP GROUP g c STREAMS", " {k}x", " 0")]
    [InlineData("XCLAIM {k}x g c 0", " 1-1", "")]
    [InlineData("COMMAND INFO", " client", "")]
    public void A_request_that_names_one_thing_too_often_gets_an_error(string start, string first, string second)
    {
        using var node = SmallNode();
        using var session = new RespSession(RespSession.Whole(), node);
        Fill(session);

        Assert.StartsWith(TooLong, session.Call(start + Repeat(first) + Repeat(second)));
        Assert.Equal(":10000\r\n", session.Call("STRLEN {k}v"));
    }

    [Theory]
    [InlineData("GET", "{k}v")]
    [InlineData("GETEX", "{k}v")]
    [InlineData("SET", "{k}v", "other", "NX", "GET")]
    [InlineData("EVAL", "return redis.call('GET', KEYS[1])", "1", "{k}v")]
    public void A_transaction_has_errors_for_the_replies_beyond_the_limit_and_runs_to_its_end(params string[] read)
    {
        using var node = SmallNode();
        using var session = new RespSession(RespSession.Whole(), node);
        Fill(session);
        session.Call("MULTI");
        for (var i = 0; i < 200; i++)
        {
            session.Call(read);
        }

        session.Call("INCR {k}n");
        var reply = session.Call("EXEC");

        Assert.StartsWith($"*201\r\n$10000\r\n{Value}\r\n", reply);
        Assert.Equal(200, reply.AsSpan().Count(TooLong) + reply.AsSpan().Count("$10000"));
        Assert.InRange(reply.Length, 700_000, 1 << 20);
        Assert.EndsWith("\r\n:1\r\n", reply);
    }

    [Fact]
    public void A_blocked_read_gets_the_error_and_the_write_that_wakes_it_does_not()
    {
        using var node = SmallNode();
        using var reader = new RespSession(RespSession.Whole(), node);
        using var writer = reader.Another();
        reader.Call("XREAD BLOCK 0 STREAMS" + Repeat(" x") + Repeat(" $"));

        Assert.Equal("$3\r\n1-1\r\n", writer.Call("XADD", "x", "1-1", "f", Value));
        Assert.StartsWith(TooLong, reader.Resume());
    }

    [Fact]
    public void A_reply_longer_than_a_buffer_can_be_closes_its_client_and_no_other()
    {
        using var session = new RespSession();
        using var other = session.Another();
        session.Call("HSET", "h", "field", new string('x', 1000));
        session.Client.Output.MaxBytes = 100_000;
        var request = System.Text.Encoding.Latin1.GetBytes(RespSession.Encode("HRANDFIELD", "h", "-1000000", "WITHVALUES"));
        var start = 0;

        Assert.Equal(LoopState.Abort, session.Loop.Run(request, ref start, request.Length));

        Assert.Equal("$5\r\nfield\r\n", other.Call("HRANDFIELD h"));
        Assert.Contains("client_output_buffer_limit_disconnections:1", other.Call("INFO stats"), StringComparison.Ordinal);
    }

    /// <summary>It has room for replies of 768 KiB.</summary>
    private static KeyValueServer SmallNode()
    {
        var settings = new ServerSettings { MemoryRoom = 64 << 20, Limits = new() { MaxBulk = 64 << 10 } };
        var node = new KeyValueServer(new Keyspace(), RespSession.Whole(), TimeProvider.System, settings, new Prng(1));
        node.Member.Group.Output.Limit = 1 << 20;
        return node;
    }

    private static string Repeat(string words) => string.Concat(Enumerable.Repeat(words, 2000));

    private static void Fill(RespSession session)
    {
        session.Call("SET", "{k}v", Value);
        session.Call("SADD", "{k}s", Value);
        session.Call("HSET", "{k}h", "f", Value);
        session.Call("ZADD", "{k}z", "1", Value);
        session.Call("XADD", "{k}x", "1-1", "f", Value);
        session.Call("XGROUP CREATE {k}x g 0");
        session.Call("XREADGROUP GROUP g c STREAMS {k}x >");
    }
}
