using Trefoil.KeyValue.Sentinel;
using Xunit;

namespace Trefoil.Unit.Node;

/// <summary>Channels and payloads as Redis Sentinel has them.</summary>
public sealed class SentinelEventsTests
{
    private static readonly SentinelState Calm = new(
        new("shop", new("a", 1), IsDown: false), Quorum: 2, [Replica("b"), Replica("c")], [Sentinel("b")]);

    [Fact]
    public void An_unchanged_state_has_no_events() =>
        Assert.Empty(Events(Calm, Calm with { Replicas = [Replica("c"), Replica("b")] }));

    [Fact]
    public void A_primary_goes_down_and_returns()
    {
        var down = Calm with { Primary = Calm.Primary with { IsDown = true } };

        Assert.Equal(["+sdown master shop a 1", "+odown master shop a 1 #quorum 2/2"], Events(Calm, down));
        Assert.Equal(["-sdown master shop a 1", "-odown master shop a 1"], Events(down, Calm));
    }

    [Fact]
    public void A_switch_names_every_replica_again()
    {
        var down = Calm with { Primary = Calm.Primary with { IsDown = true } };
        var next = Calm with
        {
            Primary = new("shop", new("b", 1), IsDown: false),
            Replicas = [Replica("a", isDown: true), Replica("c")],
        };

        Assert.Equal(
            [
                "+switch-master shop a 1 b 1", "+slave slave a:1 a 1 @ shop b 1", "+sdown slave a:1 a 1 @ shop b 1",
                "+slave slave c:1 c 1 @ shop b 1",
            ],
            Events(down, next));
    }

    [Fact]
    public void Replicas_and_sentinels_come_and_go()
    {
        var next = Calm with
        {
            Replicas = [Replica("b", isDown: true), Replica("d")],
            Sentinels = [Sentinel("b", isDown: true), Sentinel("d")],
        };

        Assert.Equal(
            [
                "+sdown slave b:1 b 1 @ shop a 1", "+slave slave d:1 d 1 @ shop a 1", "+sdown slave c:1 c 1 @ shop a 1",
                "+sdown sentinel id-b b 2 @ shop a 1", "+sentinel sentinel id-d d 2 @ shop a 1",
            ],
            Events(Calm, next));
        Assert.Contains("-sdown slave b:1 b 1 @ shop a 1", Events(next, Calm));
        Assert.Contains("-sdown sentinel id-b b 2 @ shop a 1", Events(next, Calm));
    }

    private static Instance Replica(string host, bool isDown = false) => new($"{host}:1", new(host, 1), isDown);

    private static Instance Sentinel(string host, bool isDown = false) => new($"id-{host}", new(host, 2), isDown);

    private static List<string> Events(SentinelState before, SentinelState now) =>
        SentinelEvents.Between(before, now).ConvertAll(each => $"{each.Channel} {each.Text}");
}
