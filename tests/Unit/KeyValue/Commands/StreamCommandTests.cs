using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Unit.KeyValue.Replication;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.KeyValue.Standalone;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.KeyValue.Commands;

/// <summary>What the comparison with Valkey leaves out: the clock, the feature level and how keys are found.</summary>
public sealed class StreamCommandTests
{
    [Fact]
    public void Generated_IDs_follow_the_clock_and_never_go_back()
    {
        var clock = new FakeClock();
        using var primary = Primary(clock);
        var now = primary.Server.NowMs;

        Assert.Equal([$"{now}-0", $"{now}-1"], new[] { Add("*"), Add("*") });
        clock.Advance(TimeSpan.FromMilliseconds(5));
        Assert.Equal($"{now + 5}-0", Add("*"));
        Add($"{now + 900}-{ulong.MaxValue}");
        Assert.Equal([$"{now + 901}-0", $"{now + 901}-1"], new[] { Add("*"), Add("*") });

        string Add(string id) => primary.Session.Run($"XADD s {id} f v").Split(' ')[1];
    }

    [Fact]
    public void Idle_times_count_from_the_last_delivery_and_the_last_attempt()
    {
        var clock = new FakeClock();
        using var primary = Primary(clock);
        var session = primary.Session;
        session.Run("XADD s 1-1 f v; XGROUP CREATE s g 0; XREADGROUP GROUP g ann STREAMS s >");
        clock.Advance(TimeSpan.FromMilliseconds(30));
        session.Run("XREADGROUP GROUP g ann STREAMS s >");
        clock.Advance(TimeSpan.FromMilliseconds(20));

        Assert.EndsWith("idle :20 $8 inactive :50", session.Run("XINFO CONSUMERS s g"), StringComparison.Ordinal);
        Assert.Equal(
            "*1 *4 $3 1-1 $3 ann :50 :1 *0", session.Run("XPENDING s g IDLE 50 - + 9; XPENDING s g IDLE 51 - + 9"));
        Assert.Equal("*0 *1 $3 1-1", session.Run("XCLAIM s g bob 51 1-1 JUSTID; XCLAIM s g bob 50 1-1 JUSTID"));
        Assert.Equal("*1 *4 $3 1-1 $3 bob :0 :1", session.Run("XPENDING s g - + 9"));
    }

    [Theory]
    [InlineData("GROUP streams c")]
    [InlineData("COUNT 1 GROUP streams c")]
    [InlineData("NOACK GROUP streams streams")]
    public void Keys_are_found_whatever_a_group_or_consumer_is_called(string options)
    {
        using var session = new RespSession(new Keyspace());
        session.Run("XADD s 1-1 f v; XGROUP CREATE s streams 0");

        Assert.Equal("*1 *2 $1 s *1 *2 $3 1-1 *2 $1 f $1 v", session.Run($"XREADGROUP {options} STREAMS s >"));
        Assert.StartsWith("-CROSSSLOT", session.Run($"XREADGROUP {options} STREAMS s t > >"), StringComparison.Ordinal);
    }

    [Fact]
    public void The_size_of_blocks_decides_what_an_approximate_trim_keeps()
    {
        using var session = new RespSession(new Keyspace());
        session.Call("CONFIG SET stream-node-max-entries 0 stream-node-max-bytes 250");
        for (var i = 0; i < 10; i++)
        {
            session.Call($"XADD s * f {new string('v', 100)}");
        }

        Assert.Equal(":6", session.Run("XTRIM s MAXLEN ~ 3"));
    }

    private static Copy Primary(FakeClock clock)
    {
        var copy = Copy.Open(new MemoryDisk(), clock);
        copy.Lead(new ClusterId(7, 7), 1);
        return copy;
    }
}
