using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Unit.KeyValue.Server;
using Xunit;

namespace Trefoil.Unit.KeyValue.Replication;

/// <summary>No message tells of a write before the replicas have it.</summary>
public sealed class HeldMessagesTests : IDisposable
{
    private readonly Copy _primary = Copy.Open(new MemoryDisk());
    private readonly RespSession _subscriber;

    public HeldMessagesTests()
    {
        _primary.Lead(new ClusterId(1, 1), 1);
        _subscriber = _primary.Session.Another();
        _subscriber.Call("PSUBSCRIBE *");
        Acknowledge();
    }

    public static TheoryData<string> Writes =>
    [
        RespSession.Encode("EVAL", "redis.call('PUBLISH', 'news', 'paid') redis.call('SET', KEYS[1], 1)", "1", "k"),
        "MULTI\r\nPUBLISH news paid\r\nSET k 1\r\nEXEC\r\n",
        "MULTI\r\nSET k 1\r\nPUBLISH news paid\r\nEXEC\r\n",
        "SET k 1\r\nPUBLISH news paid\r\n",
        "CONFIG SET notify-keyspace-events EA\r\nSET paid 1\r\n",
    ];

    [Theory]
    [MemberData(nameof(Writes))]
    public void A_message_arrives_once_its_write_is_acknowledged(string commands)
    {
        _primary.Session.Send(commands);
        Assert.Equal("", Heard());

        Acknowledge();

        Assert.EndsWith("paid\r\n", Heard());
    }

    [Theory]
    [MemberData(nameof(Writes))]
    public void A_deposed_primary_drops_it(string commands)
    {
        _primary.Session.Send(commands);
        Assert.Equal("", Heard());

        _primary.Replica.Follow();

        Assert.Equal("", Heard());
    }

    [Fact]
    public void Only_the_writers_own_messages_wait_behind_it()
    {
        using var other = _primary.Session.Another();
        _primary.Session.Send("SET k 1\r\nPUBLISH news first\r\n");

        Assert.Equal(":1\r\n", other.Call("PUBLISH news passing"));
        Assert.EndsWith("passing\r\n", Heard());
        Acknowledge();
        Assert.Equal(":1\r\n", _primary.Session.Call("PUBLISH news second"));

        Assert.Matches("(?s)first.*second", Heard());
    }

    [Fact]
    public void Messages_beyond_the_limit_are_dropped_and_counted_until_the_write_is_acknowledged()
    {
        _subscriber.Call("PUNSUBSCRIBE *");
        var publish = RespSession.Encode("PUBLISH", "news", new string('x', 1 << 20));

        _primary.Session.Send("SET k 1\r\n" + string.Concat(Enumerable.Repeat(publish, 35)));
        Acknowledge();
        Heard();
        _primary.Session.Send("SET k 2\r\n" + publish);

        Assert.Equal(3, _primary.Server.Statistics.DroppedPublishes);
    }

    public void Dispose()
    {
        _subscriber.Dispose();
        _primary.Dispose();
    }

    private void Acknowledge()
    {
        _primary.Server.Member.CommitLog();
        _primary.Replica.Acked(_primary.Keys.LastLsn);
    }

    private string Heard()
    {
        _primary.Server.Member.CommitLog();
        return _subscriber.Send("");
    }
}
