using System.Net.Sockets;
using Trefoil.Gateway.Keys;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Gateway.Keys;

public sealed class RelayedRepliesTests
{
    [Fact]
    public void Unsent_replies_of_relayed_clients_count_towards_the_gateways_bound()
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        var clock = new FakeClock();
        var (all, evicted) = (new ClientOutput(long.MaxValue, clock), 0);
        all.Budget.Limit = 500_000;
        var clients = Enumerable.Range(0, 4).Select(_ => new RelayedReplies(new(socket), all, () => evicted++)).ToList();

        clients.ForEach(client => client.Post(new byte[300_000]));
        Assert.Equal((true, 0), (clients[0].LacksRoom, evicted));
        clock.Advance(TimeSpan.FromSeconds(5));
        all.Budget.Tend();
        all.Budget.Tend();

        Assert.Equal(2, evicted); // One fits, and one is spared as the largest.
        clients.ForEach(client => client.CloseAccount());
        Assert.Equal(0, all.Budget.Bytes);
    }
}
